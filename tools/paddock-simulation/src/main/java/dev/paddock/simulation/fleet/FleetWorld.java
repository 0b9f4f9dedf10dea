/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import dev.paddock.Codec;
import dev.paddock.Paddock;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.simulation.cache.DrawnOptions;
import dev.paddock.simulation.cache.Values;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The base class for worlds in which several processes share many keys on one Redis. */
public abstract class FleetWorld extends World {
  static final int PROCESSES = 3;
  private static final List<String> EVICTED_PREFIXES = List.of("pdk:tag:", "pdk:", "");

  public final RandomChoices choices;
  public final DrawnOptions settings;
  final Codec<String> codec;

  /** The current processes. A replacement takes the index (slot) of the process that stopped. */
  public final List<Pod> pods = new ArrayList<>();

  private final List<Pod> closedPods = new ArrayList<>();
  private boolean faultFree;

  /** The plan and options that are generated from the seed before the run starts. */
  public record Setup(
      long seed, Plan plan, SplittableRandom random, RandomChoices choices, DrawnOptions settings) {
    public static Setup generate(WorldType kind, long seed, UnaryOperator<Plan> planFilter) {
      SplittableRandom random = new SplittableRandom(seed);
      RandomChoices choices = new RandomChoices(kind, seed, random.split());
      DrawnOptions settings =
          new DrawnOptions(
              choices,
              kind == WorldType.CLAIMS || (kind != WorldType.EVICTION && random.nextInt(6) == 0));
      return new Setup(
          seed,
          planFilter.apply(FleetPlans.generate(kind, random.split())),
          random,
          choices,
          settings);
    }
  }

  protected FleetWorld(Setup setup, boolean traced) {
    this(setup, PROCESSES, traced);
  }

  @SuppressWarnings("this-escape") // The codec and the observer use the world only once it runs.
  protected FleetWorld(Setup setup, int processes, boolean traced) {
    super(setup.seed, setup.plan, processes, 1, setup.random, traced);
    choices = setup.choices;
    settings = setup.settings;
    codec = new Values(this, choices, settings).codec(0);
    server()
        .setObserver(
            new Watcher(0) {
              @Override
              public void before(RedisRequest request) {
                beforeCommand(request);
              }

              @Override
              protected void check(
                  RedisRequest request,
                  @Nullable Object reply,
                  @Nullable RedisReplyException error) {
                if (error == null) {
                  afterCommand(request, reply);
                }
              }
            });
  }

  protected abstract void build(Pod pod, Paddock paddock);

  protected abstract void perform(Pod pod, Step step);

  /** Runs once the faults have ended and all calls are answered. */
  protected abstract void checkRecovery(long healedNanos);

  protected void beforeCommand(RedisRequest request) {}

  protected void afterCommand(RedisRequest request, @Nullable Object reply) {}

  static Duration invalidationLag(Pod pod, boolean byTag) {
    return DrawnOptions.invalidationLag(pod.cache().configuration(), byTag);
  }

  public final InMemoryRedis server() {
    return servers.get(0);
  }

  public boolean shouldInject(Kind fault) {
    boolean inject = !faultFree && random.nextDouble() < plan.rate(fault);
    if (inject) {
      faultCounts.merge(fault, 1L, Long::sum);
    }
    return inject;
  }

  public void pause(Duration time) {
    runUntil(time, () -> false);
  }

  public void awaitAnswers() {
    if (!runUntil(Duration.ofMinutes(2), () -> isIdle(pods) && isIdle(closedPods))) {
      reportViolation(Invariant.I13, "a process did not start, or a call was never answered");
    }
  }

  private static boolean isIdle(List<Pod> group) {
    return group.stream().allMatch(pod -> pod.isOpen() && pod.unansweredCalls == 0);
  }

  @Override
  public String describeInputs() {
    return super.describeInputs() + choices.describeInputs();
  }

  @Override
  protected void start() {
    for (int slot = 0; slot < processCount; slot++) {
      pods.add(new Pod(this, slot));
      pods.get(slot).open();
    }
    runUntil(Duration.ofSeconds(8), () -> isIdle(pods));
    trace.add(
        "world", () -> (settings.adopted ? "adopted; " : "") + "options " + choices.usedMethods());
  }

  @Override
  protected final void runOperation(Step step) {
    Pod pod = pods.get(step.target());
    if (!pod.isOpen() || pod.machine.isFrozen()) {
      return;
    }
    if (step.kind() == Kind.CLOSE) {
      close(pod);
    } else {
      perform(pod, step);
    }
  }

  void close(Pod pod) {
    pod.close();
    closedPods.add(pod);
    replace(pod.slot);
  }

  @Override
  protected void kill(int slot) {
    pods.get(slot).kill();
    replace(slot);
  }

  private void replace(int slot) {
    pods.set(slot, new Pod(this, slot));
    scheduler.after(Duration.ofMillis(50).toNanos(), pods.get(slot)::open);
  }

  /** Evicts all tag keys, a random half of Paddock's own keys, or a random half of all keys. */
  @Override
  protected void injectFault(Step step) {
    if (step.kind() != Kind.EVICTION || server().isReadOnly()) {
      return;
    }
    List<StoreKey> keys = new ArrayList<>(server().snapshot().keySet());
    keys.sort(Comparator.comparing(StoreKey::toString));
    int choice = (int) step.amount() % EVICTED_PREFIXES.size();
    for (StoreKey key : keys) {
      if (key.toString().startsWith(EVICTED_PREFIXES.get(choice))
          && (choice == 0 || random.nextBoolean())) {
        server().command("DEL", key.bytes());
        trace.add("server0", () -> "evicts " + key);
      }
    }
    onDataLost(0, false);
  }

  @Override
  protected final void runFinalChecks() {
    faultFree = true;
    long healedNanos = scheduler.now();
    awaitAnswers();
    if (hasViolation()) {
      return;
    }
    pods.forEach(pod -> pod.caches.forEach(cache -> cache.setEnabled(true)));
    checkRecovery(healedNanos);
    pause(Duration.ofHours(1));
    for (Pod pod : pods) {
      if (pod.machine.pendingTimers() > 0) {
        reportViolation(
            Invariant.I12, pod.name + " has " + pod.machine.pendingTimers() + " timers left");
      }
    }
  }

  @Override
  protected boolean isRepeatable(RedisRequest request) {
    String name = RedisText.name(request);
    return !name.equals("PUT") && !name.startsWith("EVAL");
  }

  @Override
  protected Machine machine(int process) {
    return pods.get(process).machine;
  }

  @Override
  protected void beforeClockJump(int server) {}
}
