/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lease;

import dev.paddock.Lease;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The callbacks for the loss of one lease, and whether that loss still needs a warning. The lease's
 * lock guards all methods that change this object.
 *
 * <p>The release logs a loss that no callback of the application has heard of. It is not logged
 * earlier, because a lease that is never released may be meant to expire. A lock that is kept after
 * its loss is logged immediately, because its work may hang and no callback hears that it blocks
 * others.
 */
final class LossNotices {
  private final List<Runnable> callbacks = new ArrayList<>();
  private final Lease lease;

  /** The options' callback, if it is one that logs the loss. */
  private final @Nullable LossWarning ownWarning;

  private boolean applicationListens;
  private boolean applicationHasHeard;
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
    return !applicationHasHeard && claimWarningOfKeptLock();
  }

  /** Returns true unless the loss has been logged. The caller must then warn. */
  boolean claimWarningOfKeptLock() {
    boolean needed = !logged;
    logged = true;
    return needed;
  }

  void warn() {
    LossWarning warning = ownWarning != null ? ownWarning : LossWarning.DEFAULT;
    LeaseEngine.runAndLogFailure(() -> warning.accept(lease));
  }

  boolean isLogged() {
    return logged;
  }
}
