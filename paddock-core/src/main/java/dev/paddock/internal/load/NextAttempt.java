/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.spi.StoredEntry;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@link Call}'s next attempt reads first, skips the store, or replaces the
 * stored value. The read path and the flights pass a call to each other, so one thread uses it at a
 * time.
 */
public final class NextAttempt {
  private final boolean refresh;
  private boolean forced;
  private @Nullable StoredEntry unusableEntry;
  private boolean missExpected;
  private boolean storeFailed;
  private boolean inProcess;
  private BooleanSupplier storeIsBack = () -> false;

  NextAttempt(boolean refresh) {
    this.refresh = refresh;
    this.forced = refresh;
  }

  /** Returns whether the next attempt skips the GET, because it could not answer the call. */
  public boolean skipsRead() {
    return forced || storeFailed || unusableEntry != null || missExpected;
  }

  /** Returns whether the call asks for the lease however fresh the value is. */
  public boolean isForced() {
    return forced;
  }

  public void force() {
    forced = true;
  }

  /** Accepts a fresh value again, once the store has answered the forced request. */
  void stopForcing() {
    forced = false;
  }

  /** Forces the next request if the call is an explicit refresh that still needs its load. */
  void forceIfRefresh() {
    forced = refresh;
  }

  /** Returns the stored entry that the call could not use and its load will replace, if any. */
  @Nullable StoredEntry unusableEntry() {
    return unusableEntry;
  }

  public void markForReplacement(StoredEntry entry) {
    unusableEntry = entry;
  }

  /** Sets whether the next attempt skips the GET, because the awaited load stored nothing. */
  void expectMiss(boolean expected) {
    missExpected = expected;
  }

  /** Returns whether the call skips the store, after a failure or {@link #stayInProcess}. */
  boolean hasStoreFailed() {
    return storeFailed;
  }

  public void onStoreFailed() {
    storeFailed = true;
  }

  /** Returns whether the call avoids the store, and shares loads only with other such calls. */
  boolean isInProcess() {
    return inProcess;
  }

  /**
   * Makes the call skip the store. If it later stops waiting for an overdue load, it uses the store
   * again provided that {@code storeIsBack} returns true.
   */
  public void stayInProcess(BooleanSupplier storeIsBack) {
    this.storeFailed = true;
    this.inProcess = true;
    this.storeIsBack = storeIsBack;
  }

  /** Prepares the call to move to another flight, away from an overdue load or a hedge. */
  void leaveLoad() {
    missExpected = true;
    forceIfRefresh();
    // Use the store again if it has recovered, so that the call can share another process's load.
    inProcess = inProcess && !storeIsBack.getAsBoolean();
    storeFailed = inProcess;
  }
}
