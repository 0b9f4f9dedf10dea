/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The callbacks for the loss of one lease, and whether that loss still needs a warning. The lease's
 * lock guards all methods that change this object.
 *
 * <p>The release logs a loss that no callback of the application has heard of. It is not logged
 * earlier, because a lease that is never released may be meant to expire.
 *
 * <p>If the store confirms that it keeps a lost lock, that is logged once, because the work may
 * hang and no callback hears that it blocks others. One more warning follows if that may no longer
 * be true before the work has ended.
 */
final class LossNotices {
  private enum Keeping {
    UNCONFIRMED,
    LOGGED,
    OVER
  }

  private final List<Runnable> callbacks = new ArrayList<>();
  private final Lease lease;

  /** The options' callback, if it is one that logs the loss. */
  private final @Nullable LossWarning ownWarning;

  private boolean applicationListens;
  private boolean applicationHasHeard;
  private Keeping keeping = Keeping.UNCONFIRMED;
  private volatile boolean logged;

  LossNotices(Lease lease, @Nullable Consumer<Lease> onLost) {
    this.lease = lease;
    this.ownWarning = onLost instanceof LossWarning warning ? warning : null;
    if (onLost != null) {
      callbacks.add(() -> onLost.accept(lease));
      applicationListens = true;
    }
  }

  void add(Runnable callback, boolean ofApplication) {
    callbacks.add(callback);
    applicationListens |= ofApplication;
  }

  /** Returns the callbacks that have not run yet. The caller must run them. */
  List<Runnable> takeCallbacks() {
    applicationHasHeard = applicationListens;
    logged |= ownWarning != null;
    List<Runnable> taken = List.copyOf(callbacks);
    callbacks.clear();
    return taken;
  }

  void dropCallbacks() {
    callbacks.clear();
  }

  /** Returns true once, unless a callback has heard of the loss. The caller must then warn. */
  boolean claimWarning() {
    boolean needed = !applicationHasHeard && !logged;
    logged |= needed;
    return needed;
  }

  /** Returns true for the store's first confirmation of a lost lock. The caller must then warn. */
  boolean claimWarningOfKeptLock() {
    if (keeping != Keeping.UNCONFIRMED) {
      return false;
    }
    keeping = Keeping.LOGGED;
    logged = true;
    return true;
  }

  /** Like {@link #claimWarning}, but also returns true if the log says that the lock is kept. */
  boolean claimWarningOfFreeLock() {
    boolean saidToBeKept = keeping == Keeping.LOGGED;
    keeping = Keeping.OVER;
    return saidToBeKept || claimWarning();
  }

  void warn(@Nullable Instant keptUntil) {
    LossWarning warning = ownWarning != null ? ownWarning : LossWarning.DEFAULT;
    LeaseEngine.runAndLogFailure(() -> warning.log(lease, keptUntil));
  }

  boolean isLogged() {
    return logged;
  }
}
