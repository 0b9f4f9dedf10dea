/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static org.springframework.transaction.support.TransactionSynchronizationManager.isActualTransactionActive;

import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.spring.boot.internal.cache.adopt.engine.TtlRead;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.ReadOutcome;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.Reply;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ReactiveRedisConnection;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.util.ByteUtils;
import reactor.core.publisher.Mono;

/**
 * Reads a key of a cache with {@code serve-stale-for}, in place of Spring's writer, which would
 * take a {@link StaleValue} for a hit. Create it on the caller's thread.
 */
final class StaleRead {
  private final WriterKey key;
  private final Duration keptFor;
  private final RedisConnectionFactory factory;
  private final boolean inTransaction = isActualTransactionActive();

  private StaleRead(WriterKey key, Duration keptFor) {
    this.key = key;
    this.keptFor = keptFor;
    this.factory = key.writer().store().factory();
  }

  /** Returns null if the key's cache has no stale values. */
  static @Nullable StaleRead of(WriterKey key) {
    Duration keptFor = key.writer().keepsStaleValuesFor(key.cache());
    return keptFor.isZero() ? null : new StaleRead(key, keptFor);
  }

  Reply get() {
    TtlRead read = new TtlRead(factory);
    try (RedisConnection redis = factory.getConnection()) {
      byte[] value = read.send(redis, strings -> strings.get(key.key()), key.key());
      return toReply(value, read.millisLeft(0));
    }
  }

  CompletableFuture<Reply> retrieve() {
    return new OnReactor().retrieve();
  }

  Reply toReply(byte @Nullable [] value, long millisLeft) {
    if (value == null || !StaleValue.isStale(millisLeft, keptFor)) {
      return new Reply(key, value, ReadOutcome.SUCCEEDED);
    }
    StaleValue stale =
        key.cache().protector().newStaleValue(inTransaction ? null : value, millisLeft, keptFor);
    return new Reply(key, null, ReadOutcome.SUCCEEDED, stale);
  }

  /** Loaded only for an asynchronous read, which Spring too supports only with Reactor. */
  private final class OnReactor {
    CompletableFuture<Reply> retrieve() {
      return Mono.usingWhen(
              Mono.fromSupplier(((ReactiveRedisConnectionFactory) factory)::getReactiveConnection),
              this::read,
              ReactiveRedisConnection::closeLater)
          .toFuture();
    }

    private Mono<Reply> read(ReactiveRedisConnection redis) {
      return Mono.zip(
          redis.keyCommands().pTtl(ByteBuffer.wrap(key.key())),
          redis
              .stringCommands()
              .get(ByteBuffer.wrap(key.key()))
              .map(ByteUtils::getBytes)
              .singleOptional(),
          (millisLeft, value) -> toReply(value.orElse(null), millisLeft));
    }
  }
}
