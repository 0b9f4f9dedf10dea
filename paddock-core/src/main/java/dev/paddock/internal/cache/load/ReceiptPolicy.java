/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.load.call.ClaimCall;
import dev.paddock.internal.cache.protocol.AcquireReply.Reason;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillRequest.Receipt;
import dev.paddock.internal.cache.store.EngineContext;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Applies {@link ConfirmLoads} to one cache's fills. A <em>receipt</em> is a small key that expires
 * just before its value, so a receipt without a value reveals a delete. Thread-safe.
 *
 * <p>A put leaves no receipt, and an eviction through Paddock removes the receipt. Hits do not
 * touch the receipt, so Redis may evict it as unused. If hits keep the value alive (time to idle),
 * the receipt may also expire long before the value.
 *
 * <p>A value with a TTL of 100 ms or less gets no receipt. A receipt is also gone a minute after a
 * load that stored nothing. If a transaction evicts a key and the key is reloaded before the
 * commit, the commit removes the new receipt. Callers then accept that value without a confirming
 * load.
 */
final class ReceiptPolicy {
  /** The most receipts per cache that this process keeps for loads that nobody waited for. */
  private static final int MAX_UNCONTENDED_RECEIPTS = 1_000;

  /** A receipt expires this long before its value, so an expiry never looks like a delete. */
  private static final long EXPIRY_MARGIN_MILLIS = 100;

  private static final long MAX_LIFETIME_MILLIS = TimeUnit.DAYS.toMillis(30);

  private final EngineContext engine;
  private final ConfirmLoads confirmLoads;
  private final long startNanos;

  /** A ring of the expiry times of receipts for loads without waiters, relative to startNanos. */
  private final AtomicLongArray slotExpiryNanos;

  private final AtomicInteger nextSlot = new AtomicInteger();

  ReceiptPolicy(CacheContext<?, ?> cache) {
    this.engine = cache.engine();
    this.confirmLoads = RawValues.confirmLoads(cache.config());
    this.startNanos = engine.env().nanoTime();
    this.slotExpiryNanos =
        new AtomicLongArray(confirmLoads == ConfirmLoads.AUTO ? MAX_UNCONTENDED_RECEIPTS : 0);
  }

  /**
   * Adds a receipt to the fill if one is needed. {@code awaited} is true if callers in this process
   * wait for the load.
   */
  FillRequest addReceiptIfNeeded(FillRequest fill, LoadAttempt<?, ?> load, boolean awaited) {
    boolean unshared = load.flight.mode == FlightMode.UNSHARED;
    if (!(load.loadingCall instanceof ClaimCall) || load.loadsSignalKey()) {
      // Such a key has no receipts, but the store must still keep an unshared value from waiters.
      return unshared ? fill.withReceipt(Receipt.UNCONFIRMED, 1) : fill;
    }
    if (fill.entry().negative() || (confirmLoads == ConfirmLoads.NEVER && !unshared)) {
      return fill;
    }
    boolean brief =
        confirmLoads != ConfirmLoads.AUTO || (unshared && load.loadReason == Reason.USUAL);
    long millis = lifetimeMillis(RawValues.ttlMillis(fill.entry().payload()), brief);
    if (millis < 1) {
      return fill;
    }
    Receipt receipt;
    if (needsConfirmation(load)) {
      receipt = Receipt.UNCONFIRMED;
    } else if (confirmLoads == ConfirmLoads.AUTO && (awaited || tryReserveReceipt(millis))) {
      receipt = Receipt.ALWAYS;
    } else {
      receipt = Receipt.IF_AWAITED;
    }
    return fill.withReceipt(receipt, millis);
  }

  /** Returns whether waiters must reload, as another client may have deleted the key mid-load. */
  boolean needsConfirmation(LoadAttempt<?, ?> load) {
    return load.flight.mode == FlightMode.UNSHARED
        || load.loadReason == Reason.UNSEEN_DELETE
        || (load.loadReason != Reason.CONFIRMATION
            && load.loadReason != Reason.REPEATED_DELETES
            && confirmLoads == ConfirmLoads.ALWAYS
            && !load.isRefresh());
  }

  private long lifetimeMillis(long ttlMillis, boolean brief) {
    // A receipt that need not detect deletes lasts only until the waiters have polled again.
    long longest =
        brief
            ? 2
                * (KeyPoller.MAX_POLL_INTERVAL_NANOS / 1_000_000L
                    + engine.gateway().timeoutMillis())
            : MAX_LIFETIME_MILLIS;
    return ttlMillis == 0 ? longest : Math.min(longest, ttlMillis - EXPIRY_MARGIN_MILLIS);
  }

  private boolean tryReserveReceipt(long millis) {
    int slot = nextSlot.getAndUpdate(last -> (last + 1) % MAX_UNCONTENDED_RECEIPTS);
    long now = engine.env().nanoTime() - startNanos;
    long expiry = slotExpiryNanos.get(slot);
    return expiry <= now && slotExpiryNanos.compareAndSet(slot, expiry, now + millis * 1_000_000L);
  }
}
