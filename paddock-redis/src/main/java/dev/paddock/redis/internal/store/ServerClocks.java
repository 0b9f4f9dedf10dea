/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Estimates each server's time from its replies and this process's monotonic clock.
 *
 * <p>The estimate is accurate to about one round trip. It lets the client check a value's freshness
 * after a plain GET. Scripts use the server's own clock to decide who loads.
 */
final class ServerClocks {
  /*
   * If a request is sent at t0 and its reply arrives at t1 with the server time S, the server's
   * clock at t1 is between S and S + (t1 - t0) (F. Cristian, Probabilistic clock synchronization,
   * 1989). The narrowest such interval is kept, and widens with age to allow for drift. The
   * estimate is its midpoint. If the kept interval is old, or does not overlap a new interval, the
   * new one is kept even if it is wider. A lack of overlap means that a clock was adjusted.
   *
   * Most script replies carry the time. TIME is sent only to servers that are in use but have not
   * reported it lately. One timer serves all servers. It stops after an idle period, and the next
   * use restarts it.
   *
   * markInUse sets `recentlyUsed` and then reads `timerRunning`, while the timer clears
   * `timerRunning` and then reads `recentlyUsed`. At least one sees the other's write, so a server
   * in use always has a timer.
   */
  static final long SYNC_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);
  static final long RESYNC_AFTER_NANOS = TimeUnit.SECONDS.toNanos(60);
  static final long MAX_SAMPLE_AGE_NANOS = TimeUnit.MINUTES.toNanos(5);
  static final long MIN_SYNC_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
  static final int MAX_SERVERS = 1024;
  private static final long MAX_DRIFT_PPM = 500;

  private final RedisTransport transport;
  private final Environment environment;
  private final ConcurrentHashMap<Object, ServerClock> clocks = new ConcurrentHashMap<>();
  private final AtomicBoolean timerRunning = new AtomicBoolean();
  private volatile Sample latestSample;
  private volatile boolean closed;
  private volatile Environment.@Nullable Timer timer;

  /** Creates the estimator with an initial sample, so that an estimate is always available. */
  ServerClocks(
      RedisTransport transport, Environment environment, byte[] key, Sample first, Object server) {
    this.transport = transport;
    this.environment = environment;
    this.latestSample = first;
    getOrCreateClock(server, key).offerSample(first);
  }

  long nowMillis(byte[] key) {
    Object server = transport.nodeOf(key);
    long now = environment.nanoTime();
    Sample sample = markInUse(server, key, now).bestSample.get();
    return Math.floorDiv((sample == null ? latestSample : sample).microsAt(now), 1000);
  }

  long nowLowerBoundMillis(byte[] key) {
    Object server = transport.nodeOf(key);
    long now = environment.nanoTime();
    Sample sample = markInUse(server, key, now).bestSample.get();
    return Math.floorDiv((sample == null ? latestSample : sample).earliestMicrosAt(now), 1000);
  }

  /** Marks the key's server as in use, and returns its identity. */
  Object markInUse(byte[] key) {
    Object server = transport.nodeOf(key);
    markInUse(server, key, environment.nanoTime());
    return server;
  }

  void recordServerTime(Object server, byte[] key, long sentNanos, long millis) {
    long now = environment.nanoTime();
    addSample(server, key, Sample.of(sentNanos, now, millis * 1000, 1000));
  }

  private void addSample(Object server, byte[] key, Sample sample) {
    // Drop the sample if the key now maps to another server: either server may have replied.
    if (closed || !server.equals(transport.nodeOf(key))) {
      return;
    }
    getOrCreateClock(server, key).offerSample(sample);
    latestSample = sample;
  }

  private ServerClock markInUse(Object server, byte[] key, long now) {
    ServerClock clock = getOrCreateClock(server, key);
    if (!clock.recentlyUsed) {
      clock.routingKey = key;
      clock.recentlyUsed = true;
      startTimerIfStopped();
    }
    if (clock.nanosSinceLastSample(now) >= RESYNC_AFTER_NANOS) {
      requestServerTime(clock, now);
    }
    return clock;
  }

  private ServerClock getOrCreateClock(Object server, byte[] key) {
    ServerClock clock = clocks.get(server);
    if (clock != null) {
      return clock;
    }
    if (clocks.size() >= MAX_SERVERS) {
      evictOneClock();
    }
    return clocks.computeIfAbsent(
        server, s -> new ServerClock(s, key, environment.nanoTime() - MIN_SYNC_INTERVAL_NANOS));
  }

  private void evictOneClock() {
    Object victim = null;
    for (ServerClock clock : clocks.values()) {
      victim = clock.server;
      if (!clock.recentlyUsed) {
        break;
      }
    }
    if (victim != null) {
      clocks.remove(victim);
    }
  }

  private void startTimerIfStopped() {
    if (!closed && timerRunning.compareAndSet(false, true)) {
      scheduleSync();
    }
  }

  private void scheduleSync() {
    Environment.Timer next;
    try {
      next = environment.schedule(this::syncClocksInUse, SYNC_PERIOD_NANOS);
    } catch (RejectedExecutionException e) {
      // Skip the periodic clock sync during shutdown, instead of failing the caller's operation.
      timerRunning.set(false);
      return;
    }
    timer = next;
    if (closed) {
      next.cancel();
    }
  }

  private void syncClocksInUse() {
    if (closed) {
      return;
    }
    long now = environment.nanoTime();
    boolean any = false;
    for (ServerClock clock : clocks.values()) {
      if (clock.recentlyUsed) {
        any = true;
        clock.recentlyUsed = false;
        if (clock.nanosSinceLastSample(now) >= SYNC_PERIOD_NANOS) {
          requestServerTime(clock, now);
        }
      }
    }
    if (any) {
      scheduleSync();
      return;
    }
    timer = null;
    timerRunning.set(false);
    for (ServerClock clock : clocks.values()) {
      if (clock.recentlyUsed) {
        startTimerIfStopped();
        return;
      }
    }
  }

  private void requestServerTime(ServerClock clock, long now) {
    long last = clock.lastRequestNanos.get();
    if (closed
        || now - last < MIN_SYNC_INTERVAL_NANOS
        || !clock.lastRequestNanos.compareAndSet(last, now)) {
      return;
    }
    byte[] key = clock.routingKey;
    CompletionStage<Long> reply;
    try {
      reply = transport.timeMicros(key);
    } catch (RuntimeException e) {
      // Ignore the failure and keep the current estimate. TIME is sent again on a later use.
      return;
    }
    reply.whenComplete((micros, error) -> {
      if (error == null && micros != null && micros >= 0) {
        addSample(clock.server, key, Sample.of(now, environment.nanoTime(), micros, 1));
      }
    });
  }

  int serverCount() {
    return clocks.size();
  }

  /** Stops the timer. Estimates continue from the last samples. */
  void close() {
    closed = true;
    Environment.Timer pending = timer;
    if (pending != null) {
      pending.cancel();
    }
  }

  /** At receivedNanos, the server's time was serverMicros plus at most uncertaintyMicros. */
  record Sample(long serverMicros, long uncertaintyMicros, long receivedNanos) {
    static Sample of(long sentNanos, long receivedNanos, long serverMicros, long resolutionMicros) {
      long roundTrip = Math.max(0, receivedNanos - sentNanos) / 1000;
      return new Sample(serverMicros, roundTrip + resolutionMicros, receivedNanos);
    }

    long microsAt(long nanos) {
      return serverMicros + uncertaintyMicros / 2 + (nanos - receivedNanos) / 1000;
    }

    long earliestMicrosAt(long nanos) {
      long elapsed = (nanos - receivedNanos) / 1000;
      return serverMicros + elapsed - Math.abs(elapsed) * MAX_DRIFT_PPM / 1_000_000;
    }

    Sample chooseBetter(Sample newer) {
      long elapsed = (newer.receivedNanos - receivedNanos) / 1000;
      long drift = Math.abs(elapsed) * MAX_DRIFT_PPM / 1_000_000;
      long earliest = serverMicros + elapsed - drift;
      long latest = serverMicros + uncertaintyMicros + elapsed + drift;
      boolean contradicted =
          newer.serverMicros > latest || newer.serverMicros + newer.uncertaintyMicros < earliest;
      boolean old = newer.receivedNanos - receivedNanos >= MAX_SAMPLE_AGE_NANOS;
      return contradicted || old || newer.uncertaintyMicros <= latest - earliest ? newer : this;
    }
  }

  private static final class ServerClock {
    final Object server;
    final AtomicReference<@Nullable Sample> bestSample = new AtomicReference<>();
    final AtomicLong lastRequestNanos;
    volatile byte[] routingKey;
    volatile boolean recentlyUsed;
    private volatile long lastSampleNanos;

    ServerClock(Object server, byte[] routingKey, long lastRequestNanos) {
      this.server = server;
      this.routingKey = routingKey;
      this.lastRequestNanos = new AtomicLong(lastRequestNanos);
    }

    void offerSample(Sample newer) {
      bestSample.accumulateAndGet(newer, (known, n) -> known == null ? n : known.chooseBetter(n));
      lastSampleNanos = newer.receivedNanos;
    }

    long nanosSinceLastSample(long now) {
      return bestSample.get() == null ? Long.MAX_VALUE : now - lastSampleNanos;
    }
  }
}
