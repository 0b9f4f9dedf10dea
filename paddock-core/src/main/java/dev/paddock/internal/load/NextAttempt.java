/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.spi.StoredEntry;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link Call} goes on: whether it reads first, asks the store at all, or replaces what is
 * there. The read path and the flights pass a call to each other, so one thread uses it at a time.
 */
public final class NextAttempt {
  private final boolean refresh;
  private boolean forced;
  private @Nullable StoredEntry unusable;
  private boolean missExpected;
  private boolean storeFailed;
  private boolean inProcess;
  private BooleanSupplier storeIsBack = () -> false;

  NextAttempt(boolean refresh) {
    this.refresh = refresh;
    this.forced = refresh;
  }

  /** Whether reading the key again would be of no use. */
  public boolean skipsRead() {
    return forced || storeFailed || unusable != null || missExpected;
  }

  /** Whether the call asks for the lease however fresh the value is. */
  public boolean isForced() {
    return forced;
  }

  public void force() {
    forced = true;
  }

  /** The store has answered a request for the lease, so the next value will do. */
  void stopForcing() {
    forced = false;
  }

  /** A refresh that has lost its load has to force another. */
  void forceIfRefresh() {
    forced = refresh;
  }

  /** A stored entry that the call could not use, and that its load is to replace. */
  @Nullable StoredEntry unusable() {
    return unusable;
  }

  public void replace(StoredEntry entry) {
    unusable = entry;
  }

  /** Sets whether the load that the call has waited for stored nothing. */
  void expectMiss(boolean expected) {
    missExpected = expected;
  }

  /** Whether the store has failed the call, which therefore does not ask it again. */
  boolean hasStoreFailed() {
    return storeFailed;
  }

  public void onStoreFailed() {
    storeFailed = true;
  }

  /** Whether the call shares loads only with its own kind, so that it never waits for the store. */
  boolean isInProcess() {
    return inProcess;
  }

  /**
   * Keeps the call away from the store.
   *
   * @param storeIsBack whether it may use the store after all, when it leaves an overdue load
   */
  public void stayInProcess(BooleanSupplier storeIsBack) {
    this.storeFailed = true;
    this.inProcess = true;
    this.storeIsBack = storeIsBack;
  }

  /** The call stops waiting for a load that is overdue or is itself a hedge. */
  void leaveLoad() {
    missExpected = true;
    forceIfRefresh();
    // The store may be back, and the fleet may have a load to wait for.
    inProcess = inProcess && !storeIsBack.getAsBoolean();
    storeFailed = inProcess;
  }
}
