/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import dev.paddock.redis.internal.InfoReply;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;

public record ReplicationInfo(
    boolean primary, boolean replicaInSync, long offset, long replicasOnline) {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  public static ReplicationInfo of(RedisServerProcess server) {
    // Use a new connection, because a server may drop its clients when it becomes a replica.
    try (RedisCommands commands = server.connect()) {
      Map<String, String> info = InfoReply.parse(commands.text("INFO", "replication"));
      boolean primary = "master".equals(info.get("role"));
      String offset = info.getOrDefault(primary ? "master_repl_offset" : "slave_repl_offset", "0");
      boolean inSync =
          "up".equals(info.get("master_link_status"))
              && "0".equals(info.get("master_sync_in_progress"));
      long online = info.values().stream().filter(each -> each.contains(",state=online,")).count();
      return new ReplicationInfo(primary, inSync, Long.parseLong(offset), online);
    }
  }

  public static void awaitUntil(String what, BooleanSupplier condition) {
    ServerPolling.await(TIMEOUT, what, condition);
  }
}
