/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Simulates network partitions by dropping packets. Unlike with a proxy, neither side is notified,
 * connection attempts hang, pending data arrives after healing, and traffic between servers is
 * affected too. Not thread-safe.
 */
final class Partitions {
  /**
   * Added to a server's PID to form its group ID.
   *
   * <p>The soak test runs in its own network namespace, so its firewall rules cannot affect the
   * host or outlive the run. All processes share the loopback address. The rules therefore identify
   * a destination by its port, and a sender by its group ID, which each server derives from its
   * PID. The first matching packet marks its connection, which is then blocked in both directions.
   */
  private static final long BASE_GROUP_ID = 100_000;

  private static final int CLUSTER_BUS_OFFSET = 10_000;
  private static final String NFT_TABLE = "inet soak";

  private final Path folder;

  /**
   * The firewall mark on the connections that the current partition blocks. Each partition uses a
   * new number, because connections keep their mark after an earlier partition has healed.
   */
  private int connectionMark;

  private Partitions(Path folder) {
    this.folder = folder;
  }

  /**
   * Checks that this process is in a new network namespace, and brings up its loopback interface.
   * Call this before opening any socket.
   *
   * @param folder where to write the server's wrapper script
   * @throws SoakException if packets cannot be dropped on this machine
   */
  static Partitions setUpInNamespace(Path folder) throws InterruptedException {
    if (!run("ip", "-o", "link", "show", "up").isBlank()) {
      throw new SoakException(
          "requires a network namespace, which ./paddock soak creates when run as root with nft installed");
    }
    run("ip", "link", "set", "lo", "up");
    run("setpriv", "--regid=" + BASE_GROUP_ID, "--clear-groups", "true");
    Partitions partitions = new Partitions(folder);
    // Fail now instead of mid-run if the kernel lacks a required feature.
    partitions.dropPackets("meta skgid " + BASE_GROUP_ID);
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
      // Ignore the failure. Without a working ip command, ./paddock creates no network namespace,
      // so the loopback interface is already up.
      return;
    }
  }

  /** Writes a script that runs the server under its own group ID, for the firewall rules. */
  Path writeWrapperScript(Path server) throws IOException {
    Path script = folder.resolve("server-in-own-group");
    Files.writeString(
        script,
        "#!/bin/sh\nexec setpriv --regid=$(($$ + "
            + BASE_GROUP_ID
            + ")) --clear-groups '"
            + server
            + "' \"$@\"\n");
    return Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
  }

  void isolateFromAll(RedisServerProcess server) throws InterruptedException {
    dropPackets(senderMatch(server), "tcp dport " + ports(server));
  }

  /** Cuts a server off from other servers and Sentinels; workers still reach it. */
  void isolateFromServers(RedisServerProcess server) throws InterruptedException {
    dropPackets(
        senderMatch(server) + " tcp sport != " + server.port(),
        "meta skgid > " + BASE_GROUP_ID + " tcp dport " + ports(server));
  }

  void heal() throws InterruptedException {
    run("nft", "delete table " + NFT_TABLE);
  }

  private static String senderMatch(RedisServerProcess server) {
    return "meta skgid " + (BASE_GROUP_ID + server.pid());
  }

  private static String ports(RedisServerProcess server) {
    return AdminCommands.commandAsText(server, "INFO", "cluster").contains("cluster_enabled:1")
        ? "{" + server.port() + "," + (server.port() + CLUSTER_BUS_OFFSET) + "}"
        : Integer.toString(server.port());
  }

  private void dropPackets(String... matches) throws InterruptedException {
    connectionMark++;
    StringBuilder rules = new StringBuilder();
    for (String match : matches) {
      rules.append(match).append(" ct mark set ").append(connectionMark).append("; ");
    }
    // Drop on input, because dropping on output would return an error to the sender.
    run(
        "nft",
        "table "
            + NFT_TABLE
            + " { chain sent { type filter hook output priority 0; "
            + rules
            + "}; chain arrived { type filter hook input priority 0; ct mark "
            + connectionMark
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
      throw new SoakException("requires Linux and " + words[0], e);
    }
  }
}
