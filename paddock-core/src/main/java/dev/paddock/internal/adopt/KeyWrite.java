/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.adopt;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The latest unconfirmed put or eviction of a key. Guarded by the lock of its {@link Ledger}. */
final class KeyWrite {
  /** What the write means for this process's readers, from the least to the most. */
  enum Guard {
    /** Its caller is still waiting for it, so readers need not. */
    NONE,
    /** Readers wait a short time, and then take what the store has. */
    WAIT,
    /** The key may hold a value that the application takes for gone. */
    DISTRUST
  }

  final KeyRange key;
  final Deleter deleter;
  final boolean isPut;
  final long sequence;

  /** A reader's eviction of a key that an unconfirmed clear covers. */
  boolean isRepair;

  Guard guard = Guard.NONE;

  /** Whether it took the place of another unconfirmed write. */
  boolean replacedAnother;

  boolean failed;

  /** The digest of a put that failed. Its replay keeps that value, which may have been stored. */
  @Nullable String digest;

  /** Whether the last attempt succeeded. */
  volatile CompletableFuture<Boolean> attempt = new CompletableFuture<>();

  long attemptNanos;

  KeyWrite(KeyRange key, Deleter deleter, boolean isPut, long sequence, long startNanos) {
    this.key = key;
    this.deleter = deleter;
    this.isPut = isPut;
    this.sequence = sequence;
    this.attemptNanos = startNanos;
  }

  void guardAtLeast(Guard least) {
    guard = least.compareTo(guard) > 0 ? least : guard;
  }
}
