/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheEvent;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A circuit breaker for each shard of the store. It opens after three consecutive timeouts, so that
 * callers stop waiting for that shard, and closes when a probe or another command gets a reply.
 * Immediate errors do not open it, because they delay nobody. While it is open, reads and fills are
 * skipped. Writes and releases are still sent, because a skipped invalidation could not be
 * repaired. Thread-safe.
 */
final class CircuitBreaker {
  static final int TIMEOUTS_TO_OPEN = 3;

  static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The most circuits that may be open for reads through the application's own Redis client. Each
   * open circuit runs a probe, which takes a thread and perhaps a pooled connection.
   */
  private static final int MAX_OPEN_APP_CIRCUITS = 32;

  private static final long APP_PROBE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Identifies the circuit for reads that the application's own Redis client sends to a shard. */
  record AppShardId(int number) {}

  private final Environment env;
  private final EventDispatcher<CacheEvent> events;
  private final FillStore store;
  private final DeadlineTimer deadlines;

  /** The shards that have timed out since their last reply; normally empty. */
  private final ConcurrentHashMap<Object, ShardCircuit> failingShards = new ConcurrentHashMap<>();

  private volatile boolean probingStopped;

  CircuitBreaker(
      Environment env,
      EventDispatcher<CacheEvent> events,
      FillStore store,
      DeadlineTimer deadlines) {
    this.env = env;
    this.events = events;
    this.store = store;
    this.deadlines = deadlines;
  }

  private static final class ShardCircuit {
    final AtomicInteger consecutiveTimeouts = new AtomicInteger();
    final AtomicReference<State> state = new AtomicReference<>(State.FAILING);
    final Set<String> cachesThatIgnoreErrors = ConcurrentHashMap.newKeySet();
    volatile @Nullable Throwable lastAppTimeout;

    boolean isOpen() {
      return state.get() == State.OPEN;
    }

    boolean tryOpen() {
      return state.compareAndSet(State.FAILING, State.OPEN);
    }
  }

  /**
   * The state of a shard's circuit. A circuit becomes {@code REMOVED} when it leaves {@link
   * #failingShards}. Replies cannot find and close a removed circuit, so it must never open.
   */
  private enum State {
    FAILING,
    OPEN,
    REMOVED
  }

  boolean isOpen(StoreKey key) {
    if (failingShards.isEmpty()) {
      return false;
    }
    ShardCircuit shard = failingShards.get(store.shardOf(key));
    return shard != null && shard.isOpen();
  }

  int openCircuitCount() {
    return (int) failingShards.values().stream().filter(ShardCircuit::isOpen).count();
  }

  void recordReply(String cache, StoreKey key) {
    if (!failingShards.isEmpty()) {
      closeCircuit(store.shardOf(key), cache, key);
    }
  }

  void closeCircuit(Object id, String cache, StoreKey key) {
    ShardCircuit shard = failingShards.remove(id);
    if (shard != null && shard.state.getAndSet(State.REMOVED) == State.OPEN) {
      emitChange(cache, key, false);
    }
  }

  void recordTimeout(String cache, StoreKey key) {
    Object id = store.shardOf(key);
    ShardCircuit shard = failingShards.computeIfAbsent(id, unknown -> new ShardCircuit());
    if (shard.consecutiveTimeouts.incrementAndGet() >= TIMEOUTS_TO_OPEN && shard.tryOpen()) {
      emitChange(cache, key, true);
      scheduleProbe(id, shard, cache, key);
    }
  }

  boolean hasTimeouts(AppShardId id) {
    return failingShards.containsKey(id);
  }

  @Nullable Throwable lastTimeoutIfOpen(AppShardId id) {
    ShardCircuit shard = failingShards.get(id);
    return shard != null && shard.isOpen() ? shard.lastAppTimeout : null;
  }

  void onReadErrorIgnored(AppShardId id, String cache) {
    ShardCircuit shard = failingShards.get(id);
    if (shard != null) {
      shard.cachesThatIgnoreErrors.add(cache);
    }
  }

  boolean callersIgnoreReadErrors(AppShardId id, String cache) {
    ShardCircuit shard = failingShards.get(id);
    return shard != null && shard.cachesThatIgnoreErrors.contains(cache);
  }

  void recordAppTimeout(
      AppShardId id,
      String cache,
      StoreKey key,
      Throwable failure,
      Supplier<CompletableFuture<Boolean>> probe) {
    ShardCircuit shard = failingShards.computeIfAbsent(id, unknown -> new ShardCircuit());
    shard.lastAppTimeout = failure;
    if (shard.consecutiveTimeouts.incrementAndGet() >= TIMEOUTS_TO_OPEN
        && openCircuitCount() < MAX_OPEN_APP_CIRCUITS
        && shard.tryOpen()) {
      emitChange(cache, key, true);
      probeAppClient(
          () -> !probingStopped && failingShards.get(id) == shard,
          probe,
          () -> closeCircuit(id, cache, key));
    }
  }

  /**
   * Probes a shard through the application's client. Only one probe runs at a time, since more
   * could saturate a slow connection. A failed probe is repeated almost immediately, so that a
   * probe is nearly always in progress when the store recovers.
   */
  private void probeAppClient(
      BooleanSupplier needed, Supplier<CompletableFuture<Boolean>> probe, Runnable close) {
    if (!needed.getAsBoolean()) {
      return;
    }
    var _ =
        CompletableFuture.completedFuture(probe)
            .thenComposeAsync(Supplier::get, env.executor())
            .thenAccept(answered -> {
              if (!answered) {
                env.schedule(() -> probeAppClient(needed, probe, close), APP_PROBE_PAUSE_NANOS);
              } else if (needed.getAsBoolean()) {
                close.run();
              }
            })
            .exceptionally(failure -> {
              close.run();
              return null;
            });
  }

  void stopProbing() {
    probingStopped = true;
  }

  private void scheduleProbe(Object id, ShardCircuit shard, String cache, StoreKey key) {
    if (probingStopped) {
      return;
    }
    // Jitter keeps the processes from all resuming at the same moment.
    long delay = PROBE_INTERVAL_NANOS / 2 + Math.floorMod(env.randomLong(), PROBE_INTERVAL_NANOS);
    try {
      env.schedule(() -> probe(id, shard, cache, key), delay);
    } catch (RejectedExecutionException e) {
      probingStopped = true;
    }
  }

  private void probe(Object id, ShardCircuit shard, String cache, StoreKey key) {
    if (probingStopped || failingShards.get(id) != shard) {
      return;
    }
    Probe probe = new Probe(() -> scheduleProbe(id, shard, cache, key));
    deadlines.start(key, probe);
    try {
      store
          .read(key)
          .whenComplete((reply, error) -> {
            // Accept a late reply too, because it shows that the shard is responding again.
            boolean inTime = probe.tryFinish();
            if (error == null) {
              // Close the circuit by its ID. The key may have moved to another shard, so a
              // lookup by key could leave this circuit open forever.
              closeCircuit(id, cache, key);
            } else if (inTime) {
              scheduleProbe(id, shard, cache, key);
            }
          });
    } catch (RuntimeException e) {
      if (probe.tryFinish()) {
        scheduleProbe(id, shard, cache, key);
      }
    }
  }

  private static final class Probe extends DeadlineTimer.Deadline {
    private final Runnable retry;

    Probe(Runnable retry) {
      this.retry = retry;
    }

    @Override
    protected void onExpired() {
      retry.run();
    }
  }

  private void emitChange(String cache, StoreKey key, boolean nowOpen) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.BreakerChanged(cache, key.toString(), nowOpen));
    }
  }
}
