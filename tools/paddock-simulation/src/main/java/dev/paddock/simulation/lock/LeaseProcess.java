/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseLock;
import dev.paddock.redis.RedisTransport;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.InMemoryRedis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** One process of a lock simulation, from its start to its death. */
@SuppressWarnings("FutureReturnValueIgnored") // Callbacks check the results.
final class LeaseProcess {
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  final String name;
  final Machine machine;
  final Duration commandTimeout;
  private final World world;
  private final int processIndex;
  private final Environment networkEnv;
  private final LeaseServers servers;
  private final InMemoryRedis registerServer;
  private final LongConsumer onExtended;
  private final List<RedisTransport> connections = new ArrayList<>();
  private @Nullable ProcessConnection registerConnection;
  private @Nullable LeaseLock lock;
  private int scheduledActions;

  LeaseProcess(
      World world,
      int processIndex,
      Environment networkEnv,
      LeaseServers servers,
      InMemoryRedis registerServer,
      LongConsumer onExtended) {
    this.world = world;
    this.processIndex = processIndex;
    this.networkEnv = networkEnv;
    this.servers = servers;
    this.registerServer = registerServer;
    this.onExtended = onExtended;
    name = "process" + processIndex;
    machine = world.newMachine();
    // Use a long timeout on a slow link, so that one acquire can span several renewals.
    commandTimeout = Duration.ofMillis(world.plan.has(Kind.SLOW_LINK) ? 1_000 : 100);
  }

  private ProcessConnection connect(InMemoryRedis server) {
    RedisTransport connection = server.connect(world.connectionName(processIndex), networkEnv);
    connections.add(connection);
    return new ProcessConnection(machine, connection);
  }

  boolean isOpen() {
    return lock != null;
  }

  LeaseLock lock() {
    return requireNonNull(lock);
  }

  ProcessConnection registerConnection() {
    return requireNonNull(registerConnection);
  }

  /** Opens the lock, and retries until that succeeds. */
  void open() {
    StoreOptions options = new StoreOptions(CONNECT_TIMEOUT, commandTimeout);
    servers
        .openStore(this::connect, machine, options)
        .whenComplete((store, error) -> {
          if (machine.isDead()) {
            return;
          }
          if (store == null) {
            world.scheduler.after(Duration.ofMillis(200).toNanos(), this::open);
            return;
          }
          registerConnection = connect(registerServer);
          lock =
              LeaseLock.newBuilder()
                  .holder("simulation")
                  .store((environment, given) -> store)
                  .environment(machine)
                  .commandTimeout(commandTimeout)
                  .listener(this::onEvent)
                  .build();
        });
  }

  private void onEvent(LeaseEvent event) {
    world.trace.add(name, machine, event::toString);
    if (event instanceof LeaseEvent.Extended extended) {
      onExtended.accept(extended.token());
    }
  }

  /** Schedules an action of the application. It never runs if the process dies first. */
  void schedule(long delayNanos, Runnable action) {
    scheduledActions++;
    machine.schedule(
        () -> {
          scheduledActions--;
          action.run();
        },
        delayNanos);
  }

  boolean hasScheduledActions() {
    return scheduledActions > 0;
  }

  void kill() {
    machine.kill();
    connections.forEach(RedisTransport::close);
  }
}
