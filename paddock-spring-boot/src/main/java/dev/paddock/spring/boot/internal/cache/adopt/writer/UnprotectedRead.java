/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** Reads a key of a cache whose protection is off. In observe mode, counts reads and loads. */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
record UnprotectedRead(
    WriterBinding writer,
    AdoptedCache cache,
    byte[] key,
    WriterRegistry registry,
    @Nullable ObserveModeStats observeStats) {
  @Nullable Object serveRead(MethodInvocation call) throws Throwable {
    OutboxDeliveries.await();
    boolean getOrLoad = call.getArguments().length == 5;
    ReadObserver observer = ReadObserver.current();
    if (observer != null) {
      observer.onUnprotectedRead(key, getOrLoad ? null : observeStats);
    }
    StaleRead staleRead = StaleRead.of(writerKey());
    if (getOrLoad
        && (registry.hasOutbox()
            || staleRead != null
            || (observeStats != null && !writerMayLock(call)))) {
      return readLoadAndPut(call.getArguments(), staleRead);
    }
    if (observeStats == null) {
      return read(call, staleRead);
    }
    if (getOrLoad) {
      return observeGetOrLoad(call, observeStats);
    }
    Object found;
    try {
      found = read(call, staleRead);
    } catch (RuntimeException e) {
      observeStats.onFailedRead();
      throw e;
    }
    if (!(found instanceof CompletableFuture<?> reply)) {
      observeStats.onRead(found != null);
      return found;
    }
    // Return the writer's own future to the application, not the one that whenComplete creates.
    var _ =
        reply.whenComplete((value, failure) -> {
          if (failure == null) {
            observeStats.onRead(value != null);
          } else {
            observeStats.onFailedRead();
          }
        });
    return found;
  }

  private WriterKey writerKey() {
    return new WriterKey(writer, cache, key);
  }

  /** Sends the application's read, unless that could return a stale value. */
  private static @Nullable Object read(MethodInvocation call, @Nullable StaleRead staleRead)
      throws Throwable {
    if (staleRead == null) {
      return call.proceed();
    }
    return call.getMethod().getName().equals("retrieve")
        ? staleRead.retrieve().<byte @Nullable []>thenApply(reply -> reply.counted().value())
        : staleRead.get().counted().value();
  }

  /** Returns whether the writer may lock the cache during a load, which blocks other reads. */
  private boolean writerMayLock(MethodInvocation call) {
    RedisCacheWriter target = writer.target();
    return SpringInternals.isDefaultWriter(target)
        ? SpringInternals.mayLockDuringLoad(target)
        : !AopUtils.getMostSpecificMethod(call.getMethod(), target.getClass()).isDefault();
  }

  private @Nullable Object observeGetOrLoad(MethodInvocation call, ObserveModeStats stats)
      throws Throwable {
    @Nullable Object[] args = call.getArguments();
    Object loader = requireNonNull(args[2]);
    AtomicBoolean hit = new AtomicBoolean(true);
    args[2] =
        (Supplier<byte[]>)
            () -> {
              hit.set(false);
              stats.onRead(false);
              return runLoader(loader);
            };
    Object value = call.proceed();
    if (hit.get()) {
      stats.onRead(true);
    }
    return value;
  }

  /**
   * Reads, loads and puts in separate calls. The writer's get-or-load would hold a connection for
   * the whole load. The outbox and observe mode would then need a second connection to read Redis.
   */
  private byte[] readLoadAndPut(@Nullable Object[] args, @Nullable StaleRead staleRead) {
    RedisCacheWriter target = writer.target();
    Duration ttl = (Duration) args[3];
    Supplier<byte @Nullable []> get =
        staleRead != null
            ? () -> staleRead.get().counted().value()
            : () ->
                Boolean.TRUE.equals(args[4])
                    ? target.get(cache.name(), key, ttl)
                    : target.get(cache.name(), key);
    byte[] hit = observeStats == null ? get.get() : observeStats.<byte[]>readAndCount(get);
    if (hit != null) {
      return hit;
    }
    byte[] value = runLoader(requireNonNull(args[2]));
    WriteIntent.FILL.run(() -> {
      try {
        new InterceptedWrites(writer, cache, registry)
            .put(key, value, ttl, () -> storeLoadedValue(value, ttl));
      } catch (Throwable e) {
        throw SharedLoad.toUnchecked(e);
      }
    });
    return value;
  }

  private byte[] runLoader(Object loader) {
    Runnable end = observeStats == null ? () -> {} : observeStats.startLoad();
    try {
      return (byte[]) ((Supplier<?>) loader).get();
    } finally {
      end.run();
    }
  }

  /** Stores a value. If the key was absent, the write has finished when this method returns. */
  @SuppressWarnings("ReferenceEquality") // An equal value is not the same object.
  private byte[] storeLoadedValue(byte[] value, @Nullable Duration ttl) {
    writerKey().deleteIfStale();
    // Use get-or-load as a put-if-absent: it returns our own array only if the key was absent.
    boolean alreadyPresent =
        writer.writerWithoutStats().get(cache.name(), key, () -> value, ttl, false) != value;
    if (observeStats != null) {
      observeStats.recordCheckedLoad(alreadyPresent);
    }
    if (alreadyPresent) {
      writer.target().put(cache.name(), key, value, ttl);
    } else {
      writer.statistics().incPuts(cache.name());
    }
    return value;
  }

  /** In observe mode, checks for a sample of loads whether another caller stored the key first. */
  void sampleAvoidableLoad() {
    if (observeStats == null) {
      return;
    }
    StaleRead staleRead = StaleRead.of(writerKey());
    RedisCacheWriter target = writer.writerWithoutStats();
    if (writer.targetWritesInBackground()) {
      observeStats.sampleAvoidableLoadAsync(() ->
          staleRead == null
              ? target.retrieve(cache.name(), key)
              : staleRead.retrieve().<byte @Nullable []>thenApply(ReadObserver.Reply::value));
    } else {
      observeStats.sampleAvoidableLoad(
          () -> staleRead == null ? target.get(cache.name(), key) : staleRead.get().value());
    }
  }
}
