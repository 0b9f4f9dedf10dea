/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Cuts a server off by dropping packets, which a proxy can't: nobody is told, an attempt to connect
 * hangs, what was sent arrives after the healing, and the links between servers are hit too. For
 * one thread.
 */
final class Partitions {
  /*
   * The whole soak runs in a network namespace with nothing but a loopback interface, so no rule
   * touches the machine's own network or outlives the soak.
   *
   * All have one address there. Who is called is told by the port; who calls, by the group of the
   * socket: each server runs under a group of its own, made of its process id. The first packet of
   * a caller marks its connection, which is dead in both directions from then on.
   */
  private static final long GROUP_MIN = 100_000;
  private static final int CLUSTER_BUS_OFFSET = 10_000;
  private static final String TABLE = "inet soak";

  private final Path folder;

  /** Marks stay on connections that survive, so each cut has its own. */
  private int mark;

  private Partitions(Path folder) {
    this.folder = folder;
  }

  /**
   * Takes over the network namespace of this process, if that is new, and brings its loopback
   * interface up. To be called before anything listens or connects.
   *
   * @param folder for a script
   * @throws SoakException if packets can't be dropped here; says why
   */
  static Partitions inOwnNetwork(Path folder) throws InterruptedException {
    if (!run("ip", "-o", "link", "show", "up").isBlank()) {
      throw new SoakException(
          "it takes a network namespace, which ./paddock soak makes as root where nft is installed");
    }
    run("ip", "link", "set", "lo", "up");
    run("setpriv", "--regid=" + GROUP_MIN, "--clear-groups", "true");
    Partitions partitions = new Partitions(folder);
    // Fails here, not in the middle of the soak, where the kernel lacks a part.
    partitions.drop("meta skgid " + GROUP_MIN);
    partitions.heal();
    return partitions;
  }

  /** Brings the loopback interface up if this process was started in a new network namespace. */
  static void enableLoopback() throws InterruptedException {
    try {
      if (run("ip", "-o", "link", "show", "up").isBlank()) {
        run("ip", "link", "set", "lo", "up");
      }
    } catch (SoakException e) {
      // Without a working ip command, the launcher creates no namespace.
      return;
    }
  }

  /** Returns a program that runs a server so that it can be cut off. */
  Path program(Path server) throws IOException {
    Path script = folder.resolve("server-in-own-group");
    Files.writeString(
        script,
        "#!/bin/sh\nexec setpriv --regid=$(($$ + "
            + GROUP_MIN
            + ")) --clear-groups '"
            + server
            + "' \"$@\"\n");
    return Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
  }

  /** Cuts a server off from servers and workers. */
  void fromAll(RedisServerProcess server) throws InterruptedException {
    drop(sentBy(server), "tcp dport " + ports(server));
  }

  /** Cuts a server off from other servers and Sentinels; workers still reach it. */
  void fromServers(RedisServerProcess server) throws InterruptedException {
    drop(
        sentBy(server) + " tcp sport != " + server.port(),
        "meta skgid > " + GROUP_MIN + " tcp dport " + ports(server));
  }

  void heal() throws InterruptedException {
    run("nft", "delete table " + TABLE);
  }

  private static String sentBy(RedisServerProcess server) {
    return "meta skgid " + (GROUP_MIN + server.pid());
  }

  private static String ports(RedisServerProcess server) {
    return Console.text(server, "INFO", "cluster").contains("cluster_enabled:1")
        ? "{" + server.port() + "," + (server.port() + CLUSTER_BUS_OFFSET) + "}"
        : Integer.toString(server.port());
  }

  private void drop(String... matches) throws InterruptedException {
    mark++;
    StringBuilder rules = new StringBuilder();
    for (String match : matches) {
      rules.append(match).append(" ct mark set ").append(mark).append("; ");
    }
    // Dropped on arrival: a sender learns of what is dropped on its way out.
    run(
        "nft",
        "table "
            + TABLE
            + " { chain sent { type filter hook output priority 0; "
            + rules
            + "}; chain arrived { type filter hook input priority 0; ct mark "
            + mark
            + " drop; }; }");
  }

  private static String run(String... words) throws InterruptedException {
    try {
      Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
      String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.waitFor() != 0) {
        throw new SoakException(words[0] + " failed: " + printed.strip());
      }
      return printed;
    } catch (IOException e) {
      throw new SoakException("it takes Linux and the program " + words[0], e);
    }
  }
}
