/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.CallOptions;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadContext;
import dev.paddock.LoadFailedException;
import dev.paddock.Lookup;
import dev.paddock.Otherwise;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.jackson.JacksonCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cache workload. It reads keys, changes and invalidates them, and polls a canary value that
 * must never go missing.
 */
final class CacheWorkload {
  private static final class SourceException extends IOException {
    private static final long serialVersionUID = 1;

    SourceException() {
      super("the source fails");
    }
  }

  private static final String CANARY = "anchor";
  private static final long UNPROTECTED_REPORT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int LOAD_FAILURE_PERCENT = 1;
  private static final int ALLOW_DEGRADED_LOAD_PERCENT = 20;
  private static final int MAX_BUFFERED_READS = 200;

  private final Consumer<WorkerMessage> messages;
  private final Counters counts;
  private final SourceOfTruth sourceOfTruth;
  private final AtomicBoolean stopping;
  private final AtomicLong lastLoadId = new AtomicLong();
  private final AtomicLong lastUnprotectedReportNanos =
      new AtomicLong(System.nanoTime() - UNPROTECTED_REPORT_INTERVAL_NANOS);

  private final Object bufferedReadsLock = new Object();
  private List<long[]> bufferedReads = new ArrayList<>();

  CacheWorkload(
      Consumer<WorkerMessage> messages,
      Counters counts,
      SourceOfTruth sourceOfTruth,
      AtomicBoolean stopping) {
    this.messages = messages;
    this.counts = counts;
    this.sourceOfTruth = sourceOfTruth;
    this.stopping = stopping;
  }

  void onEvent(CacheEvent event) {
    counts.increment(event.getClass().getSimpleName());
    long now = System.nanoTime();
    if (event instanceof CacheEvent.StoreFailed failed) {
      counts.increment("StoreFailed." + failed.operation());
      reportUnprotected(now, failed.operation());
    } else if (event instanceof CacheEvent.NotStored notStored) {
      reportUnprotected(now, notStored.reason());
    } else if (event instanceof CacheEvent.Unreadable unreadable) {
      messages.accept(
          new WorkerMessage.Unreadable(now, unreadable.key() + ": " + unreadable.reason()));
    }
    if (event.cache().equals(CANARY)) {
      return;
    }
    int key = Integer.parseInt(event.key().substring(event.key().indexOf(':') + 1));
    if (event instanceof CacheEvent.LeaseGranted granted && granted.degraded()) {
      reportUnprotected(now, "degraded load");
    } else if (event instanceof CacheEvent.OutageServed) {
      messages.accept(new WorkerMessage.OutageServed(key, now));
    } else if (event instanceof CacheEvent.LeaseLost) {
      messages.accept(new WorkerMessage.LeaseLost(key, now));
    } else if (event instanceof CacheEvent.FillEnded fill) {
      String outcome = fill.outcome() == null ? "UNKNOWN" : fill.outcome().name();
      counts.increment("FillEnded." + outcome);
      messages.accept(new WorkerMessage.FillEnded(key, now, outcome));
    }
  }

  private void reportUnprotected(long now, String reason) {
    long last = lastUnprotectedReportNanos.get();
    if (now - last >= UNPROTECTED_REPORT_INTERVAL_NANOS
        && lastUnprotectedReportNanos.compareAndSet(last, now)) {
      messages.accept(new WorkerMessage.Unprotected(now, reason));
    }
  }

  private long load(int key, LoadContext<Integer, Long> context, SplittableRandom random)
      throws IOException, InterruptedException {
    long load = lastLoadId.incrementAndGet();
    boolean leased = context.isLeased();
    counts.increment(leased ? "loads.leased" : "loads.unleased");
    messages.accept(new WorkerMessage.LoadBegan(key, load, System.nanoTime(), leased));
    boolean failed = true;
    try {
      long version = sourceOfTruth.load(key);
      TimeUnit.MILLISECONDS.sleep(
          random.nextInt(Parameters.LOAD_MILLIS_MIN, Parameters.LOAD_MILLIS_MAX + 1));
      if (random.nextInt(100) < LOAD_FAILURE_PERCENT) {
        throw new SourceException();
      }
      failed = false;
      return WorkerMessage.Reads.encode(version, context.isLeased());
    } finally {
      if (failed) {
        counts.increment("loads.failed");
      }
      messages.accept(new WorkerMessage.LoadEnded(key, load, System.nanoTime(), failed));
    }
  }

  /** Returns the workload's tasks. Each needs its own thread, and runs until the worker stops. */
  List<Runnable> tasks(Paddock paddock, SplittableRandom seeds) {
    List<Cache<Integer, Long>> caches =
        List.of(cache(paddock, "plain", false), cache(paddock, "stale", true));
    List<Runnable> threads = new ArrayList<>();
    for (int i = 0; i < Parameters.CALLERS_PER_WORKER; i++) {
      SplittableRandom random = seeds.split();
      threads.add(() -> readUntilStopped(caches, random));
    }
    SplittableRandom changes = seeds.split();
    threads.add(() -> updateAndInvalidateUntilStopped(caches, changes));
    Cache<String, Long> canary =
        paddock
            .<String, Long>cache(CANARY, JacksonCodec.of(Long.class))
            .timeToLive(Duration.ofHours(1))
            .build();
    SplittableRandom looks = seeds.split();
    threads.add(() -> pollCanaryUntilStopped(canary, looks));
    return threads;
  }

