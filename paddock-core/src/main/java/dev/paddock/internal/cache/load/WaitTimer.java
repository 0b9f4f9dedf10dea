/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.spi.Environment;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Times all waits of one flight with one scheduled task, so that answering a herd does not take the
 * scheduler's lock once per caller. Confined to the flight's serialized tasks.
 */
final class WaitTimer {
  private final Environment env;
  private final Consumer<Runnable> serialExecutor;
  private final PriorityQueue<Wait> waits = new PriorityQueue<>(1);
  private int activeWaits;
  private Environment.@Nullable Timer timer;

  /** One caller's deadline. Cancelling leaves it queued until it is due or all waits have ended. */
  final class Wait implements Comparable<Wait> {
    private final long deadlineNanos;
    private @Nullable Runnable onTimeout;

    private Wait(Runnable onTimeout, long deadlineNanos) {
      this.onTimeout = onTimeout;
      this.deadlineNanos = deadlineNanos;
    }

    void cancel() {
      if (onTimeout != null && --activeWaits == 0) {
        waits.clear();
        reschedule();
      }
      onTimeout = null;
    }

    @Override
    public int compareTo(Wait other) {
      return Long.signum(deadlineNanos - other.deadlineNanos);
    }
  }

  WaitTimer(Environment env, Consumer<Runnable> serialExecutor) {
    this.env = env;
    this.serialExecutor = serialExecutor;
  }

  Wait start(Runnable onTimeout, long nanos) {
    Wait wait = new Wait(onTimeout, env.nanoTime() + nanos);
    activeWaits++;
    waits.add(wait);
    if (waits.peek() == wait) {
      reschedule();
    }
    return wait;
  }

  private void timeOutDueWaits() {
    while (!waits.isEmpty() && waits.element().deadlineNanos - env.nanoTime() <= 0) {
      Wait due = waits.remove();
      Runnable onTimeout = due.onTimeout;
      if (onTimeout != null) {
        due.cancel();
        onTimeout.run();
      }
    }
    reschedule();
  }

  private void reschedule() {
    if (timer != null) {
      timer.cancel();
    }
    Wait next = waits.peek();
    timer =
        next == null
            ? null
            : env.schedule(
                () -> serialExecutor.accept(this::timeOutDueWaits),
                next.deadlineNanos - env.nanoTime());
  }
}
