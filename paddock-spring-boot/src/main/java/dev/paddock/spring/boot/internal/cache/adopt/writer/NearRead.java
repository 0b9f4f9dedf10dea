/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.loader.LoadDepth;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.near.NearCopies;
import dev.paddock.spring.boot.internal.cache.adopt.near.NearEntry;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.lock.LeaseStack;
import org.jspecify.annotations.Nullable;

/** One read's use of the near cache: a lookup before the read is sent, and the read's reply. */
record NearRead(
    WriterKey writerKey,
    NearCopies copies,
    KeyRange key,
    @Nullable NearEntry entry,
    boolean skipsCopy) {
  /** Looks up a key, or returns null if this read has nothing to do with a near cache. */
  static @Nullable NearRead start(WriterKey writerKey, boolean timeToIdle) {
    AdoptedCache cache = writerKey.cache();
    NearCopies copies = cache.nearCopies();
    if (copies == null
        || timeToIdle
        || !writerKey.writer().allowsDirectAccess()
        || cache.unprotectedMode() != null) {
      return null;
    }
    KeyRange key = KeyRange.key(writerKey.key());
    if (couldSaveOutdatedValue()) {
      copies.readsThatSkipCopies().increment();
      return new NearRead(writerKey, copies, key, null, true);
    }
    // Ask for unfinished writes first. A write drops its copies before it counts as finished.
    return cache.writeSequencer().hasUnfinishedWrite(key)
        ? null
        : new NearRead(writerKey, copies, key, copies.find(key), false);
  }

  /**
   * Returns whether this thread may store what it reads: in a cache, in the database, or under a
   * lock whose previous holder's write must be visible.
   */
  private static boolean couldSaveOutdatedValue() {
    return LoadDepth.get() > 0
        || Caller.InterceptedCall.RUNNING.get() != null
        || CurrentTransaction.isReadWrite()
        || LeaseStack.isAnyLeaseHeld();
  }

  /** Returns the key's copy and counts a hit, or returns null if the caller must read Redis. */
  byte @Nullable [] takeCopy() {
    byte[] copy = entry == null ? null : entry.value();
    if (copy != null) {
      AdoptedCache cache = writerKey.cache();
      cache.protector().onNearHit(writerKey.key());
      writerKey.writer().statistics().incGets(cache.name());
      writerKey.writer().statistics().incHits(cache.name());
    }
    return copy;
  }

  void onReply(byte @Nullable [] value) {
    if (skipsCopy) {
      copies.dropIfDifferent(key, value);
    } else if (value != null) {
      copies.onHitInRedis(key, entry, value);
    }
  }
}