  private static Cache<Integer, Long> cache(Paddock paddock, String name, boolean stale) {
    var builder =
        paddock
            .<Integer, Long>cache(name, JacksonCodec.of(Long.class))
            .timeToLive(Parameters.TIME_TO_LIVE)
            .jitter(0)
            .leaseTime(Parameters.FILL_LEASE_TIME)
            .coolDown(Parameters.COOL_DOWN)
            .maxWait(Parameters.MAX_WAIT);
    if (stale) {
      builder.serveStaleFor(Parameters.SERVE_STALE_FOR);
    }
    return builder.build();
  }

  private void readUntilStopped(List<Cache<Integer, Long>> caches, SplittableRandom random) {
    while (!stopping.get()) {
      int key = random.nextInt(Parameters.KEY_COUNT);
      readAndRecord(caches.get(key % 2), key, random);
      pause(random.nextInt(5, 40));
    }
  }

  private void readAndRecord(Cache<Integer, Long> cache, int key, SplittableRandom random) {
    CallOptions<Integer, Long> options = cache.options();
    if (random.nextInt(100) < ALLOW_DEGRADED_LOAD_PERCENT) {
      options = options.otherwise(Otherwise.loadDegraded());
    }
    SplittableRandom forLoad = random.split();
    long startNanos = System.nanoTime();
    long result;
    String error = null;
    try {
      Long version = cache.get(key, (k, context) -> load(k, context, forLoad), options);
      result = version == null ? WorkerMessage.Reads.UNEXPECTED : version;
      error = version == null ? "null, although the source always has a value" : null;
    } catch (LoadFailedException e) {
      result = WorkerMessage.Reads.LOAD_FAILED;
      counts.increment("calls.loadFailed");
    } catch (FillTimeoutException e) {
      result = WorkerMessage.Reads.TIMED_OUT;
      counts.increment("calls.timedOut");
    } catch (RuntimeException e) {
      result = WorkerMessage.Reads.UNEXPECTED;
      error = e.toString();
    }
    long endNanos = System.nanoTime();
    if (error != null) {
      messages.accept(new WorkerMessage.UnexpectedResult(key, startNanos, endNanos, error));
    }
    bufferRead(new long[] {key, startNanos, endNanos, result});
  }

  private void bufferRead(long[] row) {
    synchronized (bufferedReadsLock) {
      bufferedReads.add(row);
      if (bufferedReads.size() < MAX_BUFFERED_READS) {
        return;
      }
    }
    flush();
  }

  void flush() {
    List<long[]> full;
    synchronized (bufferedReadsLock) {
      full = bufferedReads;
      bufferedReads = new ArrayList<>();
    }
    messages.accept(new WorkerMessage.Reads(full.stream().flatMapToLong(Arrays::stream).toArray()));
  }

  private void updateAndInvalidateUntilStopped(
      List<Cache<Integer, Long>> caches, SplittableRandom random) {
    while (!stopping.get()) {
      pause(random.nextInt(300, 1500));
      int key = random.nextInt(Parameters.KEY_COUNT);
      long version = sourceOfTruth.incrementVersion(key);
      long startNanos = System.nanoTime();
      messages.accept(new WorkerMessage.Invalidating(key, version, startNanos));
      boolean acknowledged;
      try {
        caches.get(key % 2).invalidate(key);
        acknowledged = true;
      } catch (StoreException e) {
        acknowledged = false;
        counts.increment("invalidations.unacknowledged");
      }
      messages.accept(
          new WorkerMessage.Invalidated(key, version, startNanos, System.nanoTime(), acknowledged));
    }
  }

  private void pollCanaryUntilStopped(Cache<String, Long> canary, SplittableRandom random) {
    boolean missing = true;
    while (!stopping.get()) {
      long startNanos = System.nanoTime();
      Lookup<Long> found = lookup(canary);
      if (found != null && found.isMissing()) {
        if (!missing) {
          messages.accept(new WorkerMessage.CanaryMissed(startNanos, System.nanoTime()));
        }
        missing = true;
        put(canary);
      } else if (found != null) {
        missing = false;
      }
      pause(random.nextInt(30, 80));
    }
  }

  private @Nullable Lookup<Long> lookup(Cache<String, Long> canary) {
    counts.increment("lookups");
    try {
      return canary.lookup(CANARY);
    } catch (StoreException e) {
      counts.increment("lookups.failed");
      return null;
    }
  }

  private void put(Cache<String, Long> canary) {
    long startNanos = System.nanoTime();
    try {
      canary.put(CANARY, 1L);
      messages.accept(new WorkerMessage.CanaryPut(startNanos, System.nanoTime(), true));
    } catch (StoreException e) {
      counts.increment("puts.failed");
      messages.accept(new WorkerMessage.CanaryPut(startNanos, System.nanoTime(), false));
    }
  }

  static void pause(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
