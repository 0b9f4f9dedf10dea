/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectingCacheInterceptor.Operation;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.manager.OwnCacheEntry;
import dev.paddock.spring.boot.internal.context.CallerScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCache;

/**
 * Runs a cacheable method after a miss. Each of the method's protected caches gets its own {@link
 * SharedLoad}. If the key is evicted from one of them during the load, that cache does not store
 * the result. The method's unprotected caches get an ordinary put.
 */
final class MethodLoad {
  /** A protected cache that the method's result goes to. */
  record Target(Operation operation, Cache cache, Object key, ProtectedEntry entry) {}

  private record InterceptorPut(ProtectingCacheInterceptor interceptor, Cache cache, Object key)
      implements SharedLoad.ResultPut {
    @Override
    public void put(@Nullable Object value) {
      interceptor.putLoadedValue(cache, key, value);
    }

    @Override
    public boolean mayUseCustomCache() {
      Cache target =
          cache instanceof TransactionAwareCacheDecorator aware ? aware.getTargetCache() : cache;
      return target.getClass() != RedisCache.class;
    }

    @Override
    public void onLateFailure(@Nullable Object value, RuntimeException failure) {
      interceptor.getErrorHandler().handleCachePutError(failure, cache, key, value);
    }
  }

  private final ProtectingCacheInterceptor interceptor;
  private final List<Operation> operations;
  private final List<Target> targets;
  private final Caller caller;
  private final @Nullable ActiveLoad enclosingLoad;
  private final List<SharedLoad> sharedLoads = new CopyOnWriteArrayList<>();
  private final CallerScope scope;
  private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

  private volatile boolean methodRan;

  /** The operations whose {@code condition} and {@code unless} allow the result to be stored. */
  private volatile List<Operation> storingOperations = List.of();

  MethodLoad(
      ProtectingCacheInterceptor interceptor,
      List<Operation> operations,
      List<Target> targets,
      Caller caller,
      @Nullable ActiveLoad enclosingLoad,
      CallerScope scope) {
    this.interceptor = interceptor;
    this.operations = operations;
    this.targets = targets;
    this.caller = caller;
    this.enclosingLoad = enclosingLoad;
    this.scope = scope;
  }

  /** Completes when the running method of a cancelled caller should stop. */
  CompletableFuture<?> whenCancelled() {
    // Ask again, because the load may have been granted just as its caller cancelled.
    return cancelled.thenCompose(left -> whenUnneeded());
  }

  CallerScope scope() {
    return scope;
  }

  Executor executor() {
    return targets.isEmpty() ? Runnable::run : targets.getFirst().entry.protector().executor();
  }

  /**
   * Handles the caller's cancellation. A load that this caller started keeps running while other
   * callers wait for it or it holds a permit, unless it runs in the caller's transaction.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // The future never fails.
  void cancel() {
    whenUnneeded().thenRun(() -> cancelled.complete(true));
  }

  private CompletableFuture<?> whenUnneeded() {
    // A load in the caller's reactive transaction must stop now: cancelling ends the transaction.
    if (caller.toClaimant().holdsDbConnection()) {
      return completedFuture(true);
    }
    CompletableFuture<?> all =
        CompletableFuture.allOf(
            sharedLoads.stream().map(SharedLoad::whenUnneeded).toArray(CompletableFuture[]::new));
    return all.isDone() ? all : all.thenRunAsync(() -> {}, executor());
  }

  @Nullable Object getOrLoad(Supplier<@Nullable Object> method) {
    Object value =
        scope.hasDecorator()
            ? scope.<@Nullable Object>call(() -> getOrLoad(0, enclosingLoad, method))
            : getOrLoad(0, enclosingLoad, method);
    if (wasAnyFillRefused().join()) {
      forEachUnprotectedCache(value, interceptor::evict);
    }
    if (!methodRan && fillLocalCaches(value)) {
      Target shared = targets.get(0);
      Cache.ValueWrapper current;
      try {
        current =
            CoordinatedCaches.<Cache.@Nullable ValueWrapper>callWithoutProxies(
                () -> shared.cache.get(shared.key));
      } catch (RuntimeException e) {
        current = null;
      }
      correctLocalCaches(value, current);
    }
    return value;
  }

  private @Nullable Object getOrLoad(
      int index, @Nullable ActiveLoad outerLoad, Supplier<@Nullable Object> method) {
    if (index == targets.size()) {
      return onMethodResult(caller.trace().traceLoad(cacheNameForTrace(), method::get));
    }
    try {
      return addSharedLoad(targets.get(index), outerLoad)
          .getOrLoad(
              load -> scope.<@Nullable Object>resume(() -> getOrLoad(index + 1, load, method)));
    } catch (ClaimLoop.SharedFailureException passed) {
      throw SharedLoad.unwrapSharedFailure(passed);
    }
  }

  void storeWithoutLease(@Nullable Object value) {
    onMethodResult(value);
    targets.forEach(target -> addSharedLoad(target, enclosingLoad).storeWithoutLease(value));
  }

  private String cacheNameForTrace() {
    return targets.getLast().entry.cacheName();
  }

  CompletableFuture<@Nullable Object> getOrLoadAsync(
      SharedLoad.MethodInvoker<CompletableFuture<@Nullable Object>> method) {
    return scope
        .call(() -> getOrLoadAsync(0, enclosingLoad, method))
        .thenCompose(value ->
            methodRan
                ? evictIfFillRefused(value)
                : scope.call(() -> fillLocalCachesAfterWait(value)));
  }

  private CompletableFuture<@Nullable Object> getOrLoadAsync(
      int index,
      @Nullable ActiveLoad outerLoad,
      SharedLoad.MethodInvoker<CompletableFuture<@Nullable Object>> method) {
    if (index == targets.size()) {
      CompletableFuture<@Nullable Object> result =
          targets.isEmpty()
              ? method.apply(outerLoad)
              : caller.trace().traceLoadAsync(cacheNameForTrace(), () -> method.apply(outerLoad));
      return result.thenApply(value -> scope.<@Nullable Object>call(() -> onMethodResult(value)));
    }
    return addSharedLoad(targets.get(index), outerLoad)
        .getOrLoadAsync(load -> getOrLoadAsync(index + 1, load, method), scope, cancelled);
  }

  private SharedLoad addSharedLoad(Target target, @Nullable ActiveLoad outerLoad) {
    Cache cache = target.operation.cacheForPut(target.cache);
    SharedLoad load =
        new SharedLoad(
            target.entry,
            caller,
            outerLoad,
            value -> storingOperations.contains(target.operation),
            new InterceptorPut(interceptor, cache, target.key));
    sharedLoads.add(load);
    return load;
  }

  private @Nullable Object onMethodResult(@Nullable Object value) {
    methodRan = true;
    storingOperations =
        operations.stream().filter(operation -> operation.shouldStore(value)).toList();
    forEachUnprotectedCache(value, (cache, key) -> interceptor.putLoadedValue(cache, key, value));
    return value;
  }

  private CompletableFuture<@Nullable Object> fillLocalCachesAfterWait(@Nullable Object value) {
    // Do not fill local caches if the method also uses Paddock's own cache. Every hit in that
    // cache reaches this code too, so every hit would cause a put.
    if (targets.stream().anyMatch(target -> target.entry instanceof OwnCacheEntry)
        || !fillLocalCaches(value)) {
      return completedFuture(value);
    }
    Target shared = targets.get(0);
    return completedFuture(shared.key)
        .thenCompose(key -> requireNonNull(shared.cache.retrieve(key)))
        .<@Nullable Object>handleAsync(
            (found, failure) -> {
              Cache.ValueWrapper current =
                  found == null || found instanceof Cache.ValueWrapper
                      ? (Cache.ValueWrapper) found
                      : new SimpleValueWrapper(found);
              scope.run(() -> correctLocalCaches(value, current));
              return value;
            },
            shared.entry.protector().executor());
  }

  /**
   * Puts another caller's result into the method's local (non-Redis) caches. A caller in another
   * process cannot fill these caches itself. Returns whether anything was put.
   */
  private boolean fillLocalCaches(@Nullable Object value) {
    storingOperations =
        operations.stream()
            .filter(operation -> operation.isCacheable() && !localCaches(operation).isEmpty())
            .filter(operation -> operation.shouldStore(value))
            .toList();
    forEachLocalCache(value, (cache, key) -> interceptor.putLoadedValue(cache, key, value));
    return !storingOperations.isEmpty();
  }

