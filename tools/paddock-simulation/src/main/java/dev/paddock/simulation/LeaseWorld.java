/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.LeaseProcess.OPENING;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Simulates processes that compete for a lock on one Redis or a Redlock group. Current and former
 * holders write to a fenced register on a separate server.
 */
final class LeaseWorld extends World {
  private static final int PROCESSES = 3;

  private final List<LeaseProcess> processes = new ArrayList<>();
  private final Environment wires = networkEnvironment();
  private final LeaseServers lockServers;
  private final InMemoryRedis registerServer;
  private final FencedRegister register;
  private final LeaseHistory history;
  private final LeaseOperations operations;

  private LeaseWorld(
      long seed, Plan plan, SplittableRandom random, boolean traced, boolean redlock, int nodes) {
    super(seed, plan, PROCESSES, nodes + 1, random, traced);
    lockServers = new LeaseServers(this, redlock, nodes);
    registerServer = servers.get(nodes);
    register = new FencedRegister(this, registerServer);
    history = new LeaseHistory(this, lockServers);
    operations = new LeaseOperations(this, history, register);
    for (int i = 0; i < nodes; i++) {
      servers.get(i).setObserver(new LockWatcher(i));
    }
    registerServer.setObserver(new RegisterWatcher(nodes));
  }

  static World single(long seed, UnaryOperator<Plan> cut, boolean traced) {
    return of(seed, cut, traced, false, 1);
  }

  static World redlock(long seed, UnaryOperator<Plan> cut, boolean traced) {
    return of(seed, cut, traced, true, LeaseServers.REDLOCK_NODES);
  }

  private static World of(
      long seed, UnaryOperator<Plan> cut, boolean traced, boolean redlock, int nodes) {
    SplittableRandom random = new SplittableRandom(seed);
    Plan plan = LeasePlans.draw(seed, random, PROCESSES, nodes, redlock);
    return new LeaseWorld(seed, cut.apply(plan), random, traced, redlock, nodes);
  }

  /** Checks each request that one of the lock's servers executes. */
  private final class LockWatcher extends Watcher {
    LockWatcher(int server) {
      super(server);
    }

    @Override
    public void before(RedisRequest request) {
      LeaseRules rules = lockServers.rulesFor(server(), request);
      if (rules != null) {
        rules.before();
      }
    }

    @Override
    void check(RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      LeaseRules rules = lockServers.rulesFor(server(), request);
      if (rules != null) {
        rules.after(request, reply, error);
        probe(rules);
      }
      history.checkValidity();
    }

    /** Schedules another validity check for just after the lease expires on this server. */
    private void probe(LeaseRules rules) {
      long left = rules.endsMillis() - servers.get(server()).clockMillis();
      if (left > 0) {
        clockwork.after((left + 2) * 1_000_000, history::checkValidity);
      }
    }
  }

  /** Checks each request that the register's server executes. */
  private final class RegisterWatcher extends Watcher {
    RegisterWatcher(int server) {
      super(server);
    }

    @Override
    public void before(RedisRequest request) {}

    @Override
    void check(RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      register.checkFence(request);
    }
  }

  /**
   * Never duplicates a fenced write. Its holder may write again before the first write is answered,
   * and a duplicate of the first would then undo the second.
   */
  @Override
  boolean mayArriveTwice(RedisRequest request) {
    return isRepeatable(request);
  }

  @Override
  boolean isRepeatable(RedisRequest request) {
    String name = Texts.name(request);
    return !name.equals("FENCED_WRITE") && !name.startsWith("EVAL");
  }

  @Override
  Machine machine(int process) {
    return processes.get(process).machine;
  }

  @Override
  void start() {
    lockServers.start();
    for (int i = 0; i < PROCESSES; i++) {
      processes.add(newProcess(i));
      processes.get(i).open();
    }
    clockwork.runUntil(
        () -> processes.stream().allMatch(LeaseProcess::isOpen) || isOver(),
        clockwork.now() + OPENING.multipliedBy(4).toNanos());
  }

  private LeaseProcess newProcess(int slot) {
    return new LeaseProcess(this, slot, wires, lockServers, registerServer, history::onExtended);
  }

  @Override
  void forgot(int server, boolean rolledBack) {
    lockServers.forgot(server);
    history.onDataLost();
  }

  @Override
  boolean maySuffer(Step step) {
    return switch (step.kind()) {
      // Fail one server at a time, because Redlock needs a new bootstrap if a majority fails.
      case RESTART, RESTART_LOST, ROLLED_BACK, FLUSHALL ->
          !lockServers.redlock || lockServers.allVote();
      // Redlock rejects servers that evict keys.
      case EVICTION -> !lockServers.redlock;
      default -> true;
    };
  }

  @Override
  void clockSteps(int server) {
    lockServers.clockSteps(server);
    history.breakPromises();
  }

  @Override
  void suffer(Step step) {
    if (step.kind() == Kind.EVICTION && lockServers.evict()) {
      forgot(0, false);
    }
  }

  @Override
  void kill(int slot) {
    LeaseProcess process = processes.get(slot);
    if (process.machine.isDead()) {
      return;
    }
    process.kill();
    processes.set(slot, newProcess(slot));
    clockwork.after(Duration.ofMillis(50).toNanos(), processes.get(slot)::open);
  }

  @Override
  void operate(Step step) {
    operations.run(processes.get(step.who()), step);
  }

  @Override
  void settle() {
    new LeaseFinalChecks(this, processes, lockServers, operations, history, register).run();
  }

  /** Returns the number of leases granted, so that tests can detect runs that checked nothing. */
  int grants() {
    return history.grants();
  }
}
