/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import dev.paddock.spi.Environment;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The environment of one simulated process: clocks that may be skewed, timers and an executor. The
 * process can be frozen or killed between any two tasks.
 */
final class Machine implements Environment {
  /** 2026-01-01T00:00:00Z, an arbitrary start. */
  static final long WALL_START_MILLIS = 1_767_225_600_000L;

  private final Clockwork clockwork;
  private final SplittableRandom random;
  private final long nanoOrigin;
  private final double rate;
  private final ArrayDeque<Runnable> held = new ArrayDeque<>();
  private final Executor executor = task -> enter(task, "");
  private Consumer<String> onFreeze = why -> {};
  private long wallOffsetMillis;
  private int pendingTimers;
  private int stepsToFreeze = -1;
  private long freezeNanos;
  private long frozenSinceNanos = -1;
  private long frozenNanos;
  private boolean dead;

  /** Creates a machine whose clocks run at {@code rate} times the true speed. */
  Machine(Clockwork clockwork, SplittableRandom random, double rate, long wallOffsetMillis) {
    this.clockwork = clockwork;
    this.random = random;
    // A random origin exposes code that compares nanoTime values instead of their differences.
    this.nanoOrigin = random.nextLong();
    this.rate = rate;
    this.wallOffsetMillis = wallOffsetMillis;
  }

  @Override
  public long nanoTime() {
    return nanoOrigin + (long) (clockwork.now() * rate);
  }

  @Override
  public long wallMillis() {
    return WALL_START_MILLIS + wallOffsetMillis + (long) (clockwork.now() * rate) / 1_000_000;
  }

  void stepWall(long millis) {
    wallOffsetMillis += millis;
  }

  long wallOffsetMillis() {
    return wallOffsetMillis;
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    boolean[] over = {false};
    pendingTimers++;
    Clockwork.Event event =
        clockwork.after(
            (long) Math.ceil(Math.max(0, delayNanos) / rate),
            () ->
                enter(
                    () -> {
                      // The timer may have been cancelled while this task was held back.
                      if (!over[0]) {
                        over[0] = true;
                        pendingTimers--;
                        task.run();
                      }
                    },
                    "timer"));
    return () -> {
      if (!over[0]) {
        over[0] = true;
        pendingTimers--;
        event.callOff();
      }
    };
  }

  @Override
  public Executor executor() {
    return executor;
  }

  /** Queues the handling of a reply or message as a task of this process. */
  void receive(Runnable step) {
    enter(step, "network");
  }

  private void enter(Runnable step, String from) {
    if (from.equals("timer")) {
      step(step);
    } else {
      clockwork.after(0, () -> step(step));
    }
  }

  private void step(Runnable step) {
    if (dead) {
      return;
    }
    if (isFrozen()) {
      held.add(step);
      return;
    }
    if (stepsToFreeze >= 0 && --stepsToFreeze < 0) {
      freeze(freezeNanos);
      held.add(step);
      return;
    }
    step.run();
  }

  /** Freezes the process for the given time, after it has run {@code steps} more tasks. */
  void freezeAt(int steps, long nanos, Consumer<String> told) {
    stepsToFreeze = steps;
    freezeNanos = nanos;
    onFreeze = told;
  }

  void freeze(long nanos) {
    if (isFrozen() || dead) {
      return;
    }
    frozenSinceNanos = clockwork.now();
    onFreeze.accept("frozen for " + nanos / 1_000_000 + " ms");
    clockwork.after(nanos, this::thaw);
  }

  /** Resumes the process, and cancels a freeze that has not started yet. */
  void thaw() {
    stepsToFreeze = -1;
    if (!isFrozen()) {
      return;
    }
    frozenNanos += clockwork.now() - frozenSinceNanos;
    frozenSinceNanos = -1;
    onFreeze.accept("resumes");
    while (!held.isEmpty()) {
      Runnable step = held.remove();
      clockwork.after(0, () -> step(step));
    }
  }

  boolean isFrozen() {
    return frozenSinceNanos >= 0;
  }

  /** Returns the total time for which the process has been frozen. */
  long frozenNanos() {
    return frozenNanos + (isFrozen() ? clockwork.now() - frozenSinceNanos : 0);
  }

  /** Kills the process. None of its tasks or timers will run again. */
  void kill() {
    dead = true;
    held.clear();
  }

  boolean isDead() {
    return dead;
  }

  int pendingTimers() {
    return pendingTimers;
  }

  @Override
  public long randomLong() {
    return random.nextLong();
  }

  @Override
  public void close() {}
}
