/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.internal.Checks;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.entry.BarrierCache;
import dev.paddock.internal.cache.entry.FailOpenChangeLog;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.ChangeLogRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends an invalidation through its cache. If this process has not built that cache, sends it
 * directly to the store.
 */
final class EngineInvalidator implements Invalidator, ChangeLog.Provider {
  private final EngineContext engine;
  private final FillStore store;
  private final Map<String, CacheEngine<?, ?>> caches;
  private final DeadlineTimer deadlineTimer;
  private final GenerationCache generationCache;

  EngineInvalidator(EngineContext engine, Map<String, CacheEngine<?, ?>> caches) {
    this.engine = engine;
    this.store = engine.gateway().store();
    this.caches = caches;
    this.deadlineTimer =
        new DeadlineTimer(
            engine.env(), TimeUnit.MILLISECONDS.toNanos(engine.gateway().timeoutMillis()));
    this.generationCache = new GenerationCache(engine.env());
  }

  @Override
  public <K> Invalidation ofKey(Cache<K, ?> cache, K key) {
    StoreKey target = engineOf(cache).storeKey(key);
    long holdOff = Checks.millisRoundedUp(cache.configuration().holdOff());
    return new Invalidation(Invalidation.Kind.KEY, cache.name(), target, holdOff, 0);
  }

  @Override
  public Invalidation ofTag(Cache<?, ?> cache, String tag) {
    return ofTagOrAll(Invalidation.Kind.TAG, cache, Checks.checkTag(tag));
  }

  @Override
  public Invalidation ofAll(Cache<?, ?> cache) {
    return ofTagOrAll(Invalidation.Kind.ALL, cache, null);
  }

  private Invalidation ofTagOrAll(Invalidation.Kind kind, Cache<?, ?> cache, @Nullable String tag) {
    BarrierCache barriers = engineOf(cache).context.barriers();
    if (barriers == null) {
      throw new IllegalStateException(
          "cache "
              + cache.name()
              + " was built without tags: set tagLag to use "
              + (tag == null ? "clear" : "invalidateTag"));
    }
    BarrierRequest request = barriers.request(barrierLabelOf(tag));
    StoreKey target = StoreKey.of(request.space(), tag == null ? new byte[0] : tag.getBytes(UTF_8));
    return new Invalidation(kind, cache.name(), target, request.aheadMillis(), request.ttlMillis());
  }

  // Compare configurations by identity, which also recognizes a cache behind a decorator.
  @SuppressWarnings({"unchecked", "ReferenceEquality"})
  private <K> CacheEngine<K, ?> engineOf(Cache<K, ?> cache) {
    CacheEngine<?, ?> built = caches.get(requireNonNull(cache, "cache").name());
    if (built == null || built.configuration() != cache.configuration()) {
      throw new IllegalArgumentException("cache " + cache.name() + " belongs to another Paddock");
    }
    return (CacheEngine<K, ?>) built;
  }

  @Override
  public CompletionStage<?> send(Invalidation invalidation) {
    byte[] space = invalidation.target().space();
    CacheEngine<?, ?> cache = caches.get(invalidation.cache());
    if (cache != null && !Arrays.equals(cache.context.space().prefix(), space)) {
      cache = null;
    }
    StoreKey key = keyWrittenBy(invalidation);
    if (invalidation.kind() == Invalidation.Kind.KEY) {
      return cache != null
          ? cache.writePath.invalidateConfirmed(key)
          : sendWithTimeout(key, () -> store.invalidate(key, invalidation.marginMillis()));
    }
    String tag = tagOf(invalidation);
    BarrierCache barriers = cache == null ? null : cache.context.barriers();
    if (cache != null && barriers != null) {
      return cache.writePath.invalidateTagOrAllConfirmed(barriers, barrierLabelOf(tag), tag);
    }
    BarrierRequest request =
        new BarrierRequest(
            key,
            space,
            barrierLabelOf(tag),
            invalidation.marginMillis(),
            invalidation.markerTtlMillis());
    CompletionStage<?> logged =
        tag == null
            ? CompletableFuture.allOf()
            : sendWithTimeout(
                BarrierRequest.keyOf(space, null), () -> store.markers().append(request));
    return logged.thenCompose(_ -> sendWithTimeout(key, () -> store.raiseBarrier(request)));
  }

