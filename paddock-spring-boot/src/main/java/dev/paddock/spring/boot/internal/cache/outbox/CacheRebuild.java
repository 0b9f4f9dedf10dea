/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.writer.AdoptedWrites;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.commons.logging.Log;

/**
 * Tracks a method that clears a cache first, and then puts values in several transactions. If every
 * commit recorded the clear in the outbox, a relay could remove those values. Once the method has
 * put values, its second and later commits therefore do not record the clear. Instead, one more
 * clear runs when the method ends, and that clear skips the method's values.
 */
final class CacheRebuild {
  private static final Log log = Logs.of(OutboxCall.class);

  private record DeferredClear(AdoptedWrites writes, KeyRange range) {}

  private final PutTracker puts = new PutTracker();
  private final Set<DeferredClear> deferredClears = new LinkedHashSet<>();

  static List<PutTracker> putsOfThisThread() {
    List<PutTracker> all = new ArrayList<>(1);
    OutboxCall.rebuildsOfThisThread().forEach(refill -> all.add(refill.puts));
    return all;
  }

  boolean hasPutsIn(AdoptedCache cache) {
    return !puts.digestsOf(cache).isEmpty();
  }

  /**
   * Defers a clear until the annotated method ends. Returns false without deferring in two cases:
   * the method has put nothing in this cache, or a custom writer's clear could not skip the puts.
   */
  boolean tryDeferClear(AdoptedWrites writes, KeyRange range) {
    boolean keeps = writes.writer().allowsDirectAccess() && hasPutsIn(writes.cache());
    if (keeps) {
      deferredClears.add(new DeferredClear(writes, range));
    }
    return keeps;
  }

  void runDeferredClears() {
    for (DeferredClear clear : deferredClears) {
      // Wait for this thread's outbox deliveries, and for the background puts queued behind them.
      OutboxDeliveries.await();
      AdoptedCache cache = clear.writes.cache();
      try {
        new AdoptedRow(cache.name(), clear.range, puts.digestsOf(cache))
            .deliver(clear.writes.writer().store());
      } catch (RuntimeException e) {
        // Only log the failure, because the application did not ask for this second clear.
        log.warn(
            "Cache "
                + Logs.escape(cache.name())
                + " may hold old values, because repeating its clear failed with "
                + e.getClass().getName());
      }
    }
  }
}
