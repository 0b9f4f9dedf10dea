/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import java.time.Duration;
import java.util.function.BooleanSupplier;

record ReplicationInfo(boolean primary, boolean replicaInSync, long offset, long replicasOnline) {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  static ReplicationInfo of(RedisServerProcess server) {
    // Use a new connection, because a server may drop its clients when it becomes a replica.
    try (RedisCommands commands = server.connect()) {
      String info = commands.text("INFO", "replication");
      boolean primary = info.contains("role:master\r\n");
      String offset = fieldValue(info, primary ? "master_repl_offset:" : "slave_repl_offset:");
      boolean inSync =
          info.contains("master_link_status:up\r\n")
              && info.contains("master_sync_in_progress:0\r\n");
      long online = info.lines().filter(line -> line.contains(",state=online,")).count();
      return new ReplicationInfo(
          primary, inSync, offset.isEmpty() ? 0 : Long.parseLong(offset), online);
    }
  }

  private static String fieldValue(String info, String name) {
    return info.lines()
        .filter(line -> line.startsWith(name))
        .map(line -> line.substring(name.length()))
        .findFirst()
        .orElse("");
  }

  static void awaitUntil(String what, BooleanSupplier condition) {
    ServerPolling.await(TIMEOUT, what, condition);
  }
}
