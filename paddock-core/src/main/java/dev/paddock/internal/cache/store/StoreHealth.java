/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheProblem.Kind;
import dev.paddock.StoreException;
import dev.paddock.internal.MemoryShortage;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Turns the outcomes of store commands into problems and recoveries. */
final class StoreHealth {
  private final FillStore store;
  private final ProblemTracker problems;
  private final BooleanSupplier closing;
  volatile boolean connectionsStopped;

  StoreHealth(FillStore store, ProblemTracker problems, BooleanSupplier closing) {
    this.store = store;
    this.problems = problems;
    this.closing = closing;
  }

  void recordFailure(
      String cache, String operation, StoreKey key, StoreException error, boolean timedOut) {
    // At shutdown, the application may close its connections first, although Redis is healthy.
    if (connectionsStopped
        || closing.getAsBoolean()
        || error.getCause() instanceof PendingInvalidations.ReplayFailure) {
      return;
    }
    boolean read = operation.equals("GET") || operation.equals("MGET");
    Kind kind =
        timedOut || (read && !isMarkerKey(key))
            ? Kind.STORE_UNAVAILABLE
            : read ? Kind.TAGS_UNAVAILABLE : Kind.WRITES_REJECTED;
    if (kind == Kind.STORE_UNAVAILABLE || !problems.has(cache, Kind.STORE_UNAVAILABLE)) {
      // Mask the key, which may be personal data.
      String cause = String.valueOf(error.getMessage()).replace(key.toString(), "<key>");
      problems.report(cache, kind, store.shardOf(key), MemoryShortage.explain(cause, error), null);
    }
  }

  void recordReply(String cache, StoreKey key, @Nullable Object reply) {
    if (reply == FillOutcome.REFUSED
        || reply == PutOutcome.REFUSED
        || (reply instanceof AcquireReply acquired
            && acquired.status() == AcquireReply.Status.NO_LEASE)) {
      problems.report(
          cache, Kind.STORE_FULL, store.shardOf(key), "the store is out of memory", null);
    }
    if (problems.isEmpty()) {
      return;
    }
    Object shard = store.shardOf(key);
    boolean stored = reply == FillOutcome.STORED || reply == PutOutcome.STORED;
    if (stored) {
      problems.resolve(cache, Kind.STORE_FULL, shard);
    }
    // When an outage begins, failed writes can be reported as WRITES_REJECTED. When the outage
    // ends, resolve that problem too.
    if (problems.resolve(cache, Kind.STORE_UNAVAILABLE, shard) || stored) {
      problems.resolve(cache, Kind.WRITES_REJECTED, shard);
    }
    if (reply instanceof ReadReply && isMarkerKey(key)) {
      problems.resolve(cache, Kind.TAGS_UNAVAILABLE, shard);
    }
  }

  private static boolean isMarkerKey(StoreKey key) {
    return key.space().length == 0;
  }
}
