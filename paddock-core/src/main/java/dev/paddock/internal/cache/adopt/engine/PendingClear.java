/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An unconfirmed operation that deletes all keys matching a pattern, or only revokes their leases.
 * Guarded by the lock of its {@link UnconfirmedWrites}.
 */
final class PendingClear {
  private static final int BLOOM_FILTER_INDEX_BITS = 22;

  enum State {
    /** The clear has not returned to its caller yet, so readers need not wait for it. */
    FOREGROUND,
    BACKGROUND,
    QUEUED_FOR_REPLAY,
    /** The clear was given up. Instead, this process deletes a covered key before reading it. */
    DROPPED,
    REVOKING_LEASES_ONLY
  }

  final KeyRange range;
  final Deleter deleter;
  private final Predicate<KeyRange> matcher;
  long sequenceNumber;
  State state;

  /**
   * The keys that the clear skips, because this process has written, deleted or revoked them since
   * the clear began. A key maps to true if its leases were revoked too, and to false after a put.
   */
  final ExemptKeys exemptKeys = new ExemptKeys();

  boolean hasLaterPut;

  /** The keys whose failed writes will not be replayed. If null, the whole pattern is covered. */
  @Nullable BitSet coveredKeysBloomFilter;

  /** The result of the latest attempt. Each retry replaces this future. */
  volatile CompletableFuture<Boolean> attemptSucceeded = new CompletableFuture<>();

  /** Tests whether a key is in the batch that the clear is deleting right now. */
  Predicate<KeyRange> inCurrentBatch = key -> false;

  CompletableFuture<Boolean> whenBatchEnds = completedFuture(true);

  PendingClear(KeyRange range, Deleter deleter, long sequenceNumber, State state) {
    this.range = range;
    this.deleter = deleter;
    this.sequenceNumber = sequenceNumber;
    this.state = state;
    this.matcher = range.matcher();
  }

  boolean matchesPattern(KeyRange key) {
    return matcher.test(key);
  }

  boolean covers(KeyRange key) {
    return matchesPattern(key)
        && !exemptKeys.containsKey(key)
        && (coveredKeysBloomFilter == null || coveredKeysBloomFilter.get(bloomFilterIndex(key)));
  }

  boolean hidesValuesFromReaders() {
    return state != State.FOREGROUND && state != State.REVOKING_LEASES_ONLY;
  }

  boolean isRunning() {
    return !attemptSucceeded.isDone();
  }

  /**
   * Makes this {@code DROPPED} clear cover the keys of a write that will not be replayed. If {@code
   * writeRange} is a pattern, this clear covers its whole {@link #range} from now on.
   */
  void coverDroppedWrite(KeyRange writeRange, long newSequenceNumber) {
    sequenceNumber = newSequenceNumber;
    if (writeRange.isPattern()) {
      coveredKeysBloomFilter = null;
      exemptKeys.clear();
    } else {
      exemptKeys.remove(writeRange);
      if (coveredKeysBloomFilter != null) {
        coveredKeysBloomFilter.set(bloomFilterIndex(writeRange));
      }
    }
  }

  /** Uses Fibonacci hashing, which spreads similar keys over the Bloom filter. */
  private static int bloomFilterIndex(KeyRange key) {
    return (key.text().hashCode() * 0x9E3779B9) >>> (Integer.SIZE - BLOOM_FILTER_INDEX_BITS);
  }
}
