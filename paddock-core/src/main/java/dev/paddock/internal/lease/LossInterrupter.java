/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lease;

import dev.paddock.Lease;
import org.jspecify.annotations.Nullable;

/** Interrupts work whose lease is lost. Begin and end it on the thread that runs the work. */
public final class LossInterrupter {
  private static final ThreadLocal<@Nullable LossInterrupter> CURRENT = new ThreadLocal<>();

  private final Thread thread = Thread.currentThread();
  private final @Nullable LossInterrupter outer = CURRENT.get();
  private final Lease lease;
  private final boolean enabled;
  private final Object lock = new Object();
  private volatile boolean interrupted;
  private boolean ended;

  private LossInterrupter(Lease lease, boolean enabled) {
    this.lease = lease;
    this.enabled = enabled;
  }

  public static LossInterrupter begin(Lease lease, boolean interruptOnLoss) {
    LossInterrupter interrupter = new LossInterrupter(lease, interruptOnLoss);
    CURRENT.set(interrupter);
    return interrupter;
  }

  public void interrupt() {
    synchronized (lock) {
      if (!ended && !interrupted) {
        interrupted = true;
        thread.interrupt();
      }
    }
  }

  /**
   * Call this when the work ends. It clears the interrupt that this object caused. If enclosing
   * work has lost its lease and must stop too, the thread stays interrupted.
   */
  public void end() {
    CURRENT.set(outer);
    synchronized (lock) {
      ended = true;
    }
    if (!interrupted || !Thread.interrupted()) {
      return;
    }
    for (LossInterrupter each = outer; each != null; each = each.outer) {
      if (each.interrupted) {
        thread.interrupt();
      } else if (each.enabled && each.lease.equals(lease)) {
        // The enclosing work has lost the same lease. Interrupt it now, because its own loss
        // callback may not have run yet.
        each.interrupt();
      }
    }
  }
}
