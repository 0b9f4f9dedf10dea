/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import dev.paddock.internal.cache.adopt.Deleter.ClearGuard;
import dev.paddock.internal.cache.aside.KeyWriter;
import dev.paddock.spring.boot.internal.cache.adopt.engine.BatchDeleter;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;

/** Deletes the keys that match a pattern on a template's own connection. */
record PatternDeleter(RedisTemplate<?, ?> template, boolean plain, Supplier<byte[]> pattern) {
  void deleteMatching(BooleanSupplier springManaged) {
    RedisCallback<Boolean> sweep =
        connection -> {
          if (!connection.isQueueing() && !connection.isPipelined()) {
            scanAndDelete(connection, connection);
          } else if (!connection.isPipelined() && springManaged.getAsBoolean()) {
            try (RedisConnection other = template.getRequiredConnectionFactory().getConnection()) {
              scanAndDelete(other, connection);
            }
          } else {
            throw new InvalidDataAccessApiUsageException(
                "deleteMatching cannot list keys in a pipeline or MULTI; call it outside");
          }
          return true;
        };
    var _ = template.execute(sweep, true);
  }

  private void scanAndDelete(RedisConnection lister, RedisConnection deleter) {
    ClearGuard guard =
        new ClearGuard() {
          @Override
          public List<byte[]> beginBatch(List<byte[]> found) {
            return KeyWriter.withoutPaddockKeys(found);
          }
        };
    new BatchDeleter(guard, false).delete(list(KeyLister.SCAN, lister), deleter);
  }

  private Iterator<byte[]> list(KeyLister lister, RedisConnection connection) {
    try {
      return lister.list(template.getRequiredConnectionFactory(), plain, connection, pattern.get());
    } catch (DataAccessException e) {
      KeyLister fallback = lister.fallbackAfter(e);
      if (fallback == null) {
        throw e;
      }
      return list(fallback, connection);
    }
  }
}
