/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.Lease;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.sync.RedisCommands;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The write-behind recipe of the manual. */
final class ViewCounts {
  static final String[] KEYS = {"{views}:pending", "{views}:batch"};
  static final String TAKE =
      """
      if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('RENAMENX', KEYS[1], KEYS[2]) == 1 then
        redis.call('HSET', KEYS[2], 'id', ARGV[1])
      end\
      """;
  static final String DROP =
      "if redis.call('HGET', KEYS[2], 'id') == ARGV[1] then redis.call('DEL', KEYS[2]) end";
  static final FencedRow FLUSHED = FencedRow.in("flushed").key("name").values("batch").build();

  static void count(RedisCommands<String, String> redis, long postId) {
    redis.hincrby(KEYS[0], Long.toString(postId), 1);
  }

  static void flush(RedisCommands<String, String> redis, Connection db, Lease lease)
      throws SQLException {
    if (!FLUSHED.claim(db, lease, List.of("views")).accepted()) {
      return;
    }
    redis.eval(TAKE, ScriptOutputType.VALUE, KEYS, UUID.randomUUID().toString());
    Map<String, String> batch = redis.hgetall(KEYS[1]);
    String id = batch.remove("id");
    if (id == null) {
      return;
    }
    if (!id.equals(lastBatch(db))) {
      db.setAutoCommit(false);
      try {
        if (!FLUSHED.write(db, lease, List.of("views"), List.of(id)).accepted()) {
          return;
        }
        addViews(db, batch);
        db.commit();
      } finally {
        db.rollback(); // does nothing after the commit
        db.setAutoCommit(true);
      }
    }
    redis.eval(DROP, ScriptOutputType.VALUE, KEYS, id);
  }

  private static @Nullable String lastBatch(Connection db) throws SQLException {
    try (PreparedStatement select =
            db.prepareStatement("SELECT batch FROM flushed WHERE name = 'views'");
        ResultSet row = select.executeQuery()) {
      row.next();
      return row.getString(1);
    }
  }

  private static void addViews(Connection db, Map<String, String> batch) throws SQLException {
    for (Map.Entry<String, String> post : batch.entrySet()) {
      try (PreparedStatement update =
          db.prepareStatement("UPDATE post SET views = views + ? WHERE id = ?")) {
        update.setLong(1, Long.parseLong(post.getValue()));
        update.setLong(2, Long.parseLong(post.getKey()));
        update.executeUpdate();
      }
    }
  }

  private ViewCounts() {}
}
