/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The faults that the soak test injects. Server faults target Redis primaries, never the database.
 * The soak test does not run etcd or ZooKeeper.
 */
enum Fault {
  /** Pauses a worker with SIGSTOP, and resumes it within a few seconds. */
  WORKER_STOP(false, "worker stopped"),
  /** Kills a worker with SIGKILL, and starts a replacement. */
  WORKER_KILL(false, "worker killed"),
  /** Pauses a server with SIGSTOP for up to 1.5 seconds, too briefly to trigger a failover. */
  SERVER_STOP(false, "server stopped"),
  /** Kills a primary with SIGKILL, and restarts it without its data. */
  SERVER_KILL(true, "server killed"),
  /**
   * Resets a worker's connections and refuses new ones. On Redlock, link faults affect all workers'
   * connections to one server instead.
   */
  LINK_CUT(false, "link cut"),
  /** Delays requests and replies between workers and Redis by up to 120 ms each. */
  LINK_SLOW(false, "link slow"),
  /** Silently drops either the requests or the replies between workers and Redis. */
  LINK_ONE_WAY(false, "link one-way"),
  /** Drops all packets to and from a primary for 7 to 10 seconds. */
  PARTITION(true, "partition"),
  /** Cuts a primary off from the other servers, but not from the workers, which keep using it. */
  SPLIT_BRAIN(true, "split brain"),
  CLIENT_PAUSE(false, "CLIENT PAUSE"),
  CLIENT_KILL(false, "CLIENT KILL"),
  SCRIPT_FLUSH(false, "SCRIPT FLUSH"),
  /** Temporarily sets maxmemory to 1 MB. */
  OUT_OF_MEMORY(false, "out of memory"),
  /** Promotes a replica while its primary is healthy. */
  FAILOVER(true, "failover"),
  /** Migrates a cluster slot to another master in stages, preferring a slot that has keys. */
  SLOT_MOVE(true, "slot moved"),
  /** Temporarily shifts a server's clock by up to 8 seconds in either direction. */
  CLOCK_JUMP(false, "clock jump");

  private final boolean exclusive;
  private final String description;

  Fault(boolean exclusive, String description) {
    this.exclusive = exclusive;
    this.description = description;
  }

  /** Returns whether this fault needs healthy servers, and so cannot be combined with another. */
  boolean isExclusive() {
    return exclusive;
  }

  String description() {
    return description;
  }

  String option() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static List<String> options() {
    return Arrays.stream(values()).map(Fault::option).toList();
  }

  static List<Fault> allExcept(Set<Fault> left) {
    return Arrays.stream(values()).filter(each -> !left.contains(each)).toList();
  }
}
