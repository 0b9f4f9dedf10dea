/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Sends one store's clear marks in the background, each at most once a second. Thread-safe. */
final class ClearMarker {
  private static final int MAX_REMEMBERED_MARKS = 1_000;

  /** Much less than a mark's lifetime. */
  private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final AdoptedStore store;
  private final Map<KeyRange, Long> sentNanos = new ConcurrentHashMap<>();

  /** Equal repeats run only once at the end of a transaction. */
  private record Repeat(ClearMarker marker, KeyRange mark) implements Runnable {
    @Override
    public void run() {
      marker.sendUnlessFresh(mark);
    }
  }

  private ClearMarker(AdoptedStore store) {
    this.store = store;
  }

  static ClearMarker of(AdoptedStore store) {
    return store.getOrCreateAttachment(ClearMarker.class, ClearMarker::new);
  }

  /** Sends a mark now, and again when the caller's read-write transaction ends. */
  void send(KeyRange mark) {
    sendUnlessFresh(mark);
    if (CurrentTransaction.isReadWrite()) {
      CacheTransaction.getOrRegister().onEnd(new Repeat(this, mark));
    }
  }

  private void sendUnlessFresh(KeyRange mark) {
    long now = System.nanoTime();
    Long sent = sentNanos.get(mark);
    if (sent != null && now - sent < MIN_INTERVAL_NANOS) {
      return;
    }
    if (sentNanos.size() >= MAX_REMEMBERED_MARKS) {
      sentNanos.clear();
    }
    sentNanos.put(mark, now);
    // A lost mark costs only the second load.
    var _ = new KeyDeleter(store, store.route()).markClear(mark);
  }
}
