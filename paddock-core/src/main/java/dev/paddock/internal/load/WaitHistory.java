/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.spi.StoredEntry;

/**
 * The loads that a {@link Call} has waited for, from which the {@link WaitPolicy} decides whether
 * it waits again. Confined to the serialized tasks of the flight that the call is in.
 */
final class WaitHistory {
  private int awaitedLoads;
  private long lastEpoch = StoredEntry.NO_EPOCH;
  private long lastSeq;
  private int localHedgeCount;
  private boolean retried;

  /** Returns how many loads the call has waited for, including the current one. */
  int awaitedLoads() {
    return awaitedLoads;
  }

  /** Counts a lease holder's load, unless it is already counted or is a hedge of a counted load. */
  void countLoad(long epoch, long seq, boolean hedge) {
    if (epoch != lastEpoch || (seq != lastSeq && !hedge)) {
      awaitedLoads++;
    }
    lastEpoch = epoch;
    lastSeq = seq;
  }

  /** Counts a load that ran in this process, without checking whether it is already counted. */
  void countLoad() {
    awaitedLoads++;
  }

  /** Returns how often the call's loads were hedged while no lease existed to record the count. */
  int localHedgeCount() {
    return localHedgeCount;
  }

  void setLocalHedgeCount(int hedges) {
    localHedgeCount = hedges;
  }

  /** Returns whether the call has already waited for a load that stored nothing. */
  boolean hasRetried() {
    return retried;
  }

  void markRetried() {
    retried = true;
  }
}
