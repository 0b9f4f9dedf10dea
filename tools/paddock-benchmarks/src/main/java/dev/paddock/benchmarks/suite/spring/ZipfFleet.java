/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.contenders.Reader;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.workload.Timeline;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CommandCounter;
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

/** Application instances that share an adopted cache on a new Redis. Key 0 is the hottest. */
final class ZipfFleet implements AutoCloseable {
  static final int KEYS = 1000;

  private static final int HOT_KEYS = 10;

  /**
   * The totals since {@link #startCounting}.
   *
   * @param hotWaits calls on the hot keys that waited for a load other than their own early refresh
   * @param hotRefreshes calls on the hot keys that loaded while a value was cached
   * @param loads loads of all keys
   * @param commands Redis commands for all keys
   */
  record Counts(int hotWaits, int hotRefreshes, int loads, int commands) {}

  /** When a load ended, by {@link System#nanoTime}, and whether the old value was still there. */
  private record Load(long endNanos, boolean beforeExpiry) {}

  private final byte[] value = Payload.value();

  private final long loadMillis;
  private final Duration ttl;
  private final RedisServerProcess server = RedisServerProcess.start();
  private final CommandCounter commands = CommandCounter.on(server);
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<AnnotatedReader> instances = new ArrayList<>();

  private final Map<Integer, Load> lastLoads = new ConcurrentHashMap<>();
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
        // Connect first, so that the measured calls do not wait for a connection.
        instance.read(
            "first-" + i,
            () -> {
              simulateLoad();
              return Payload.value();
            });
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  void startCall(int instance, int key, boolean secondMethod) {
    threads.execute(() -> {
      try {
        read(instances.get(instance), key, secondMethod);
      } catch (RuntimeException e) {
        failure.compareAndSet(null, e);
      }
    });
  }

  private void read(AnnotatedReader instance, int key, boolean secondMethod) {
    long start = System.nanoTime();
    AtomicBoolean refreshed = new AtomicBoolean();
    Reader.Source source =
        () -> {
          loads.incrementAndGet();
          refreshed.set(isCached(key));
          simulateLoad();
          lastLoads.put(key, new Load(System.nanoTime(), isCached(key)));
          return value;
        };
    var _ =
        secondMethod
            ? instance.readViaSecondMethod("key-" + key, source)
            : instance.read("key-" + key, source);
    if (key >= HOT_KEYS) {
      return;
    }
    Load load = requireNonNull(lastLoads.get(key));
    // Count a call as waiting if it began before the last load ended. If the old value was still
    // cached, the call may have been a hit, so it must have begun over half a load time earlier.
    long overlap = load.beforeExpiry ? MILLISECONDS.toNanos(loadMillis) / 2 : 0;
    if (refreshed.get()) {
      hotRefreshes.incrementAndGet();
    } else if (load.endNanos - start > overlap) {
      hotWaits.incrementAndGet();
    }
  }

  private boolean isCached(int key) {
    Load previous = lastLoads.get(key);
    return previous != null && System.nanoTime() - previous.endNanos < ttl.toNanos();
  }

  private void simulateLoad() {
    Timeline.pause(MILLISECONDS.toNanos(loadMillis));
  }

  void startCounting() {
    commands.reset();
    List.of(hotWaits, hotRefreshes, loads).forEach(count -> count.set(0));
  }

  Counts finish() throws InterruptedException {
    threads.shutdown();
    if (!threads.awaitTermination(Testbed.TIMEOUT.toMillis(), MILLISECONDS)) {
      throw new BenchmarkException("a call did not end within " + Testbed.TIMEOUT, null);
    }
    RuntimeException failed = failure.get();
    if (failed != null) {
      throw new BenchmarkException("a call failed: " + failed, failed);
    }
    return new Counts(
        hotWaits.get(),
        hotRefreshes.get(),
        loads.get(),
        Math.toIntExact(Testbed.commandsWhenIdle(commands)));
  }

  @Override
  public void close() {
    threads.shutdownNow();
    instances.forEach(AnnotatedReader::close);
    commands.close();
    server.close();
  }
}
