/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.cache.adopt.engine.BatchDeleter;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.adopt.engine.PipelinedClear;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import java.util.concurrent.CompletionStage;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Deletes the keys of one adopted cache through its connection factory. */
class FactoryDeleter extends KeyDeleter {
  final WriterBinding writer;
  final String cacheName;
  private final IntConsumer deletedCountListener;

  FactoryDeleter(WriterBinding writer, String cacheName, IntConsumer deletedCountListener) {
    this(writer, writer.route(), writer.keyLister(), cacheName, deletedCountListener);
  }

  FactoryDeleter(
      WriterBinding writer,
      FactoryRoute route,
      KeyLister lister,
      String cacheName,
      IntConsumer deletedCountListener) {
    super(writer.store(), route, lister);
    this.writer = writer;
    this.cacheName = cacheName;
    this.deletedCountListener = deletedCountListener;
  }

  @Override
  public Deleter scanning() {
    return lister.scans()
        ? this
        : new FactoryDeleter(writer, route, KeyLister.SCAN, cacheName, deletedCountListener);
  }

  @Override
  public CompletionStage<?> deleteAll(byte[] pattern, ClearGuard guard) {
    return new BatchDeleter(guard, lister.scans())
        .deleteMatching(route, lister, pattern)
        .thenAccept(count -> deletedCountListener.accept(count.intValue()));
  }

  @Override
  public @Nullable Pipeline pipeline() {
    return knowsValueKeys()
            && !lister.scans()
            && route.sendsReactively()
            && writer.store().usesSingleServer()
            && FactoryTraits.sharesOneConnection(route.factory())
        ? this::clearInPipeline
        : null;
  }

  private CompletionStage<?> clearInPipeline(
      byte[] pattern, Predicate<byte[]> isKept, ClearGuard guard) {
    KeyRange range = KeyRange.pattern(pattern);
    PipelinedClear clear = new PipelinedClear(leaseFilter(range, isKept), guard);
    return clear
        .send(route, leasePatternOf(range), pattern)
        .thenCompose(count -> {
          deletedCountListener.accept(count.intValue());
          Throwable refusal = clear.revocationRefusal();
          return warnIfRevocationRefused(
                  range, refusal == null ? completedFuture(true) : failedFuture(refusal))
              .thenApply(warned -> true);
        })
        .exceptionallyCompose(failure -> {
          Throwable listing = clear.listingFailure();
          KeyLister next = listing == null ? null : lister.fallbackAfter(listing);
          if (next == null) {
            return failedFuture(failure);
          }
          var scanning = new FactoryDeleter(writer, route, next, cacheName, deletedCountListener);
          return scanning
              .revokeAll(pattern, isKept)
              .thenCompose(revoked -> scanning.deleteAll(pattern, guard))
              .thenApply(deleted -> true);
        });
  }

  @Override
  public @Nullable CachePattern cachePatternOf(KeyRange range) {
    String text = new String(range.bytes(), UTF_8);
    int standard = text.indexOf(cacheName + "::");
    // Only Spring's "name::" prefix surely belongs to one cache. Caches may share a custom prefix.
    String prefix =
        standard >= 0
            ? text.substring(0, standard) + cacheName + "::"
            : writer.engineKeyPrefix(cacheName);
    KeyRange whole = prefix == null ? null : range.widenedTo(prefix);
    return whole == null ? null : new CachePattern(whole, standard >= 0);
  }
}
