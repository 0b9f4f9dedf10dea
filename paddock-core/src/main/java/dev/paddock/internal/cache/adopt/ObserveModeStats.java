/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the calls of an unprotected cache, and the loads that protection would have avoided. A
 * load counts as avoidable if any process has already stored a value by the time it ends.
 */
public final class ObserveModeStats {
  private static final int CHECKED_LOADS_PER_SECOND = 200;

  /** Beyond {@link #CHECKED_LOADS_PER_SECOND}, only one in this many loads is checked. */
  private static final int SAMPLE_INTERVAL = 16;

  private static final long SECOND_NANOS = 1_000_000_000L;

  /**
   * The totals since the cache was opened.
   *
   * @param checkedLoads the loads for which it is known, or estimated, whether they were avoidable
   * @param loadNanos the total duration of all loads that have ended
   */
  public record Counts(
      long reads,
      long hits,
      long loads,
      long checkedLoads,
      long avoidableLoads,
      int peakLoads,
      long loadNanos) {}

  private final LongSupplier clock;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();
  private final LongAdder loads = new LongAdder();
  private final LongAdder checkedLoads = new LongAdder();
  private final LongAdder avoidableLoads = new LongAdder();
  private final LongAdder loadNanos = new LongAdder();
  private final AtomicInteger runningLoads = new AtomicInteger();
  private final AtomicInteger peakLoads = new AtomicInteger();
  private final AtomicLong windowStartNanos;
  private final AtomicInteger loadsEndedThisSecond = new AtomicInteger();

  /** Whether sampling is off until an application read succeeds, since Redis may be down. */
  private volatile boolean samplingSuspended = true;

  public ObserveModeStats(LongSupplier clock) {
    this.clock = clock;
    this.windowStartNanos = new AtomicLong(clock.getAsLong());
  }

  /** Runs one of the application's reads, and counts it as a miss if it returns null or throws. */
  public <T> @Nullable T readAndCount(Supplier<@Nullable T> read) {
    T found;
    try {
      found = read.get();
    } catch (RuntimeException e) {
      onFailedRead();
      throw e;
    }
    onRead(found != null);
    return found;
  }

  public void onRead(boolean hit) {
    (hit ? hits : misses).increment();
    if (samplingSuspended) {
      samplingSuspended = false;
    }
  }

  public void onFailedRead() {
    misses.increment();
    samplingSuspended = true;
  }

  public void suspendSampling() {
    samplingSuspended = true;
  }

  /** Records the start of a load, and returns a callback to run once when the load ends. */
  public Runnable startLoad() {
    long start = clock.getAsLong();
    loads.increment();
    peakLoads.accumulateAndGet(runningLoads.incrementAndGet(), Math::max);
    return () -> {
      runningLoads.decrementAndGet();
      loadNanos.add(clock.getAsLong() - start);
    };
  }

  /**
   * Rereads a key after its load, and counts the load as avoidable if another caller has stored a
   * value meanwhile. Under heavy traffic, only a sample is checked. Call it before storing the
   * loaded value.
   */
  public void sampleAvoidableLoad(Supplier<@Nullable Object> read) {
    sampleAvoidableLoadAsync(() -> CompletableFuture.<@Nullable Object>completedFuture(read.get()));
  }

  /** Asynchronous {@link #sampleAvoidableLoad}. The read must reach Redis before the load's put. */
  public void sampleAvoidableLoadAsync(Supplier<CompletableFuture<?>> read) {
    int weight = samplingSuspended ? 0 : nextSampleWeight();
    if (weight > 0) {
      var _ =
          completedFuture(true)
              .thenCompose(started -> read.get())
              .whenComplete((found, failure) -> {
                if (failure == null) {
                  recordCheckedLoad(found != null, weight);
                } else {
                  // Pause sampling and hide the failure: the caller never asked for this read.
                  samplingSuspended = true;
                }
              });
    }
  }

  /** Counts a load that needs no reread, because its put has shown whether a value existed. */
  public void recordCheckedLoad(boolean avoidable) {
    recordCheckedLoad(avoidable, 1);
  }

  private void recordCheckedLoad(boolean avoidable, int weight) {
    checkedLoads.add(weight);
    avoidableLoads.add(avoidable ? weight : 0);
  }

  private int nextSampleWeight() {
    long now = clock.getAsLong();
    long start = windowStartNanos.get();
    if (now - start >= SECOND_NANOS && windowStartNanos.compareAndSet(start, now)) {
      loadsEndedThisSecond.set(0);
    }
    int beyond = loadsEndedThisSecond.incrementAndGet() - CHECKED_LOADS_PER_SECOND;
    return beyond <= 0 ? 1 : beyond % SAMPLE_INTERVAL == SAMPLE_INTERVAL / 2 ? SAMPLE_INTERVAL : 0;
  }

  public Counts counts() {
    long found = hits.sum();
    long loaded = loads.sum();
    return new Counts(
        found + misses.sum(),
        found,
        loaded,
        Math.min(loaded, checkedLoads.sum()),
        Math.min(loaded, avoidableLoads.sum()),
        peakLoads.get(),
        loadNanos.sum());
  }
}
