/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.redis.AdoptedForm;
import dev.paddock.spi.StoreKey;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Intercepts the application's {@link RedisCacheWriter}. Reads pass through, the write that ends a
 * load becomes a fill under its lease, and evictions revoke leases first. It is a proxy because the
 * interface's methods differ between Spring Data Redis 3 and 4.
 *
 * <p>A custom writer or connection factory may change keys, values or the database. Those are
 * adopted <em>indirectly</em>: the engine coordinates loads under a key of its own, and values only
 * ever pass through the application's writer.
 */
final class AdoptedWriter implements MethodInterceptor {
  static final String DEFAULT_WRITER =
      "org.springframework.data.redis.cache.DefaultRedisCacheWriter";

  private final RedisCacheWriter target;
  private final AdoptedStore store;
  private final boolean direct;
  private final boolean asynchronous;
  private final CacheStatisticsCollector statistics;
  private final AdoptedWrites writes;
  private final AdoptedEvictions evictions;

  AdoptedWriter(RedisCacheWriter target, AdoptedStore store, Object owner) {
    this.target = target;
    this.store = store;
    boolean standard = target.getClass().getName().equals(DEFAULT_WRITER);
    this.direct = standard && FactoryStores.isStandard(store.factory());
    this.asynchronous = Boolean.TRUE.equals(Fields.read(target, "asynchronousWrites"));
    this.statistics =
        Fields.read(target, "statistics") instanceof CacheStatisticsCollector own
            ? own
            : CacheStatisticsCollector.none();
    RedisCacheWriter uncounted =
        standard ? target.withStatisticsCollector(CacheStatisticsCollector.none()) : target;
    this.evictions = new AdoptedEvictions(uncounted, store, direct, owner);
    this.writes = new AdoptedWrites(target, store.outbox(), evictions, statistics);
  }

  RedisCacheWriter proxy() {
    ProxyFactory factory = new ProxyFactory(target);
    Class<?> type = target.getClass();
    // Applications cast getNativeCache() to their own writer class.
    factory.setProxyTargetClass(
        !type.getName().equals(DEFAULT_WRITER)
            && !Modifier.isFinal(type.getModifiers())
            && Arrays.stream(type.getMethods())
                .noneMatch(
                    method ->
                        method.getDeclaringClass() != Object.class
                            && Modifier.isFinal(method.getModifiers())));
    factory.addAdvice(this);
    return (RedisCacheWriter) factory.getProxy(type.getClassLoader());
  }

  static boolean isProxy(@Nullable Object writer) {
    if (writer instanceof RedisCacheWriter && writer instanceof Advised proxy) {
      var advisors = proxy.getAdvisors();
      return advisors.length == 1 && advisors[0].getAdvice() instanceof AdoptedWriter;
    }
    return false;
  }

  boolean isDirect() {
    return direct;
  }

  byte[] engineKey(byte[] key) {
    return evictions.engineKey(key);
  }

  byte @Nullable [] readAgain(String name, byte[] key) {
    return evictions.read(name, key);
  }

