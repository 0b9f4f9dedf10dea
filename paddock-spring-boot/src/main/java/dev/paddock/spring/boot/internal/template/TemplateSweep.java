/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.template;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.aside.AsideKey;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.writer.FactoryDeleter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.core.Cursor;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.ScanOptions;

/** Deletes the keys that match a pattern on a template's own connection. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record TemplateSweep(RedisTemplate<?, ?> template, byte[] pattern) {
  /**
   * Lists and deletes.
   *
   * @param managed whether Spring manages the MULTI, and so sends reads on another connection too
   */
  void run(BooleanSupplier managed) {
    RedisCallback<Boolean> sweep =
        connection -> {
          if (!connection.isQueueing() && !connection.isPipelined()) {
            sweep(connection, connection);
          } else if (!connection.isPipelined() && managed.getAsBoolean()) {
            try (RedisConnection other = template.getRequiredConnectionFactory().getConnection()) {
              sweep(other, connection);
            }
          } else {
            throw new InvalidDataAccessApiUsageException(
                "deleteMatching cannot list keys in a pipeline or MULTI; call it outside");
          }
          return true;
        };
    var unused = template.execute(sweep, true);
  }

  private void sweep(RedisConnection lister, RedisConnection deleter) {
    ScanOptions scan = ScanOptions.scanOptions().count(FactoryDeleter.BATCH).match(pattern).build();
    try (Cursor<byte[]> keys = lister.keyCommands().scan(scan)) {
      delete(keys, deleter);
    } catch (DataAccessException e) {
      if (FactoryRoute.isOutage(e)) {
        throw e;
      }
      // Jedis refuses SCAN on a cluster.
      delete(requireNonNull(lister.keyCommands().keys(pattern)).iterator(), deleter);
    }
  }

  private static void delete(Iterator<byte[]> keys, RedisConnection connection) {
    while (keys.hasNext()) {
      List<byte[]> found = new ArrayList<>();
      while (keys.hasNext() && found.size() < FactoryDeleter.BATCH) {
        found.add(keys.next());
      }
      List<byte[]> due = AsideKey.withoutOwn(found);
      if (!due.isEmpty()) {
        connection.keyCommands().del(due.toArray(byte[][]::new));
      }
    }
  }
}
