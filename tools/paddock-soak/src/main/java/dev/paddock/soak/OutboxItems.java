/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The outbox soak's table of versioned items, and its two caches of them. */
final class OutboxItems {
  /**
   * The number of keys per round. Each round has its own range, so later writes cannot hide a stale
   * value.
   */
  static final int KEYS_PER_ROUND = 2_000;

  final Cache<Integer, String> outboxCache;

  /** The cache that is invalidated directly after each commit, for comparison. */
  final Cache<Integer, String> controlCache;

  OutboxItems(Paddock paddock) {
    outboxCache = cache(paddock, "outbox");
    controlCache = cache(paddock, "control");
  }

  private static Cache<Integer, String> cache(Paddock paddock, String name) {
    return paddock
        .<Integer, String>cache(name, Codecs.string())
        .timeToLive(Duration.ofHours(1))
        .build();
  }

  static void createTable(Connection connection, int items) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE item (id INT PRIMARY KEY, version INT NOT NULL)");
      statement.execute("INSERT INTO item SELECT generate_series(0, " + (items - 1) + "), 0");
    }
  }

  static void update(Connection connection, int key) throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement("UPDATE item SET version = version + 1 WHERE id = ?")) {
      update.setInt(1, key);
      update.executeUpdate();
    }
  }

  static Map<Integer, Integer> versions(Connection connection, int firstKey, int keys)
      throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement("SELECT id, version FROM item WHERE id >= ? AND id < ?")) {
      select.setInt(1, firstKey);
      select.setInt(2, firstKey + keys);
      try (ResultSet rows = select.executeQuery()) {
        Map<Integer, Integer> versions = new HashMap<>();
        while (rows.next()) {
          versions.put(rows.getInt(1), rows.getInt(2));
        }
        return versions;
      }
    }
  }

  /** Counts the cached values that are older than these versions. Throws if a read fails. */
  static int countStale(Cache<Integer, String> cache, Map<Integer, Integer> versions) {
    List<CompletableFuture<Boolean>> reads = new ArrayList<>();
    versions.forEach((key, version) ->
        reads.add(
            cache
                .lookupAsync(key)
                .thenApply(found -> {
                  String cached = found.value();
                  return cached != null && Integer.parseInt(cached) < version;
                })));
    return (int) reads.stream().filter(CompletableFuture::join).count();
  }
}