  @Override
  public CompletionStage<Generation> generation(Invalidation invalidation, boolean allShards) {
    StoreKey key = keyWrittenBy(invalidation);
    Supplier<CompletableFuture<Generation>> read =
        () -> sendWithTimeout(key, () -> store.generation(key, allShards));
    return allShards
        ? generationCache.readAllShards(read)
        : generationCache.refresh(store.shardOf(key), read);
  }

  @Override
  public CompletionStage<Generation> recentGeneration(Invalidation invalidation) {
    StoreKey key = keyWrittenBy(invalidation);
    return generationCache.getOrRead(
        store.shardOf(key), () -> sendWithTimeout(key, () -> store.generation(key, false)));
  }

  @Override
  public CompletionStage<?> flush() {
    return CompletableFuture.allOf(
        caches.values().stream()
            .map(cache -> cache.writePath.drain())
            .toArray(CompletableFuture[]::new));
  }

  @Override
  public Environment environment() {
    return engine.env();
  }

  @Override
  public ChangeLog openChangeLog(boolean hiddenShards, Predicate<Throwable> isRefusal) {
    StoreKey log = StoreKey.of(ChangeLog.REDIS_KEY);
    var commands =
        new FailOpenChangeLog.Store() {
          @Override
          public CompletionStage<List<Long>> send(List<ChangeLogRequest> requests) {
            return sendWithTimeout(log, () -> store.changeLog(log, requests));
          }

          @Override
          public boolean mayBeOnOtherShard(Invalidation target) {
            return hiddenShards || !store.shardOf(keyWrittenBy(target)).equals(store.shardOf(log));
          }

          @Override
          public CompletionStage<?> ping(Invalidation target) {
            StoreKey key = keyWrittenBy(target);
            return sendWithTimeout(key, () -> store.read(key));
          }

          @Override
          public boolean isClosed() {
            return engine.isClosed();
          }
        };
    return new FailOpenChangeLog(engine.env(), commands, isRefusal);
  }

  private static StoreKey keyWrittenBy(Invalidation invalidation) {
    return invalidation.kind() == Invalidation.Kind.KEY
        ? invalidation.target()
        : BarrierRequest.keyOf(invalidation.target().space(), tagOf(invalidation));
  }

  private static @Nullable String tagOf(Invalidation invalidation) {
    return invalidation.kind() == Invalidation.Kind.TAG
        ? new String(invalidation.subject(), UTF_8)
        : null;
  }

  private static String barrierLabelOf(@Nullable String tag) {
    return tag == null ? BarrierCache.CACHE_LABEL : BarrierCache.labelOf(tag);
  }

  /**
   * Sends a command without {@code StoreGateway}, which would record a failure as a {@code
   * CacheProblem}. For a cache that this process has not built, that problem would stay forever.
   */
  private <T> CompletableFuture<T> sendWithTimeout(
      StoreKey key, Supplier<CompletionStage<T>> command) {
    CompletableFuture<T> result = new CompletableFuture<>();
    DeadlineTimer.Deadline deadline =
        new DeadlineTimer.Deadline() {
          @Override
          protected long nanosSinceProgress() {
            return store.silentNanos(key);
          }

          @Override
          protected void onExpired() {
            result.completeExceptionally(
                StoreFailures.unknownOutcome("the store did not reply within commandTimeout"));
          }
        };
    CompletionStage<T> reply;
    try {
      deadlineTimer.start(key, deadline);
      reply = command.get();
    } catch (RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    reply.whenComplete((value, error) -> {
      deadline.tryFinish();
      if (error == null) {
        result.complete(value);
      } else {
        result.completeExceptionally(error);
      }
    });
    return result;
  }
}
