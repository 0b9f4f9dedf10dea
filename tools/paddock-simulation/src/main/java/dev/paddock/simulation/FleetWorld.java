/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import dev.paddock.Codec;
import dev.paddock.Paddock;
import dev.paddock.redis.RedisReplyException;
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
abstract class FleetWorld extends World {
  static final int PROCESSES = 3;
  private static final List<String> EVICTED = List.of("pdk:tag:", "pdk:", "");

  final Draws draws;
  final CacheSettings settings;
  final Codec<String> codec;

  /** The running process of each slot. */
  final List<Pod> pods = new ArrayList<>();

  private final List<Pod> closed = new ArrayList<>();
  private boolean calm;

  /** The plan and options that are generated from the seed before the run starts. */
  record Setup(long seed, Plan plan, SplittableRandom random, Draws draws, CacheSettings settings) {
    static Setup draw(Worlds kind, long seed, UnaryOperator<Plan> cut) {
      SplittableRandom random = new SplittableRandom(seed);
      Draws draws = new Draws(kind, random.split());
      CacheSettings settings =
          new CacheSettings(
              draws, kind == Worlds.CLAIMS || (kind != Worlds.EVICTION && random.nextInt(6) == 0));
      return new Setup(
          seed, cut.apply(FleetPlans.draw(kind, random.split())), random, draws, settings);
    }
  }

  FleetWorld(Setup setup, boolean traced) {
    this(setup, PROCESSES, traced);
  }

  FleetWorld(Setup setup, int processes, boolean traced) {
    super(setup.seed, setup.plan, processes, 1, setup.random, traced);
    draws = setup.draws;
    settings = setup.settings;
    codec = new Values(this, draws, settings).codec(0);
    server()
        .setObserver(
            new Watcher(0) {
              @Override
              public void before(RedisRequest request) {
                executing(request);
              }

              @Override
              void check(
                  RedisRequest request,
                  @Nullable Object reply,
                  @Nullable RedisReplyException error) {
                if (error == null) {
                  executed(request, reply);
                }
              }
            });
  }

  /** Builds the caches of a process that has connected. */
  abstract void build(Pod pod, Paddock paddock);

  abstract void perform(Pod pod, Step step);

  /** Runs once the faults have ended and all calls are answered. */
  abstract void checkRecovery(long healedNanos);

  void executing(RedisRequest request) {}

  void executed(RedisRequest request, @Nullable Object reply) {}

  static Duration lag(Pod pod, boolean byTag) {
    return CacheSettings.lag(pod.cache().configuration(), byTag);
  }

  final InMemoryRedis server() {
    return servers.get(0);
  }

  /** Decides at random whether to inject a fault now, at the plan's rate for it. */
  boolean strikes(Kind fault) {
    boolean strikes = !calm && random.nextDouble() < plan.rate(fault);
    if (strikes) {
      injected.merge(fault, 1L, Long::sum);
    }
    return strikes;
  }

  void pause(Duration time) {
    within(time, () -> false);
  }

  /** Runs until every call is answered. */
  void awaitAnswers() {
    if (!within(Duration.ofMinutes(2), () -> isIdle(pods) && isIdle(closed))) {
      violate(Invariant.I13, "a process did not start, or a call was never answered");
    }
  }

  private static boolean isIdle(List<Pod> group) {
    return group.stream().allMatch(pod -> pod.isOpen() && pod.unanswered == 0);
  }

  @Override
  String inputs() {
    return super.inputs() + draws.inputs();
  }

  @Override
  void start() {
    for (int slot = 0; slot < processCount; slot++) {
      pods.add(new Pod(this, slot));
      pods.get(slot).open();
    }
    within(Duration.ofSeconds(8), () -> isIdle(pods));
    trace.add("world", () -> (settings.adopted ? "adopted; " : "") + "options " + draws.used());
  }

  @Override
  final void operate(Step step) {
    Pod pod = pods.get(step.who());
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
    closed.add(pod);
    replace(pod.slot);
  }

  @Override
  void kill(int slot) {
    pods.get(slot).kill();
    replace(slot);
  }

  private void replace(int slot) {
    pods.set(slot, new Pod(this, slot));
    clockwork.after(Duration.ofMillis(50).toNanos(), pods.get(slot)::open);
  }

  /** Evicts every tag marker, some of Paddock's own keys, or some of all keys. */
  @Override
  void suffer(Step step) {
    if (step.kind() != Kind.EVICTION || server().isReadOnly()) {
      return;
    }
    List<StoreKey> keys = new ArrayList<>(server().snapshot().keySet());
    keys.sort(Comparator.comparing(StoreKey::toString));
    int choice = (int) step.amount() % EVICTED.size();
    for (StoreKey key : keys) {
      if (key.toString().startsWith(EVICTED.get(choice)) && (choice == 0 || random.nextBoolean())) {
        server().command("DEL", key.bytes());
        trace.add("server0", () -> "evicts " + key);
      }
    }
    forgot(0, false);
  }

  @Override
  final void settle() {
    calm = true;
    long healedNanos = clockwork.now();
    awaitAnswers();
    if (isOver()) {
      return;
    }
    pods.forEach(pod -> pod.caches.forEach(cache -> cache.setEnabled(true)));
    checkRecovery(healedNanos);
    pause(Duration.ofHours(1));
    for (Pod pod : pods) {
      if (pod.machine.pendingTimers() > 0) {
        violate(Invariant.I12, pod.name + " has " + pod.machine.pendingTimers() + " timers left");
      }
    }
  }

  @Override
  boolean isRepeatable(RedisRequest request) {
    String name = Texts.name(request);
    return !name.equals("PUT") && !name.startsWith("EVAL");
  }

  @Override
  Machine machine(int process) {
    return pods.get(process).machine;
  }

  @Override
  void clockSteps(int server) {}
}
