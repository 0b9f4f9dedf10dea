/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.claim.Observation;
import dev.paddock.spring.boot.internal.OutboxDeliveries;
import dev.paddock.spring.boot.internal.SpringInternals;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** One key of a cache whose protection is off. It measures what the application's writer does. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record BypassedKey(
    WriterBinding writer, String name, byte[] key, @Nullable Observation observation) {
  /** Serves the writer's {@code get} and {@code retrieve}. */
  @Nullable Object read(MethodInvocation call) throws Throwable {
    OutboxDeliveries.await();
    boolean loads = call.getArguments().length == 5;
    WriterRead lookup = WriterRead.current();
    if (lookup != null) {
      lookup.onBypass(key, loads ? null : observation);
    }
    if (observation == null) {
      return call.proceed();
    }
    if (loads) {
      return getOrLoad(call, observation);
    }
    Object found;
    try {
      found = call.proceed();
    } catch (RuntimeException e) {
      observation.onFailedRead();
      throw e;
    }
    if (!(found instanceof CompletableFuture<?> reply)) {
      observation.onRead(found != null);
      return found;
    }
    // The application gets its writer's own future.
    var unused =
        reply.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                observation.onRead(value != null);
              } else {
                observation.onFailedRead();
              }
            });
    return found;
  }

  @SuppressWarnings("unchecked") // As the writer declares it.
  private @Nullable Object getOrLoad(MethodInvocation call, Observation counts) throws Throwable {
    @Nullable Object[] args = call.getArguments();
    Supplier<byte[]> loader = (Supplier<byte[]>) requireNonNull(args[2]);
    Supplier<byte[]> counted =
        () -> {
          Runnable end = counts.startLoad();
          try {
            return loader.get();
          } finally {
            end.run();
          }
        };
    RedisCacheWriter target = writer.target();
    if (SpringInternals.isDefault(target)
        ? SpringInternals.mayLock(target)
        : !AopUtils.getMostSpecificMethod(call.getMethod(), target.getClass()).isDefault()) {
      // A read from inside such a writer's loader could wait for the writer's own lock.
      AtomicBoolean hit = new AtomicBoolean(true);
      args[2] =
          (Supplier<byte[]>)
              () -> {
                hit.set(false);
                counts.onRead(false);
                return counted.get();
              };
      Object value = call.proceed();
      if (hit.get()) {
        counts.onRead(true);
      }
      return value;
    }
    // Separate steps, because the writer would hold a connection that the check may need.
    Duration ttl = (Duration) args[3];
    byte[] hit =
        counts.<byte[]>read(
            () ->
                Boolean.TRUE.equals(args[4]) ? target.get(name, key, ttl) : target.get(name, key));
    if (hit != null) {
      return hit;
    }
    byte[] value = counted.get();
    // This writes only if the key is still missing, and then returns the very same array.
    boolean wasStored = writer.uncounted().get(name, key, () -> value, ttl, false) != value;
    counts.onCheck(wasStored);
    if (wasStored) {
      target.put(name, key, value, ttl);
    } else {
      writer.statistics().incPuts(name);
    }
    return value;
  }

  /** Asks through the application's writer, so on the connection of the put that follows. */
  void checkBeforeFill() {
    if (observation == null) {
      return;
    }
    if (writer.targetWritesInBackground()) {
      observation.checkAsync(() -> writer.uncounted().retrieve(name, key));
    } else {
      observation.check(() -> writer.uncounted().get(name, key));
    }
  }
}