  /**
   * Brings the local caches in line with {@code currentEntry}, which was just read from the shared
   * cache. This is needed because {@link #fillLocalCaches} may have undone a newer put or eviction.
   */
  private void correctLocalCaches(
      @Nullable Object value, Cache.@Nullable ValueWrapper currentEntry) {
    if (currentEntry == null) {
      forEachLocalCache(value, interceptor::evict);
    } else if (!Objects.deepEquals(currentEntry.get(), value)) {
      forEachLocalCache(
          value, (cache, key) -> interceptor.putLoadedValue(cache, key, currentEntry.get()));
    }
  }

  private void forEachLocalCache(@Nullable Object value, BiConsumer<Cache, Object> action) {
    for (Operation operation : storingOperations) {
      localCaches(operation).forEach(cache -> action.accept(cache, operation.key(value)));
    }
  }

  private List<Cache> localCaches(Operation operation) {
    return unprotectedCaches(operation).stream()
        .filter(cache -> !CoordinatedCaches.reachesRedis(cache))
        .toList();
  }

  private CompletableFuture<@Nullable Object> evictIfFillRefused(@Nullable Object value) {
    return wasAnyFillRefused()
        .thenApply(refused -> {
          if (refused) {
            scope.run(() -> forEachUnprotectedCache(value, interceptor::evict));
          }
          return value;
        });
  }

  /**
   * Returns whether to evict the result from the method's unprotected caches. True if the method
   * has unprotected caches and a protected cache refused to store the result, as after an eviction.
   */
  private CompletableFuture<Boolean> wasAnyFillRefused() {
    CompletableFuture<Boolean> any = completedFuture(false);
    if (storingOperations.stream().anyMatch(operation -> !unprotectedCaches(operation).isEmpty())) {
      for (SharedLoad load : sharedLoads) {
        ActiveLoad own = load.grantedLoad();
        CompletableFuture<Grant.Fill> filled = own == null ? null : own.fillResult();
        if (own != null && filled != null) {
          any =
              any.thenCombineAsync(
                  filled,
                  (refused, fill) -> refused || fill == Grant.Fill.REFUSED,
                  own.protector().executor());
        }
      }
    }
    return any;
  }

  private void forEachUnprotectedCache(@Nullable Object value, BiConsumer<Cache, Object> action) {
    for (Operation operation : storingOperations) {
      unprotectedCaches(operation).forEach(cache -> action.accept(cache, operation.key(value)));
    }
  }

  private List<Cache> unprotectedCaches(Operation operation) {
    if (targets.stream().anyMatch(target -> target.entry.isRefresh())) {
      // Leave other caches alone in a refresh, because Spring does not write to them after a hit.
      return List.of();
    }
    List<Cache> others = new ArrayList<>(operation.caches());
    for (Target target : targets) {
      if (target.operation.equals(operation)) {
        others.remove(target.cache);
      }
    }
    return List.copyOf(others);
  }
}
