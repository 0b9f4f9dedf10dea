/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.internal.cache.protocol.StoredEntry;

/**
 * The loads that a {@link Call} has waited for, from which the {@code WaitPolicy} decides whether
 * it waits again. Confined to the serialized tasks of the flight that the call is in.
 */
public final class WaitHistory {
  private int awaitedLoads;
  private long lastEpoch = StoredEntry.NO_EPOCH;
  private long lastSeq;
  private boolean awaitedSecondLoad;
  private int localHedgeCount;
  private boolean retried;

  /** Returns how many loads the call has waited for, including the current one. */
  public int awaitedLoads() {
    return awaitedLoads;
  }

  /**
   * Counts a lease holder's load, unless it is already counted or is a hedge of a counted load.
   *
   * @param second whether it is the second load after a write. That load belongs to the one whose
   *     result it replaces, so it is not counted. Only one is exempt, which bounds the wait
   */
  public void countLoad(long epoch, long seq, boolean hedge, boolean second) {
    if (epoch != lastEpoch || (seq != lastSeq && !hedge)) {
      if (second && awaitedLoads > 0 && !awaitedSecondLoad) {
        awaitedSecondLoad = true;
      } else {
        awaitedLoads++;
      }
    }
    lastEpoch = epoch;
    lastSeq = seq;
  }

  /** Counts a load that ran in this process, without checking whether it is already counted. */
  public void countLoad() {
    awaitedLoads++;
  }

  /** Returns how often the call's loads were hedged while no lease existed to record the count. */
  public int localHedgeCount() {
    return localHedgeCount;
  }

  public void setLocalHedgeCount(int hedges) {
    localHedgeCount = hedges;
  }

  /** Returns whether the call has already waited for a load that stored nothing. */
  public boolean hasRetried() {
    return retried;
  }

  public void markRetried() {
    retried = true;
  }
}
