/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A process's subscription to the notifications of one limit. Confined to the limiter's serialized
 * tasks, in which it also calls its listener.
 */
final class PermitSubscription {
  private static final long RESUBSCRIBE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

  interface Listener {
    /** Called when notifications start to arrive. Earlier ones were missed. */
    void onSubscribed();

    /**
     * Called for each notification.
     *
     * @param processCount the number of registered processes, or 0 if it is not known
     * @param wantsReport whether this process should report its demand
     */
    void onNotified(int processCount, boolean wantsReport);
  }

  private final EngineContext engine;
  private final StoreKey key;
  private final String processId;
  private final Executor serial;
  private final Listener listener;

  private @Nullable HintSubscription current;
  private boolean active;
  private boolean failed;
  private long openedAtNanos;

  PermitSubscription(
      EngineContext engine, StoreKey key, String processId, Executor serial, Listener listener) {
    this.engine = engine;
    this.key = key;
    this.processId = processId;
    this.serial = serial;
    this.listener = listener;
  }

  boolean isActive() {
    return active;
  }

  /**
   * Subscribes, unless a subscription exists or has just failed. Call it only after this process
   * has registered. If a limit has subscribers but no record of registrations, the store concludes
   * that the record was lost.
   */
  void open() {
    long now = engine.env().nanoTime();
    if (failed && now - openedAtNanos >= RESUBSCRIBE_DELAY_NANOS) {
      close();
    }
    if (current != null || engine.isClosed()) {
      return;
    }
    failed = false;
    openedAtNanos = now;
    var store = engine.gateway().store();
    HintSubscription opened =
        store.watchPermits(
            key,
            processId,
            (count, report) -> serial.execute(() -> listener.onNotified(count, report)));
    current = opened;
    opened.ready().thenAccept(ready -> serial.execute(() -> onReady(opened, ready)));
  }

  private void onReady(HintSubscription opened, boolean ready) {
    if (opened.equals(current)) {
      active = ready;
      failed = !ready;
      if (ready) {
        listener.onSubscribed();
      }
    }
  }

  void close() {
    active = false;
    if (current != null) {
      current.close();
      current = null;
    }
  }
}
