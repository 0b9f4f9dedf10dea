/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static dev.paddock.simulation.cache.CacheProcess.CONNECT_TIMEOUT;
import static java.util.Objects.requireNonNull;

import dev.paddock.CacheConfiguration;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Processes that share a cache on one Redis. */
public final class CacheWorld extends World {
  static final int PROCESSES = 3;

  /** The key whose values and leases are checked. */
  static final String KEY = "k";

  final VersionOracle oracle = new VersionOracle();
  final RandomChoices choices;
  final DrawnOptions settings;
  final Values values;
  final CacheServer server;

  private final Environment networkEnv = networkEnvironment();
  private final CacheOperations operations;

  /** The current processes. A replacement takes the index (slot) of the process that stopped. */
  private final List<CacheProcess> processes = new ArrayList<>();

  /** The loaders of all processes, including closed ones, whose loads may still be running. */
  private final List<CacheLoaders> loaders = new ArrayList<>();

  /** The configuration that all processes share, or null until the first has built its cache. */
  private @Nullable CacheConfiguration<String, String> config;

  private boolean faultFree;

  private CacheWorld(
      long seed,
      Plan plan,
      SplittableRandom random,
      boolean traced,
      RandomChoices choices,
      DrawnOptions settings) {
    super(seed, plan, PROCESSES, 1, random, traced);
    this.choices = choices;
    this.settings = settings;
    values = new Values(this, choices, settings);
    server = new CacheServer(this, settings);
    operations = new CacheOperations(this);
    server.redis.setObserver(new RequestChecker());
  }

  public static World of(
      WorldType kind, long seed, UnaryOperator<Plan> planFilter, boolean traced) {
    SplittableRandom random = new SplittableRandom(seed);
    RandomChoices choices = new RandomChoices(kind, seed, random.split());
    DrawnOptions settings = new DrawnOptions(choices, kind == WorldType.ADOPTED);
    Plan plan = CachePlans.generate(kind, settings.tagged, PROCESSES, random.split());
    return new CacheWorld(seed, planFilter.apply(plan), random, traced, choices, settings);
  }

  CacheConfiguration<String, String> config() {
    return requireNonNull(config);
  }

  void onCacheBuilt(CacheConfiguration<String, String> built) {
    config = built;
  }

  /** Returns whether the final checks have begun, during which no load fails or is slow. */
  boolean isFaultFree() {
    return faultFree;
  }

  int runningLoads() {
    return loaders.stream().mapToInt(CacheLoaders::running).sum();
  }

  private final class RequestChecker extends Watcher {
    RequestChecker() {
      super(0);
    }

    @Override
    public void before(RedisRequest request) {
      server.before(request);
    }

    @Override
    protected void check(
        RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      values.checkStoreRequest(request);
      server.after(request, reply, error);
    }
  }

  @Override
  protected boolean isRepeatable(RedisRequest request) {
    String name = RedisText.name(request);
    return !name.equals("PUT") && !name.startsWith("EVAL");
  }

  @Override
  protected Machine machine(int process) {
    return processes.get(process).machine;
  }

  @Override
  public String describeInputs() {
    return super.describeInputs() + choices.describeInputs();
  }

  @Override
  protected void start() {
    for (int i = 0; i < PROCESSES; i++) {
      processes.add(newProcess(i));
      processes.get(i).open();
    }
    scheduler.runUntil(() -> allOpen() || hasViolation(), CONNECT_TIMEOUT.toNanos() * 4);
  }

  private CacheProcess newProcess(int slot) {
    CacheProcess process = new CacheProcess(this, slot, networkEnv);
    loaders.add(process.loaders);
    return process;
  }

  /** Replaces the process at this index with a new one, which the caller must open. */
  CacheProcess replace(int slot) {
    processes.set(slot, newProcess(slot));
    return processes.get(slot);
  }

  boolean allOpen() {
    return processes.stream().allMatch(CacheProcess::isOpen);
  }

  @Override
  protected void onDataLost(int index, boolean rolledBack) {
    if (rolledBack) {
      oracle.onRollback();
    }
    server.onDataLost(rolledBack);
  }

  @Override
  protected void beforeClockJump(int index) {
    server.beforeClockJump();
  }

  @Override
  protected void injectFault(Step step) {
    if (step.kind() == Kind.EVICTION) {
      server.evict(step);
    }
  }

  @Override
  protected void kill(int slot) {
    CacheProcess process = processes.get(slot);
    if (process.machine.isDead()) {
      return;
    }
    process.kill();
    CacheProcess next = replace(slot);
    scheduler.after(Duration.ofMillis(50).toNanos(), next::open);
  }

  @Override
  protected void runOperation(Step step) {
    operations.run(processes.get(step.target()), step);
  }

  @Override
  protected void runFinalChecks() {
    faultFree = true;
    new CacheFinalChecks(this, processes, operations).run();
  }
}
