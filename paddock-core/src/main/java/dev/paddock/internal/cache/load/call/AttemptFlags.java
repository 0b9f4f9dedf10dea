/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.internal.cache.protocol.StoredEntry;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@link Call}'s next attempt reads first, skips the store, or replaces the
 * stored value. The read path and the flights pass a call to each other, so only one thread at a
 * time uses this object.
 */
public final class AttemptFlags {
  private final boolean explicitRefresh;
  private boolean loadForced;
  private @Nullable StoredEntry unusableEntry;
  private boolean replacesStaleValue;
  private boolean callerTakesStaleValue;
  private boolean missExpected;
  private boolean skipStore;
  private boolean localOnly;
  private BooleanSupplier storeRecovered = () -> false;

  AttemptFlags(boolean explicitRefresh) {
    this.explicitRefresh = explicitRefresh;
    this.loadForced = explicitRefresh;
  }

  /** Returns whether the next attempt skips the GET, because no usable value is expected. */
  public boolean skipsRead() {
    return loadForced || skipStore || unusableEntry != null || missExpected;
  }

  /** Returns whether the call requests the lease even if the stored value is fresh. */
  public boolean isLoadForced() {
    return loadForced;
  }

  public void forceLoad() {
    loadForced = true;
  }

  public void stopForcingLoad() {
    loadForced = false;
  }

  public void forceLoadIfRefresh() {
    loadForced = explicitRefresh;
  }

  /** Returns the stored entry that the call could not use and its load will replace, if any. */
  public @Nullable StoredEntry unusableEntry() {
    return unusableEntry;
  }

  public void markForReplacement(StoredEntry entry) {
    unusableEntry = entry;
  }

  /** Marks the reload of a stale adopted value, which its caller may take instead of waiting. */
  public void markStale(StoredEntry ttlRange, boolean callerTakesIt) {
    unusableEntry = ttlRange;
    replacesStaleValue = true;
    callerTakesStaleValue = callerTakesIt;
  }

  public boolean replacesStaleValue() {
    return replacesStaleValue;
  }

  public boolean callerTakesStaleValue() {
    return callerTakesStaleValue;
  }

  public void stopExpectingMiss() {
    missExpected = false;
  }

  /** Returns whether the call skips the store, after a failure or {@link #makeLocalOnly}. */
  public boolean skipsStore() {
    return skipStore;
  }

  public void onStoreFailed() {
    skipStore = true;
  }

  /** Returns whether the call shares loads only with local calls that also skip the store. */
  public boolean isLocalOnly() {
    return localOnly;
  }

  /**
   * Makes the call skip the store. If the call later stops waiting for an overdue load, {@code
   * storeIsBack} decides whether the call uses the store again.
   */
  public void makeLocalOnly(BooleanSupplier storeIsBack) {
    this.skipStore = true;
    this.localOnly = true;
    this.storeRecovered = storeIsBack;
  }

  public void prepareToChangeFlight() {
    missExpected = true;
    forceLoadIfRefresh();
    // Use the store again if it has recovered, so that the call can share another process's load.
    localOnly = localOnly && !storeRecovered.getAsBoolean();
    skipStore = localOnly;
  }
}
