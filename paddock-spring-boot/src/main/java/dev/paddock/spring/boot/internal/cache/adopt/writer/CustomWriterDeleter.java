/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** Deletes values through a custom writer, which alone knows where they are. */
@SuppressWarnings("removal") // Only remove() and clean() exist in both Spring Data Redis 3 and 4.
final class CustomWriterDeleter extends FactoryDeleter {
  CustomWriterDeleter(WriterBinding writer, KeyLister lister, String name) {
    super(writer, writer.route(), lister, name, count -> {});
  }

  /** Scans only for the leases. The writer still lists the values in its own way. */
  @Override
  public Deleter scanning() {
    return new CustomWriterDeleter(writer, KeyLister.SCAN, cacheName);
  }

  @Override
  public boolean knowsValueKeys() {
    return false;
  }

  @Override
  public CompletionStage<?> delete(byte[] engineKey, @Nullable String keptDigest) {
    byte[] key = writer.applicationKey(engineKey);
    RedisCacheWriter target = writer.writerWithoutStats();
    return writer
        .route()
        .submitTask(() -> {
          byte[] stored = keptDigest == null ? null : target.get(cacheName, key);
          if (stored != null && RawValues.digest(stored).equals(keptDigest)) {
            return;
          }
          if (writer.targetWritesInBackground()) {
            target.evictIfPresent(cacheName, key);
          } else {
            target.remove(cacheName, key);
          }
        });
  }

  @Override
  public CompletionStage<?> deleteAll(byte[] enginePattern, ClearGuard guard) {
    byte[] pattern = writer.applicationKey(enginePattern);
    RedisCacheWriter target = writer.writerWithoutStats();
    return writer
        .route()
        .submitTask(
            writer.targetWritesInBackground()
                ? () -> target.invalidate(cacheName, pattern)
                : () -> target.clean(cacheName, pattern));
  }
}
