/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.testkit.CommandCounter;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** Instances of one adopted application on their own Redis. Keys are numbered by popularity. */
final class ZipfFleet implements AutoCloseable {
  static final int KEYS = 1000;

  private static final int HOT_KEYS = 10;

  /**
   * What happened since counting began.
   *
   * @param hotWaits calls on the hot keys that waited for a load without being a refresher
   * @param hotRefreshes calls on the hot keys that loaded while a value was cached
   * @param loads loads of all keys
   * @param commands Redis commands for all keys
   */
  record Counts(int hotWaits, int hotRefreshes, int loads, int commands) {}

  /** What a value says about its load: when it ended, and whether the old value was still there. */
  private record Load(long endNanos, boolean beforeExpiry) {
    byte[] toValue() {
      return ByteBuffer.wrap(Worker.value()).putLong(endNanos).putInt(beforeExpiry ? 1 : 0).array();
    }

    static Load of(byte[] value) {
      ByteBuffer bytes = ByteBuffer.wrap(value);
      return new Load(bytes.getLong(), bytes.getInt() == 1);
    }
  }

  private final long loadMillis;
  private final Duration ttl;
  private final RedisServerProcess server = RedisServerProcess.start();
  private final CommandCounter commands = CommandCounter.on(server);
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<AnnotatedReader> instances = new ArrayList<>();

  /** When each key was last loaded, by {@link System#nanoTime}. */
  private final Map<Integer, Long> loadedAt = new ConcurrentHashMap<>();

  private final AtomicInteger hotWaits = new AtomicInteger();
  private final AtomicInteger hotRefreshes = new AtomicInteger();
  private final AtomicInteger loads = new AtomicInteger();
  private final AtomicReference<RuntimeException> failure = new AtomicReference<>();

  ZipfFleet(Scale scale, Duration ttl, Map<String, String> options) {
    this.loadMillis = scale.loadMillis();
    this.ttl = ttl;
    try {
      for (int i = 0; i < scale.processes(); i++) {
        AnnotatedReader instance = new AnnotatedReader(server.uri(), true, ttl, options);
        instances.add(instance);
        // Connects now, so that the traffic does not queue behind that.
        instance.read(
            "first-" + i,
            () -> {
              work();
              return Worker.value();
            });
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Starts a call, and returns immediately. */
  void call(int instance, int key) {
    threads.execute(
        () -> {
          try {
            read(instances.get(instance), key);
          } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
          }
        });
  }

  private void read(AnnotatedReader instance, int key) {
    long start = System.nanoTime();
    AtomicBoolean refreshed = new AtomicBoolean();
    byte[] value =
        instance.read(
            "key-" + key,
            () -> {
              loads.incrementAndGet();
              refreshed.set(isCached(key));
              work();
              Load load = new Load(System.nanoTime(), isCached(key));
              loadedAt.put(key, load.endNanos);
              return load.toValue();
            });
    if (key >= HOT_KEYS) {
      return;
    }
    Load load = Load.of(value);
    // A hit that begins just before a timely refresh ends may get the new value without waiting.
    long overlap = load.beforeExpiry ? MILLISECONDS.toNanos(loadMillis) / 2 : 0;
    if (refreshed.get()) {
      hotRefreshes.incrementAndGet();
    } else if (load.endNanos - start > overlap) {
      hotWaits.incrementAndGet();
    }
  }

  private boolean isCached(int key) {
    Long previous = loadedAt.get(key);
    return previous != null && System.nanoTime() - previous < ttl.toNanos();
  }

  private void work() {
    try {
      MILLISECONDS.sleep(loadMillis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkException("a load was interrupted", e);
    }
  }

  void startCounting() {
    commands.reset();
    List.of(hotWaits, hotRefreshes, loads).forEach(count -> count.set(0));
  }

  /** Waits for the calls in progress. */
  Counts finish() throws InterruptedException {
    threads.shutdown();
    if (!threads.awaitTermination(Bench.LIMIT.toMillis(), MILLISECONDS)) {
      throw new BenchmarkException("a call did not end within " + Bench.LIMIT, null);
    }
    RuntimeException failed = failure.get();
    if (failed != null) {
      throw new BenchmarkException("a call failed: " + failed, failed);
    }
    return new Counts(
        hotWaits.get(),
        hotRefreshes.get(),
        loads.get(),
        Math.toIntExact(Bench.commandsAtRest(commands)));
  }

  @Override
  public void close() {
    threads.shutdownNow();
    instances.forEach(AnnotatedReader::close);
    commands.close();
    server.close();
  }
}
