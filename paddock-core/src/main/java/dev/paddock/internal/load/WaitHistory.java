/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.spi.StoredEntry;

/**
 * The loads that a {@link Call} has waited for, from which the waiting rule decides whether it
 * waits again. Confined to the serialized tasks of the flight that the call is in.
 */
final class WaitHistory {
  private int loads;
  private long lastEpoch = StoredEntry.NO_EPOCH;
  private long lastSeq;
  private int hedgesWithoutLease;
  private boolean retried;

  /** How many loads it has waited for in vain, plus the one that it is waiting for. */
  int loads() {
    return loads;
  }

  /** Counts a holder's load once. A hedged load counts as part of the one that it hedges. */
  void addLoad(long epoch, long seq, boolean hedge) {
    if (epoch != lastEpoch || (seq != lastSeq && !hedge)) {
      loads++;
    }
    lastEpoch = epoch;
    lastSeq = seq;
  }

  /** Counts a load of the call's own flight. */
  void addLoad() {
    loads++;
  }

  /** How many loads without a lease have become overdue. With one, the store keeps the count. */
  int hedgesWithoutLease() {
    return hedgesWithoutLease;
  }

  void setHedgesWithoutLease(int hedges) {
    hedgesWithoutLease = hedges;
  }

  /** Whether it has already waited for a load that stored nothing. */
  boolean hasRetried() {
    return retried;
  }

  void markRetried() {
    retried = true;
  }
}
