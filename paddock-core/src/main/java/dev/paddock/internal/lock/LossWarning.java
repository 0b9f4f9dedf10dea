/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An {@code onLost} callback that logs the loss and its cause. Unlike an application's callback, it
 * also runs if the loss is only discovered when the lease is released.
 */
public final class LossWarning implements Consumer<Lease> {
  /** Logs the loss of a lease whose options have no warning of their own. */
  static final LossWarning DEFAULT =
      new LossWarning(
          message -> System.getLogger("dev.paddock").log(System.Logger.Level.WARNING, message));

  private final Consumer<String> log;

  public LossWarning(Consumer<String> log) {
    this.log = log;
  }

  @Override
  public void accept(Lease lease) {
    log(lease, null);
  }

  /** Logs the loss. The time is null unless the store has confirmed that it keeps the lock. */
  void log(Lease lease, @Nullable Instant keptUntil) {
    String consequence =
        keptUntil == null
            ? "another process may now run it too"
            : "the store has confirmed that the lock is kept and blocks others. Paddock renews it"
                + " until the work ends, or until "
                + keptUntil
                + " at the latest";
    log.accept(
        "Lease \""
            + lease.name()
            + "\" (token "
            + lease.fencingToken()
            + ") was lost before its work ended; "
            + consequence
            + (lease instanceof HeldLease held ? ". " + describeCause(held) : ""));
  }

  private static String describeCause(HeldLease lease) {
    String reason =
        switch (lease.lossReason()) {
          case RAN_OUT -> "Its time ran out";
          case HELD_TOO_LONG -> "It reached its maximum hold time";
          case TAKEN -> "The store no longer had it";
          case CLOSED -> "The LeaseLock was closed";
        };
    String failure = lease.lastRenewalFailure();
    return failure == null ? reason : reason + ". The last renewal failed: " + failure;
  }
}
