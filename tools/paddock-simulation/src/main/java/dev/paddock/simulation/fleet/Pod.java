/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One process of a {@link FleetWorld}, from its start to its death. */
public final class Pod {
  private static final Set<String> READ_OPERATIONS =
      Set.of("GET", "MGET", "RAISE", "GET_OR_ACQUIRE");

  final int slot;
  public final String name;
  public final Machine machine;

  /** The process's string caches. Empty until it has connected, and in worlds with raw values. */
  final List<Cache<String, String>> caches = new ArrayList<>();

  /** When a read last failed to reach Redis, and so may have missed another process's write. */
  long lastReadFailureNanos = -1;

  /** The number of failed invalidations that were queued for replay or overflowed the queue. */
  int queuedInvalidations;

  /** Whether the replay queue has overflowed, and Paddock has lost an invalidation as a result. */
  public boolean droppedInvalidation;

  public boolean replayQueueOverflowed;

  public String connectionName = "";

  int failedPuts;
  public int unansweredCalls;
  private final FleetWorld world;
  private @Nullable RedisTransport connection;
  private @Nullable Paddock paddock;

  Pod(FleetWorld world, int slot) {
    this.world = world;
    this.slot = slot;
    name = "process" + slot;
    machine = world.newMachine();
  }

  Cache<String, String> cache() {
    return caches.get(0);
  }

  public Paddock paddock() {
    return requireNonNull(paddock);
  }

  public RedisTransport connection() {
    return requireNonNull(connection);
  }

  public boolean isOpen() {
    return paddock != null;
  }

  void open() {
    if (machine.isDead()) {
      return;
    }
    connectionName = world.connectionName(slot);
    RedisTransport raw = world.server().connect(connectionName, world.networkEnvironment());
    connection = raw;
    StoreOptions options = new StoreOptions(Duration.ofSeconds(2), world.settings.commandTimeout);
    RedisFillStore.openAsync(new ProcessConnection(machine, raw), machine, options)
        .whenComplete((store, error) -> {
          if (store == null) {
            raw.close();
            machine.schedule(this::open, Duration.ofMillis(200).toNanos());
          } else {
            machine.receive(() -> build((environment, _) -> store));
          }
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
    world.build(this, paddock);
  }

  private void onEvent(CacheEvent event) {
    trace(event::toString);
    if (event instanceof CacheEvent.OutageServed
        || (event instanceof CacheEvent.StoreFailed failed
            && READ_OPERATIONS.contains(failed.operation()))) {
      lastReadFailureNanos = world.scheduler.now();
    }
    if (event instanceof CacheEvent.StoreFailed put && put.operation().equals("PUT")) {
      failedPuts++;
    } else if (event instanceof CacheEvent.InvalidationQueued) {
      queuedInvalidations++;
    } else if (event instanceof CacheEvent.InvalidationOverflow overflow) {
      queuedInvalidations++;
      replayQueueOverflowed = true;
      droppedInvalidation |= !overflow.cleared();
    }
  }

  public void trace(Supplier<String> what) {
    world.trace.add(name, machine, what);
  }

  /** Traces a call, which must be answered by the end of the run. */
  public <T extends @Nullable Object> CompletableFuture<T> call(
      String what, CompletableFuture<T> answer) {
    trace(() -> what);
    unansweredCalls++;
    return answer.whenComplete((value, error) -> {
      unansweredCalls--;
      trace(() -> what + " is answered: " + (error == null ? value : error));
    });
  }

  void close() {
    var _ = call("close", paddock().closeAsync());
  }

  void kill() {
    machine.kill();
    if (connection != null) {
      connection.close();
    }
  }
}
