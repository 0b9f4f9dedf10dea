/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.run;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.traffic.AtypicalRate;
import dev.paddock.simulation.traffic.TrafficReport;
import dev.paddock.simulation.traffic.TrafficWorld;
import dev.paddock.simulation.world.Violation;
import dev.paddock.simulation.world.World;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Runs many seeds in parallel, each on a single thread, and shrinks the plans that fail. */
public final class Simulator {
  /**
   * Paddock's logger, which is turned off because injected faults cause constant warnings. This
   * field prevents garbage collection of the logger, which would reset its level.
   */
  private static final Logger ENGINE_LOG = Logger.getLogger("dev.paddock");

  static {
    ENGINE_LOG.setLevel(Level.OFF);
  }

  private final List<WorldType> worldTypes;
  private final Object lock = new Object();
  private final List<FailedRun> failedRuns = new ArrayList<>();
  private final Map<Kind, Long> faultCounts = new EnumMap<>(Kind.class);
  private final TrafficReport traffic = new TrafficReport();
  private final AtypicalRate atypicalRate = new AtypicalRate();
  private final AtomicLong runCount = new AtomicLong();

  public Simulator(List<WorldType> worldTypes) {
    this.worldTypes = List.copyOf(worldTypes);
  }

  public static World run(WorldType kind, long seed, @Nullable Set<Integer> keep, boolean traced) {
    World world =
        Worlds.create(kind, seed, plan -> keep == null ? plan : plan.withOnlySteps(keep), traced);
    world.runCatching();
    return world;
  }

  /** Returns the world for a seed. Consecutive seeds cycle through the selected worlds. */
  public WorldType worldTypeOf(long seed) {
    return worldTypes.get((int) Math.floorMod(seed, (long) worldTypes.size()));
  }

  /** Runs up to {@code count} consecutive seeds, stopping at a violation or when time is up. */
  public void run(long first, long count, int threads, BooleanSupplier timeIsOver) {
    AtomicLong next = new AtomicLong();
    List<Thread> all = new ArrayList<>();
    AtomicLong failed = new AtomicLong();
    for (int i = 0; i < threads; i++) {
      Thread thread =
          new Thread(
              () -> {
                try {
                  runSeeds(first, count, next, timeIsOver);
                } catch (RuntimeException | Error e) {
                  failed.incrementAndGet();
                  throw e;
                }
              },
              "simulation-" + i);
      all.add(thread);
      thread.start();
    }
    for (Thread thread : all) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
    if (failed.get() > 0) {
      throw new IllegalStateException("the simulation itself failed, see above");
    }
  }

  private void runSeeds(long first, long count, AtomicLong next, BooleanSupplier timeIsOver) {
    while (true) {
      long index = next.getAndIncrement();
      if (index >= count || timeIsOver.getAsBoolean() || hasFailure()) {
        break;
      }
      WorldType kind = worldTypeOf(first + index);
      runAndRecord(kind, Worlds.create(kind, first + index, plan -> plan, false));
    }
  }

  /** Runs one world, and adds its outcome to the totals. */
  public void runAndRecord(WorldType kind, World world) {
    Violation violation = world.runCatching();
    TrafficWorld control =
        violation == null && world instanceof TrafficWorld run ? run.runControl() : null;
    runCount.incrementAndGet();
    synchronized (lock) {
      world.faultCounts.forEach((fault, times) -> faultCounts.merge(fault, times, Long::sum));
      if (violation != null) {
        failedRuns.add(new FailedRun(kind, world.seed, null, violation, true));
      } else if (control != null && world instanceof TrafficWorld run) {
        traffic.add(run, control);
        Violation atypical = atypicalRate.add(run);
        Violation tooMany = atypical != null ? atypical : traffic.staleness().check(run);
        if (tooMany != null) {
          failedRuns.add(new FailedRun(kind, world.seed, null, tooMany, false));
        }
      }
    }
  }

  public TrafficReport traffic() {
    return traffic;
  }

  private boolean hasFailure() {
    synchronized (lock) {
      return !failedRuns.isEmpty();
    }
  }

  public List<FailedRun> failures() {
    return failedRuns;
  }

  public long runCount() {
    return runCount.get();
  }

  public Map<Kind, Long> faultCounts() {
    return faultCounts;
  }

  /**
   * Shrinks a failing plan. Removes halves, quarters and so on, as long as the same invariant is
   * still violated (a simplified form of Zeller's delta debugging, 2002).
   */
  public static FailedRun shrink(FailedRun from, int maxRuns) {
    if (!from.failsAlone()) {
      return from;
    }
    World whole = Worlds.create(from.world(), from.seed(), plan -> plan, false);
    List<Integer> keep = new ArrayList<>(whole.plan.steps().stream().map(Step::number).toList());
    Violation violation = from.violation();
    int tries = 0;
    int size = Math.max(1, keep.size() / 2);
    while (tries < maxRuns) {
      boolean smaller = false;
      for (int at = 0; at < keep.size() && tries < maxRuns; ) {
        Set<Integer> attempt = new HashSet<>(keep);
        keep.subList(at, Math.min(keep.size(), at + size)).forEach(attempt::remove);
        tries++;
        Violation again = run(from.world(), from.seed(), attempt, false).violation();
        if (again != null && again.invariant() == violation.invariant()) {
          keep.retainAll(attempt);
          violation = again;
          smaller = true;
        } else {
          at += size;
        }
      }
      if (size == 1 && !smaller) {
        break;
      }
      size = Math.max(1, size / 2);
    }
    return new FailedRun(from.world(), from.seed(), Set.copyOf(keep), violation, true);
  }
}
