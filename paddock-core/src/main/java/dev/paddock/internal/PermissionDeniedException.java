/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import dev.paddock.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * A store's refusal for a missing permission or a disabled command, which is not retried for a
 * caller that waits for a lock. A refused login does not count, because the credentials may be
 * rotating.
 */
public final class PermissionDeniedException extends StoreException {
  private static final long serialVersionUID = 1;

  public PermissionDeniedException(StoreException refusal) {
    super(String.valueOf(refusal.getMessage()), refusal.getCause(), refusal.mayHaveHappened());
  }

  /** Returns a copy of the failure in this class if {@code denied}, or else the failure itself. */
  public static StoreException markIf(boolean denied, StoreException failure) {
    return denied ? new PermissionDeniedException(failure) : failure;
  }

  /** Returns whether the failure or one of its causes is a missing permission. */
  public static boolean isCauseOf(@Nullable Throwable failure) {
    for (Throwable each = failure; each instanceof StoreException; each = each.getCause()) {
      if (each instanceof PermissionDeniedException) {
        return true;
      }
    }
    return false;
  }
}
