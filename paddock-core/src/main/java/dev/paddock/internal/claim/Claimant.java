/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.claim;

import org.jspecify.annotations.Nullable;

/**
 * Describes a caller to the waiting policy and the load limit.
 *
 * @param method identifies the code that loads, whose load times are compared; null if unknown
 * @param holdsConnection whether the caller holds a database connection that its load would use
 * @param waitedNanos how long the call has waited before, which counts towards {@code maxWait}
 * @param sharingFailed whether it has waited for results of this key that it could not use
 */
public record Claimant(
    @Nullable Object method, boolean holdsConnection, long waitedNanos, boolean sharingFailed) {
  public static final Claimant UNKNOWN = new Claimant(null, false, 0, false);

  /** A loader that describes its caller. */
  public interface Source {
    Claimant claimant();
  }

  public Claimant afterFailedSharing() {
    return new Claimant(method, holdsConnection, waitedNanos, true);
  }
}
