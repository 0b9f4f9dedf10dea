/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The evictions and clears of one cache that wait to be sent a second time. Thread-safe.
 *
 * <p>A key's next eviction replaces its waiting repeat, so that a key that is written often is not
 * evicted twice as often. A put cancels nothing, because its value may come from a replica too.
 * Repeats are sent in batches, so that a transaction's thousands do not delay other commands.
 *
 * <p>A shutdown has four seconds for its writes. It first waits for the repeats that are soon due,
 * then sends the others early, and drops what is left when only the time for the replies remains.
 */
final class RepeatedEvictions {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /** The memory for one cache's waiting repeats. Further evictions are not repeated. */
  private static final long MAX_BYTES = 32 << 20;

  private static final int BYTES_PER_REPEAT = 250;
  private static final int BATCH_SIZE = 250;
  private static final long MIN_TIMER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long SHUTDOWN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);
  private static final long SHUTDOWN_LIMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(3_500);

  /** How much each waiting repeat shortens a shutdown's wait, to leave time for sending it. */
  private static final long SEND_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  private record Repeat(Change eviction, long dueNanos) {}

  private record Shutdown(long sendNanos, long dropNanos, CompletableFuture<Boolean> ended) {}

  private final CacheContext<?, ?> cache;
  private final Executor executor;
  private final Consumer<Change> evict;
  private final Supplier<CompletableFuture<?>> whenWritesEnd;
  private final Object lock = new Object();

  /** In the order in which they are due, because a cache has only one delay. */
  private final Map<KeyRange, Repeat> waiting = new LinkedHashMap<>();

  private long bytes;
  private long nextWarningNanos;
  private Environment.Timer timer = () -> {};
  private boolean sending;
  private @Nullable Shutdown shutdown;
  private int sentEarly;

  RepeatedEvictions(
      CacheContext<?, ?> cache,
      Executor executor,
      Consumer<Change> evict,
      Supplier<CompletableFuture<?>> whenWritesEnd) {
    this.cache = cache;
    this.executor = executor;
    this.evict = evict;
    this.whenWritesEnd = whenWritesEnd;
    this.nextWarningNanos = cache.engine().env().nanoTime();
  }

  void add(KeyRange range, Deleter deleter, Duration delay) {
    Change eviction = new Change(range, null, deleter.scanning(), List.of());
    synchronized (lock) {
      boolean wasEmpty = waiting.isEmpty();
      remove(range);
      if (bytes + sizeOf(range) <= MAX_BYTES) {
        waiting.put(range, new Repeat(eviction, now() + delay.toNanos()));
        bytes += sizeOf(range);
        if (wasEmpty) {
          setTimer();
        }
        return;
      }
      if (now() - nextWarningNanos < 0) {
        return;
      }
      nextWarningNanos = now() + WARNING_INTERVAL_NANOS;
    }
    warn("does not repeat some evictions, because too many are waiting for evict-again-after");
  }

  private void remove(KeyRange range) {
    if (waiting.remove(range) != null) {
      bytes -= sizeOf(range);
    }
  }

  private static long sizeOf(KeyRange range) {
    return (long) BYTES_PER_REPEAT + range.text().length();
  }

  private long nanosUntilSent(Repeat repeat) {
    long left = repeat.dueNanos - now();
    return shutdown == null ? left : Math.min(left, shutdown.sendNanos - now());
  }

  private void setTimer() {
    timer.cancel();
    if (!sending && !waiting.isEmpty()) {
      long left = nanosUntilSent(waiting.values().iterator().next());
      // Leave the timer's thread, because sending may have to connect.
      timer =
          cache
              .engine()
              .schedule(
                  () -> executor.execute(this::sendBatch),
                  left <= 0 ? 0 : Math.max(left, MIN_TIMER_NANOS));
    }
  }

  private void sendBatch() {
    List<Change> batch = new ArrayList<>();
    synchronized (lock) {
      if (sending) {
        return;
      }
      sending = true;
      for (Repeat repeat : waiting.values()) {
        if (batch.size() == BATCH_SIZE || nanosUntilSent(repeat) > 0) {
          break;
        }
        batch.add(repeat.eviction);
        sentEarly += repeat.dueNanos - now() > 0 ? 1 : 0;
      }
      batch.forEach(eviction -> remove(eviction.range()));
    }
    try {
      batch.forEach(evict);
    } finally {
      CompletableFuture<?> pause =
          batch.size() < BATCH_SIZE
              ? completedFuture(true)
              : new WriteAttempt(cache.engine(), whenWritesEnd.get()).whenSettled();
      var _ = pause.thenRun(() -> continueOrEnd(false));
    }
  }

  /** Sets the timer for the next batch, unless a shutdown has run out of repeats or of time. */
  private void continueOrEnd(boolean closed) {
    Shutdown ending;
    int early;
    int dropped;
    synchronized (lock) {
      sending = false;
      ending = shutdown;
      boolean over = ending != null && (waiting.isEmpty() || now() - ending.dropNanos >= 0);
      if (!over && !closed) {
        setTimer();
        return;
      }
      early = sentEarly;
      dropped = waiting.size();
      // Start afresh, because a stopped application may be started again.
      timer.cancel();
      waiting.clear();
      bytes = 0;
      sentEarly = 0;
      shutdown = null;
    }
    if (early + dropped > 0) {
      warn(
          "is shutting down, so it repeated "
              + early
              + " evictions before evict-again-after had passed"
              + (dropped == 0 ? "" : ", and had no time to repeat " + dropped + " others"));
    }
    if (ending != null) {
      ending.ended.complete(true);
    }
  }

  /** Begins a shutdown. The future completes when all repeats have been sent or dropped. */
  CompletableFuture<?> drain() {
    synchronized (lock) {
      if (waiting.isEmpty() && !sending) {
        return completedFuture(true);
      }
      if (shutdown == null) {
        long wait =
            cache.engine().isClosed() ? 0 : SHUTDOWN_WAIT_NANOS - waiting.size() * SEND_NANOS;
        shutdown =
            new Shutdown(now() + wait, now() + SHUTDOWN_LIMIT_NANOS, new CompletableFuture<>());
        setTimer();
      }
      return shutdown.ended;
    }
  }

  /** Forgets the waiting repeats. A running timer then finds nothing to send. */
  void dropAll() {
    synchronized (lock) {
      waiting.clear();
      bytes = 0;
    }
  }

  void close() {
    continueOrEnd(true);
  }

  private long now() {
    return cache.engine().env().nanoTime();
  }

  private void warn(String problem) {
    LOGGER.log(
        System.Logger.Level.WARNING,
        "Cache "
            + cache.config().name()
            + " "
            + problem
            + ". Old values may be served until they expire.");
  }
}
