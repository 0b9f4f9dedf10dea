/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.cli.tool.RawCommands;
import io.lettuce.core.RedisException;
import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.protocol.ProtocolVersion;
import java.util.List;

/**
 * Checks that a server offers the client tracking on which an adopted cache's near cache relies.
 */
final class TrackingCheck {
  private static final String CHECK = "tracking";
  private static final String EFFECT = "near caches cannot use client tracking: ";
  private static final String ADVICE =
      "set paddock.caches.<name>.near-tracking=false, which lets reads be stale for"
          + " near-time-to-live (1s by default). Code that reads a value, changes it and saves it"
          + " can then lose updates";

  private TrackingCheck() {}

  static Finding run(StatefulRedisConnection<byte[], byte[]> connection, ServerInfo server) {
    String address = server.address();
    if (server.isCluster()) {
      return Finding.warning(CHECK, address, EFFECT + "this is a Redis Cluster", ADVICE);
    }
    if (connection instanceof StatefulRedisConnectionImpl<?, ?> lettuce
        && lettuce.getConnectionState().getNegotiatedProtocolVersion() != ProtocolVersion.RESP3) {
      return Finding.warning(CHECK, address, EFFECT + "the server does not speak RESP3", ADVICE);
    }
    try {
      RawCommands.send(connection, "CLIENT", List.of("TRACKING", "ON"));
      RawCommands.send(connection, "CLIENT", List.of("TRACKING", "OFF"));
    } catch (RedisException e) {
      return Finding.warning(
          CHECK, address, EFFECT + e.getMessage(), "allow +client|tracking, or " + ADVICE);
    }
    return Finding.ok(CHECK, address, "the server can report changed keys to near caches");
  }
}