  @Override
  @SuppressWarnings("unchecked")
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    @Nullable Object[] args = call.getArguments();
    if (args.length < 2 || !(args[0] instanceof String name) || !(args[1] instanceof byte[] key)) {
      return call.proceed();
    }
    AdoptedCache cache = store.cache(name);
    if (cache == null) {
      boolean skipped =
          WriteIntent.current() == WriteIntent.RECORD
              && args.length == 2
              && call.getMethod().getReturnType().isPrimitive();
      return skipped ? AdoptedWrites.nothing(call) : call.proceed();
    }
    switch (call.getMethod().getName()) {
      case "get" -> {
        return args.length == 5
            ? getOrLoad(
                cache,
                key,
                (Supplier<byte[]>) requireNonNull(args[2]),
                (Duration) args[3],
                Boolean.TRUE.equals(args[4]))
            : get(cache, key, call);
      }
      case "retrieve" -> {
        return retrieve(cache, key, call);
      }
      case "put" -> {
        if (args.length == 4 && args[2] instanceof byte[] value) {
          Duration ttl = (Duration) args[3];
          return fills(cache, key, value, ttl) ? null : writes.put(cache, key, value, ttl, call);
        }
      }
      case "putIfAbsent" -> {
        if (!cache.replay().repair(key, evictions)) {
          // The old value must not be the answer, so the caller gets the error of deleting it.
          evictions.deleteNow(cache, KeyRange.key(key));
        }
      }
      case "evict", "evictIfPresent", "remove" -> {
        return writes.evict(cache, KeyRange.key(key), call);
      }
      case "clear", "clean", "invalidate" -> {
        return writes.evict(cache, KeyRange.pattern(key), call);
      }
      default -> {}
    }
    return call.proceed();
  }

  private static @Nullable WriterRead observer(AdoptedCache cache) {
    WriterRead read = WriterRead.current();
    if (read != null) {
      read.onAsked(cache);
    }
    return read;
  }

  private byte @Nullable [] get(AdoptedCache cache, byte[] key, MethodInvocation call)
      throws Throwable {
    WriterRead read = observer(cache);
    byte[] value = read == null ? null : read.onRead(key);
    if (value == null) {
      boolean trusted = cache.replay().repair(key, evictions);
      return onReply(read, cache, key, (byte[]) call.proceed(), trusted);
    }
    return value;
  }

  private CompletableFuture<?> retrieve(AdoptedCache cache, byte[] key, MethodInvocation call) {
    WriterRead read = observer(cache);
    byte[] replayed = read == null ? null : read.onRead(key);
    if (replayed != null) {
      return CompletableFuture.completedFuture(replayed);
    }
    if (!cache.replay().affects(key)) {
      return proceedAsync(call).thenApply(value -> onReply(read, cache, key, (byte[]) value, true));
    }
    // A custom writer may depend on the caller's thread.
    Executor executor = direct || Workers.onEventLoop() ? store.cleaners() : Runnable::run;
    // A full pool runs the task on this thread, which must not block if it is an event loop.
    CompletableFuture<Boolean> repaired =
        CompletableFuture.supplyAsync(
            () -> !Workers.onEventLoop() && cache.replay().repair(key, evictions), executor);
    if (!repaired.isDone()) {
      // In an outage, the read fails after one timeout instead of after all that are ahead of it.
      var unused =
          Workers.start(() -> evictions.probe(cache.name(), key))
              .exceptionally(repaired::completeExceptionally);
    }
    return repaired.thenCompose(
        trusted ->
            proceedAsync(call)
                .thenApply(value -> onReply(read, cache, key, (byte[]) value, trusted)));
  }

  private static CompletableFuture<?> proceedAsync(MethodInvocation call) {
    try {
      return (CompletableFuture<?>) requireNonNull(call.proceed());
    } catch (Throwable e) {
      throw SharedLoad.unchecked(e);
    }
  }

  /** An untrusted value is a miss that bypasses the engine, which would find the same value. */
  private byte @Nullable [] onReply(
      @Nullable WriterRead read,
      AdoptedCache cache,
      byte[] key,
      byte @Nullable [] value,
      boolean trusted) {
    cache.onRead(key, trusted && value != null);
    if (trusted && read != null) {
      read.onReply(new WriterRead.Reply(this, cache, key, value));
    }
    return trusted ? value : null;
  }

  /** Serves {@code sync = true} and {@code Cache.get(key, Callable)}. */
  private byte @Nullable [] getOrLoad(
      AdoptedCache cache,
      byte[] key,
      Supplier<byte[]> loader,
      @Nullable Duration ttl,
      boolean timeToIdle) {
    observer(cache);
    boolean trusted = cache.replay().repair(key, evictions);
    byte[] found = timeToIdle ? target.get(cache.name(), key, ttl) : target.get(cache.name(), key);
    if (onReply(null, cache, key, found, trusted) != null) {
      return found;
    }
    AdoptedEntry entry =
        new AdoptedEntry(
            new WriterRead.Reply(this, cache, key, null),
            null,
            SimpleValueWrapper::new,
            error -> {
              throw error;
            });
    SharedLoad load =
        new SharedLoad(
            entry,
            ProtectingCacheInterceptor.currentCaller(loader),
            SharedLoad.current(),
            value -> true,
            value -> {
              byte[] bytes = (byte[]) requireNonNull(value);
              if (!fills(cache, key, bytes, ttl)) {
                writeNow(cache, key, bytes, ttl);
              }
            });
    try {
      return (byte[]) (trusted ? load.get(loader::get) : load.getUncached(loader::get));
    } catch (FillTimeoutException | LoadFailedException | TooManyLoadsException e) {
      // A lenient error handler would answer any other exception by running the method.
      throw new ValueRetrievalException(StoreKey.of(key), loader::get, e);
    }
  }

  /** Returns true if the write ends a load and has been dealt with. */
  private boolean fills(AdoptedCache cache, byte[] key, byte[] value, @Nullable Duration ttl) {
    String name = cache.name();
    for (Claim claim : cache.running(engineKey(key))) {
      if (claim.expectsWriteFromThisThread()) {
        if (direct) {
          claim.fill(
              AdoptedForm.payload(value, ttl),
              () -> target.put(name, key, value, ttl),
              () -> statistics.incPuts(name));
        } else {
          claim.fillIndirectly(
              () -> writeNow(cache, key, value, ttl), () -> evictions.delete(name, key));
        }
        return true;
      }
      if (claim.isLoadingOnThisThread()) {
        claim.onOverwritten();
        return false;
      }
    }
    if (!direct) {
      // The engine cannot see this value, so a load in progress would overwrite it.
      evictions.revokeIndirectly(cache, engineKey(key));
    }
    return false;
  }

  private void writeNow(AdoptedCache cache, byte[] key, byte[] value, @Nullable Duration ttl) {
    if (asynchronous) {
      Workers.awaitQuietly(target.store(cache.name(), key, value, ttl), AdoptedEvictions.WAIT);
    } else {
      target.put(cache.name(), key, value, ttl);
    }
  }
}
