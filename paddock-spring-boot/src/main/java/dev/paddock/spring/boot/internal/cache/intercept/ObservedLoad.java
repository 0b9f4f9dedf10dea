/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheOperationInvoker;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counts a method's run as one load for each cache that missed and is in observe mode. */
final class ObservedLoad {
  private volatile List<ObserveModeStats> statsOfMissedCaches = List.of();
  private volatile boolean methodRan;

  void addMissedCache(@Nullable ObserveModeStats stats) {
    if (stats != null && !statsOfMissedCaches.contains(stats)) {
      statsOfMissedCaches = Stream.concat(statsOfMissedCaches.stream(), Stream.of(stats)).toList();
    }
  }

  boolean isEmpty() {
    return statsOfMissedCaches.isEmpty();
  }

  /** Runs a lookup in a coordinated cache, and counts it if the cache is in observe mode. */
  <T> @Nullable T lookUp(UnprotectedMode mode, Supplier<@Nullable T> lookup) {
    ObserveModeStats stats = mode.stats();
    addMissedCache(stats);
    return stats == null ? lookup.get() : stats.readAndCount(lookup);
  }

  /** As {@link #lookUp}, for a cache's own {@code get(key, Callable)}. */
  <T> @Nullable T getOrLoad(UnprotectedMode mode, Supplier<@Nullable T> getOrLoad) {
    ObserveModeStats stats = mode.stats();
    addMissedCache(stats);
    boolean returned = false;
    try {
      T value = getOrLoad.get();
      returned = true;
      return value;
    } finally {
      if (stats != null) {
        stats.onRead(returned && !methodRan);
      }
    }
  }

  /**
   * Runs the method and counts it as a load. For a future, Mono or Flux, the load lasts until that
   * result completes. Spring turns a suspend function into a Mono.
   */
  @Nullable Object runAndCount(CacheOperationInvoker method, ReturnKind kind) {
    methodRan = true;
    Runnable end = startCountingLoad();
    Object result;
    try {
      result = method.invoke();
    } catch (RuntimeException | Error e) {
      end.run();
      throw e;
    }
    if (result instanceof CompletableFuture<?> future) {
      var _ = future.whenComplete((value, failure) -> end.run());
    } else if (kind == ReturnKind.PUBLISHER || kind == ReturnKind.SUSPENDING) {
      return ReactorSupport.withEndCallback(result, end);
    } else {
      end.run();
    }
    return result;
  }

  /** Returns the action that marks the end of the load. Running it twice is harmless. */
  private Runnable startCountingLoad() {
    Queue<Runnable> ends =
        new ConcurrentLinkedQueue<>(
            statsOfMissedCaches.stream().map(ObserveModeStats::startLoad).toList());
    return () -> Stream.generate(ends::poll).takeWhile(Objects::nonNull).forEach(Runnable::run);
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private static final class ReactorSupport {
    static @Nullable Object withEndCallback(@Nullable Object publisher, Runnable end) {
      if (publisher instanceof Mono<?> mono) {
        return mono.doOnTerminate(end).doOnCancel(end);
      }
      if (publisher instanceof Flux<?> flux) {
        return flux.doOnTerminate(end).doOnCancel(end);
      }
      end.run();
      return publisher;
    }
  }
}
