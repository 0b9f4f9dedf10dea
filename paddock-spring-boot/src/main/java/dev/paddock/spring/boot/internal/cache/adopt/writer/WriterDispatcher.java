/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.RedisCacheWriter;

public final class WriterDispatcher {
  private final AdoptedStore store;
  private final WriterRegistry registry;
  private final WriterBinding writer;

  public WriterDispatcher(
      RedisCacheWriter target,
      AdoptedStore store,
      Function<String, @Nullable String> prefixes,
      Function<AdoptedCache, @Nullable String> whyNoStaleValues) {
    this.store = store;
    this.registry = WriterRegistry.of(store);
    this.writer = registry.registerWriter(target, prefixes, whyNoStaleValues);
  }

  public WriterBinding writer() {
    return writer;
  }

  public boolean hasOutbox() {
    return registry.hasOutbox();
  }

  /** Returns the adopted cache with this name, or null if Paddock must leave that cache alone. */
  public @Nullable AdoptedCache cache(String name) {
    return store.getOrOpenAdopted(name);
  }

  /** Passes a call to the writer, unless it is an eviction meant only for the outbox. */
  public static @Nullable Object passThrough(MethodInvocation call) throws Throwable {
    boolean skipped =
        WriteIntent.current() == WriteIntent.OUTBOX_ONLY
            && call.getArguments().length == 2
            && call.getMethod().getReturnType().isPrimitive();
    return skipped ? InterceptedWrites.nothingEvictedResult(call) : call.proceed();
  }

  /** Serves a method whose first arguments are a cache's name and a key or pattern. */
  public @Nullable Object serve(MethodInvocation call, String name, byte[] key) throws Throwable {
    AdoptedCache cache = cache(name);
    if (cache == null) {
      return passThrough(call);
    }
    Object result = serve(call, cache, key);
    UnprotectedMode mode = cache.unprotectedMode();
    if (mode == null || mode.stats() != null) {
      trackUnprotectedLoads(call.getMethod().getName(), cache, key, result);
    }
    return result;
  }

  /**
   * Reports the misses and puts of application code that calls the cache directly. A miss followed
   * by a put of the same key reveals an unprotected load.
   */
  private static void trackUnprotectedLoads(
      String method, AdoptedCache cache, byte[] key, @Nullable Object result) {
    if (result == null && method.equals("get") && ReadObserver.current() == null) {
      cache.protector().unprotectedLoads().onMiss(Arrays.hashCode(key));
    } else if (method.startsWith("put") && WriteIntent.current() == WriteIntent.OTHER) {
      cache.protector().unprotectedLoads().onPut(Arrays.hashCode(key));
    }
  }

  @SuppressWarnings("unchecked") // RedisCacheWriter declares the loader as a Supplier<byte[]>.
  private @Nullable Object serve(MethodInvocation call, AdoptedCache cache, byte[] key)
      throws Throwable {
    @Nullable Object[] args = call.getArguments();
    String method = call.getMethod().getName();
    adjustExpiry(cache, key, method, args);
    boolean reads = method.equals("get") || method.equals("retrieve");
    UnprotectedMode mode = cache.unprotectedMode();
    if (mode != null) {
      UnprotectedRead unprotected = new UnprotectedRead(writer, cache, key, registry, mode.stats());
      ReadObserver observer = ReadObserver.current();
      if (reads && (observer == null || !observer.isRepeatedLookup())) {
        return unprotected.serveRead(call);
      }
      if (method.equals("store") || (method.equals("put") && isFill(observer, key))) {
        unprotected.sampleAvoidableLoad();
      }
    }
    if (reads && writer.route().hasAddressChanged()) {
      // The factory's server or database has changed, so do not join loads meant for the old one.
      return writer.keepsStaleValuesFor(cache).isZero()
          ? call.proceed()
          : new UnprotectedRead(writer, cache, key, registry, null).serveRead(call);
    }
    return switch (method) {
      case "get" ->
          args.length == 5
              ? new ProtectedRead(writer, cache, key, registry)
                  .getOrLoad(
                      (Supplier<byte[]>) requireNonNull(args[2]),
                      (Duration) args[3],
                      Boolean.TRUE.equals(args[4]))
              : new ProtectedRead(writer, cache, key, registry).get(call);
      case "retrieve" -> new ProtectedRead(writer, cache, key, registry).retrieve(call);
      case "put" ->
          args.length == 4 && args[2] instanceof byte[] value
              ? new InterceptedWrites(writer, cache, registry)
                  .put(key, value, (Duration) args[3], call::proceed)
              : call.proceed();
      case "putIfAbsent" -> new InterceptedWrites(writer, cache, registry).putIfAbsent(key, call);
      case "evict", "evictIfPresent", "remove" ->
          new InterceptedWrites(writer, cache, registry).evict(KeyRange.key(key), call);
      case "clear", "clean", "invalidate" ->
          new InterceptedWrites(writer, cache, registry).evict(KeyRange.pattern(key), call);
      default -> call.proceed();
    };
  }

  /** Returns whether a put stores the result of a {@code @Cacheable} method or other loader. */
  private static boolean isFill(@Nullable ReadObserver observer, byte[] key) {
    return WriteIntent.current() == WriteIntent.FILL
        || (observer != null && observer.hasReadUnprotected(key));
  }

  /**
   * Applies {@code time-to-live}, {@code jitter} and {@code serve-stale-for} to the arguments of a
   * writer's method.
   */
  private void adjustExpiry(
      AdoptedCache cache, byte[] key, String method, @Nullable Object[] args) {
    boolean reads = method.equals("get") || method.equals("retrieve");
    if (args.length >= 4) {
      Duration fresh = cache.timeToLive(key, (Duration) args[3]);
      args[3] = fresh == null ? null : fresh.plus(writer.keepsStaleValuesFor(cache));
    } else if (reads && args.length == 3 && args[2] instanceof Duration timeToIdle) {
      args[2] = cache.timeToLive(key, timeToIdle);
    }
  }
}
