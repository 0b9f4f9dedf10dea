/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.CacheProcess.OPENING;
import static java.util.Objects.requireNonNull;

import dev.paddock.CacheConfiguration;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Processes that share a cache on one Redis. */
final class CacheWorld extends World {
  static final int PROCESSES = 3;

  /** The key whose values and leases are checked. */
  static final String KEY = "k";

  final Truth truth = new Truth();
  final Draws draws;
  final CacheSettings settings;
  final Values values;
  final CacheServer server;

  private final Environment wires = networkEnvironment();
  private final CacheOperations operations;

  /** The current process of each slot. */
  private final List<CacheProcess> processes = new ArrayList<>();

  /** The loaders of all processes, including closed ones, whose loads may still be running. */
  private final List<CacheLoaders> loaders = new ArrayList<>();

  /** Null until the first process has built its cache. */
  private @Nullable CacheConfiguration<String, String> config;

  private boolean calm;

  private CacheWorld(
      long seed,
      Plan plan,
      SplittableRandom random,
      boolean traced,
      Draws draws,
      CacheSettings settings) {
    super(seed, plan, PROCESSES, 1, random, traced);
    this.draws = draws;
    this.settings = settings;
    values = new Values(this, draws, settings);
    server = new CacheServer(this, settings);
    operations = new CacheOperations(this);
    server.redis.setObserver(new Rules());
  }

  static World of(Worlds kind, long seed, UnaryOperator<Plan> cut, boolean traced) {
    SplittableRandom random = new SplittableRandom(seed);
    Draws draws = new Draws(kind, random.split());
    CacheSettings settings = new CacheSettings(draws, kind == Worlds.ADOPTED);
    Plan plan = CachePlans.draw(kind, settings.tagged, PROCESSES, random.split());
    return new CacheWorld(seed, cut.apply(plan), random, traced, draws, settings);
  }

  CacheConfiguration<String, String> config() {
    return requireNonNull(config);
  }

  void onCacheBuilt(CacheConfiguration<String, String> built) {
    config = built;
  }

  /** Returns whether the final checks have begun, during which no load fails or hangs. */
  boolean isCalm() {
    return calm;
  }

  int runningLoads() {
    return loaders.stream().mapToInt(CacheLoaders::running).sum();
  }

  /** Checks each request that Redis executes. */
  private final class Rules extends Watcher {
    Rules() {
      super(0);
    }

    @Override
    public void before(RedisRequest request) {
      server.before(request);
    }

    @Override
    void check(RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      values.check(request);
      server.after(request, reply, error);
    }
  }

  @Override
  boolean isRepeatable(RedisRequest request) {
    String name = Texts.name(request);
    return !name.equals("PUT") && !name.startsWith("EVAL");
  }

  @Override
  Machine machine(int process) {
    return processes.get(process).machine;
  }

  @Override
  String inputs() {
    return super.inputs() + draws.inputs();
  }

  @Override
  void start() {
    for (int i = 0; i < PROCESSES; i++) {
      processes.add(newProcess(i));
      processes.get(i).open();
    }
    clockwork.runUntil(() -> allOpen() || isOver(), OPENING.toNanos() * 4);
  }

  private CacheProcess newProcess(int slot) {
    CacheProcess process = new CacheProcess(this, slot, wires);
    loaders.add(process.loaders);
    return process;
  }

  /** Puts a new process into a slot. The caller opens it. */
  CacheProcess replace(int slot) {
    processes.set(slot, newProcess(slot));
    return processes.get(slot);
  }

  boolean allOpen() {
    return processes.stream().allMatch(CacheProcess::isOpen);
  }

  @Override
  void forgot(int index, boolean rolledBack) {
    if (rolledBack) {
      truth.setBack();
    }
    server.forgot(rolledBack);
  }

  @Override
  void clockSteps(int index) {
    server.clockSteps();
  }

  @Override
  void suffer(Step step) {
    if (step.kind() == Kind.EVICTION) {
      server.evict(step);
    }
  }

  @Override
  void kill(int slot) {
    CacheProcess process = processes.get(slot);
    if (process.machine.isDead()) {
      return;
    }
    process.kill();
    CacheProcess next = replace(slot);
    clockwork.after(Duration.ofMillis(50).toNanos(), next::open);
  }

  @Override
  void operate(Step step) {
    operations.run(processes.get(step.who()), step);
  }

  @Override
  void settle() {
    calm = true;
    new CacheFinalChecks(this, processes, operations).run();
  }
}
