/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Interrupts work whose lease is lost. Begin and end it on the thread that runs the work. */
public final class LossInterrupter {
  private static final ThreadLocal<@Nullable LossInterrupter> CURRENT = new ThreadLocal<>();

  private final Thread thread = Thread.currentThread();
  private final @Nullable LossInterrupter outer = CURRENT.get();
  private final List<Lease> leases;
  private final boolean enabled;
  private final Object lock = new Object();
  private volatile boolean interrupted;
  private boolean ended;

  private LossInterrupter(List<Lease> leases, boolean enabled) {
    this.leases = leases;
    this.enabled = enabled;
  }

  public static LossInterrupter begin(Lease lease, boolean interruptOnLoss) {
    return begin(List.of(lease), interruptOnLoss);
  }

  /** Begins work that needs all of these leases. */
  public static LossInterrupter begin(List<Lease> leases, boolean interruptOnLoss) {
    LossInterrupter interrupter = new LossInterrupter(leases, interruptOnLoss);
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
      } else if (each.enabled && sharesLostLeaseWith(each)) {
        // The enclosing work has lost the same lease. Interrupt it now, because its own loss
        // callback may not have run yet.
        each.interrupt();
      }
    }
  }

  private boolean sharesLostLeaseWith(LossInterrupter other) {
    return leases.stream().anyMatch(lease -> !lease.isValid() && other.leases.contains(lease));
  }
}
