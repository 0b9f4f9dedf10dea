/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An unconfirmed put or eviction of a key. Guarded by the {@link UnconfirmedWrites} lock. */
final class KeyWrite {
  /** How local reads treat the key until the write is confirmed, from least to most strict. */
  enum ReadPolicy {
    /** Readers do not wait, because the write has not returned to its caller yet. */
    NO_WAIT,
    /** Readers wait a short time, and then take what the store has. */
    WAIT_THEN_READ,
    /** Readers wait, and ignore the stored value unless the write succeeds in time. */
    MISS_UNLESS_CONFIRMED
  }

  final KeyRange key;
  final Deleter deleter;
  final boolean isPut;
  final long sequenceNumber;

  /** Whether a reader started this eviction, to remove a value that a pending clear covers. */
  boolean startedByReader;

  ReadPolicy readPolicy = ReadPolicy.NO_WAIT;

  boolean supersededEarlierWrite;

  boolean failed;

  /**
   * The digest of a value that the eviction leaves in place. A failed put's replay has one, because
   * the put may still have reached Redis.
   */
  @Nullable String keptDigest;

  /** The result of the latest attempt. Each retry replaces this future. */
  volatile CompletableFuture<Boolean> attemptSucceeded = new CompletableFuture<>();

  long attemptStartNanos;

  KeyWrite(KeyRange key, Deleter deleter, boolean isPut, long sequenceNumber, long startNanos) {
    this.key = key;
    this.deleter = deleter;
    this.isPut = isPut;
    this.sequenceNumber = sequenceNumber;
    this.attemptStartNanos = startNanos;
  }

  void tightenReadPolicy(ReadPolicy minimum) {
    readPolicy = minimum.compareTo(readPolicy) > 0 ? minimum : readPolicy;
  }
}
