/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static dev.paddock.simulation.cache.CacheWorld.KEY;
import static dev.paddock.simulation.cache.CacheWorld.PROCESSES;
import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One process of a cache simulation, from its start to its death. It follows its cache's events to
 * know which guarantees apply to its calls.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Callbacks check the results.
final class CacheProcess {
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  final String name;
  final Machine machine;
  final CacheLoaders loaders;
  private final CacheWorld world;
  private final int slot;
  private final Environment networkEnv;
  private @Nullable RedisTransport transport;
  private @Nullable Paddock paddock;
  private @Nullable Cache<String, String> cache;
  private int leasedLoads;

  /** When a Redis read last failed. Calls running then may miss other processes' invalidations. */
  private long storeFailedNanos = -1;

  /** The oldest version that this process may read after its own writes, until Redis rolls back. */
  private long ownMinVersion;

  private long rollbacksAtLastWrite;

  /** The logical time at which this process last queued an invalidation. */
  private long lastQueuedTick;

  /** When a PUT last failed, which {@code returnWhenQueued} hides from the caller. */
  private long putFailedNanos = -1;

  /** The Redis time at which a full retry queue last dropped the key's invalidation, or 0. */
  private long invalidationDroppedMillis;

  /** Whether a read has queued the dropped invalidation again, as happens for adopted values. */
  private boolean requeued;

  /** When the dropped invalidation finally reached Redis, after a read had queued it again. */
  private long replayedNanos;

  CacheProcess(CacheWorld world, int slot, Environment networkEnv) {
    this.world = world;
    this.slot = slot;
    this.networkEnv = networkEnv;
    name = "process" + slot;
    machine = world.newMachine();
    loaders = new CacheLoaders(world, name, machine);
  }

  boolean isOpen() {
    return cache != null;
  }

  Cache<String, String> cache() {
    return requireNonNull(cache);
  }

  /** Opens the cache, and retries until that succeeds. */
  void open() {
    RedisTransport connection = world.server.redis.connect(world.connectionName(slot), networkEnv);
    transport = connection;
    RedisFillStore.openAsync(
            new ProcessConnection(machine, connection),
            machine,
            new StoreOptions(CONNECT_TIMEOUT, world.settings.commandTimeout))
        .whenComplete((store, error) -> {
          if (machine.isDead()) {
            return;
          }
          if (store == null) {
            connection.close();
            world.scheduler.after(Duration.ofMillis(200).toNanos(), this::open);
            return;
          }
          build((environment, options) -> store);
        });
  }

  private void build(StoreFactory store) {
    paddock =
        world.settings.build(
            Paddock.newBuilder()
                .store(world.settings.adopted ? AdoptedForm.over(store) : store)
                .environment(machine)
                .closeOnShutdown(false)
                .listener(this::onEvent));
    int schema = world.settings.twoSchemas && slot == PROCESSES - 1 ? 1 : 0;
    cache =
        world.settings.build(
            paddock.cache("c", world.values.codec(schema)),
            (key, context) -> loaders.loader(cache().options()).loadAsync(key, context),
            (keys, context) -> loaders.bulkLoader(cache().options()).loadAsync(keys, context));
    world.onCacheBuilt(cache.configuration());
  }

  CompletableFuture<?> close() {
    return requireNonNull(paddock).closeAsync();
  }

  void kill() {
    machine.kill();
    if (transport != null) {
      transport.close();
    }
  }

  private void onEvent(CacheEvent event) {
    world.trace.add(name, machine, event::toString);
    if (event instanceof CacheEvent.LoadStarted started
        && started.leased()
        && started.key().endsWith(KEY)) {
      leasedLoads++;
    } else if (event instanceof CacheEvent.StoreFailed put && put.operation().equals("PUT")) {
      putFailedNanos = world.scheduler.now();
    } else if (event instanceof CacheEvent.InvalidationQueued queued) {
      lastQueuedTick = world.oracle.beginWrite().tick();
      requeued &= !queued.key().endsWith(KEY);
    } else if (event instanceof CacheEvent.InvalidationOverflow overflow
        && overflow.key().endsWith(KEY)) {
      invalidationDroppedMillis = world.server.redis.clockMillis();
      requeued = false;
      replayedNanos = Long.MAX_VALUE;
    } else if (event instanceof CacheEvent.Outdated outdated && outdated.key().endsWith(KEY)) {
      requeued = true;
    } else if (event instanceof CacheEvent.InvalidationReplayed replayed
        && replayed.key().endsWith(KEY)
        && requeued) {
      replayedNanos = Math.min(replayedNanos, world.scheduler.now());
    } else if (event instanceof CacheEvent.OutageServed) {
      storeFailedNanos = world.scheduler.now();
    } else if (event instanceof CacheEvent.StoreFailed failed
        && (failed.operation().equals("GET")
            || failed.operation().equals("MGET")
            || failed.operation().equals("RAISE")
            || failed.operation().equals("GET_OR_ACQUIRE"))) {
      storeFailedNanos = world.scheduler.now();
    }
  }

  int leasedLoads() {
    return leasedLoads;
  }

  boolean storeFailedSince(long nanos) {
    return storeFailedNanos >= nanos;
  }

  boolean putFailedSince(long nanos) {
    return putFailedNanos >= nanos;
  }

  /** Returns whether a call may reject a value because it could predate a dropped invalidation. */
  boolean mayRejectValue(long loadStartMillis, long callNanos) {
    if (invalidationDroppedMillis == 0) {
      return false;
    }
    if (world.settings.adopted) {
      // Use the time of the call, because adopted values do not record when they were loaded.
      return callNanos <= replayedNanos;
    }
    // Add a margin, because each clock may drift by 1%, and the process's estimate of the server's
    // time may be off by a round trip.
    long driftMillis = (world.server.redis.clockMillis() - invalidationDroppedMillis) / 50;
    Duration margin =
        world.config().tagSkew().plus(world.config().holdOff()).plus(world.settings.commandTimeout);
    return loadStartMillis <= invalidationDroppedMillis + driftMillis + margin.toMillis();
  }

  long ownMinVersion() {
    return rollbacksAtLastWrite == world.oracle.redisRollbacks() ? ownMinVersion : 0;
  }

  void onWriteSucceeded(VersionOracle.WriteStart begun, boolean byTag) {
    long certain = world.oracle.endWriteAndGetMinVersion(begun);
    if (begun.rollbacks() == world.oracle.redisRollbacks()) {
      ownMinVersion =
          rollbacksAtLastWrite == world.oracle.redisRollbacks()
              ? Math.max(ownMinVersion, certain)
              : certain;
      rollbacksAtLastWrite = world.oracle.redisRollbacks();
    }
    if (world.config().returnWhenQueued() && lastQueuedTick > begun.tick()) {
      return;
    }
    Duration late = DrawnOptions.invalidationLag(world.config(), byTag);
    if (late.isZero()) {
      world.oracle.raiseMinVersion(begun, certain);
    } else {
      world.scheduler.after(late.toNanos(), () -> world.oracle.raiseMinVersion(begun, certain));
    }
  }
}
