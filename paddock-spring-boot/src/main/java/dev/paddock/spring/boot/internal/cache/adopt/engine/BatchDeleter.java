/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.cache.adopt.Deleter.ClearGuard;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.ReactiveKeyCommands;
import org.springframework.data.redis.connection.RedisConnection;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Deletes the keys that a {@link KeyLister} finds, in batches.
 *
 * @param deletesReceipts whether to delete each value's <em>receipt</em> too, the record that a
 *     finished load leaves under its lease key. A long scan may delete a value that was loaded
 *     during the scan. If the receipt remained, it would look as if another client had deleted the
 *     value.
 */
public record BatchDeleter(ClearGuard guard, boolean deletesReceipts) {
  static final int BATCH_SIZE = 1_000;
  private static final byte[] CHANGE_LOG_KEY = ChangeLog.REDIS_KEY.getBytes(UTF_8);

  /** Deletes matching keys, and returns their number. */
  public CompletionStage<Long> deleteMatching(
      FactoryRoute route, KeyLister lister, byte[] pattern) {
    AtomicReference<@Nullable KeyLister> fallback = new AtomicReference<>();
    Consumer<Throwable> onListingFailure = failure -> fallback.set(lister.fallbackAfter(failure));
    return route
        .<Long>sendScan(
            connection -> {
              Iterator<byte[]> keys;
              try {
                keys = lister.list(route.factory(), route.hasPlainFactory(), connection, pattern);
              } catch (RuntimeException e) {
                onListingFailure.accept(e);
                throw e;
              }
              return delete(keys, connection);
            },
            () ->
                connection -> {
                  ReactiveKeyCommands redis = connection.keyCommands();
                  Flux<byte[]> keys = KeyLister.Reactive.list(lister, route, redis, pattern);
                  return new ReactiveDeleter().delete(keys.doOnError(onListingFailure), redis);
                })
        .exceptionallyCompose(failure -> {
          KeyLister next = fallback.get();
          return next == null
              ? CompletableFuture.failedFuture(failure)
              : deleteMatching(route, next, pattern);
        });
  }

  /** Deletes keys in batches. Returns how many existed, or 0 in a pipeline or MULTI. */
  public long delete(Iterator<byte[]> keys, RedisConnection connection) {
    long count = 0;
    while (keys.hasNext()) {
      List<byte[]> found = new ArrayList<>();
      while (keys.hasNext() && found.size() < BATCH_SIZE) {
        found.add(keys.next());
      }
      List<byte[]> batch = guard.beginBatch(withoutChangeLogKey(found));
      try {
        deleteReceipts(receiptKeys(batch), connection);
        Long deleted =
            batch.isEmpty() ? null : connection.keyCommands().del(batch.toArray(byte[][]::new));
        count += deleted == null ? 0 : deleted;
      } finally {
        guard.endBatch();
      }
    }
    return count;
  }

  private byte[][] receiptKeys(List<byte[]> values) {
    return deletesReceipts
        ? values.stream().map(AdoptedForm::leaseKey).toArray(byte[][]::new)
        : new byte[0][];
  }

  private static void deleteReceipts(byte[][] receipts, RedisConnection connection) {
    try {
      if (receipts.length > 0) {
        connection.keyCommands().del(receipts);
      }
    } catch (DataAccessException e) {
      // Ignore errors other than outages, so that an ACL on lease keys cannot block the clear.
      if (Outages.isOutage(e)) {
        throw e;
      }
    }
  }

  /**
   * Omits the key of the outbox's change log, because clearing a cache with no prefix matches that
   * key too. If the log were deleted, every value about to be stored would count as outdated.
   */
  static List<byte[]> withoutChangeLogKey(List<byte[]> keys) {
    return keys.stream().filter(key -> !Arrays.equals(key, CHANGE_LOG_KEY)).toList();
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private final class ReactiveDeleter {
    Mono<Long> delete(Flux<byte[]> keys, ReactiveKeyCommands redis) {
      // If the scan fails, finish deleting the current batch before reporting the error.
      return keys.buffer(BATCH_SIZE)
          .concatMapDelayError(
              found -> {
                List<byte[]> batch = guard.beginBatch(withoutChangeLogKey(found));
                return unlink(redis, receiptKeys(batch))
                    .onErrorReturn(failure -> !Outages.isOutage(failure), 0L)
                    .then(unlink(redis, batch.toArray(byte[][]::new)))
                    .doOnTerminate(guard::endBatch);
              },
              false,
              1)
          .reduce(0L, Long::sum);
    }

    private static Mono<Long> unlink(ReactiveKeyCommands redis, byte[][] keys) {
      return keys.length == 0
          ? Mono.just(0L)
          : redis.mUnlink(List.of(FactoryTransport.toByteBuffers(keys)));
    }
  }
}
