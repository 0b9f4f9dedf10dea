/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.limit;

import dev.paddock.spi.StoreKey;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this process's waiting calls, and encodes them as tokens for the other processes that
 * share a load limit. A load keeps its key's lease while it is queued for a permit, so its process
 * must learn of remote waiters to raise the load's priority or give up the lease. Confined to the
 * limiter's serialized tasks.
 */
final class BlockedCalls {
  /** Prefix for a key that a caller waits for, so that a refresh of it gets priority. */
  static final String CALLER_WAIT_PREFIX = "F";

  /** Prefix for a key that a loader waits for, and could load with its own permit. */
  static final String LOADER_WAIT_PREFIX = "N";

  /** Token for a possible deadlock: a permit holder is stuck on a cache outside this limit. */
  static final String POSSIBLE_DEADLOCK_TOKEN = "B";

  /**
   * Token sent while the reserved permit is in use. It keeps this process's report active, so that
   * processes without a reserved permit continue to leave one permit free.
   */
  static final String RESERVED_PERMIT_TOKEN = "R";

  static final long DEADLOCK_SUSPICION_NANOS = 1_000_000_000L;
  static final long FOREGROUND_REPORT_DELAY_NANOS = 250_000_000L;
  private static final int MAX_WAIT_TOKENS = 32;

  static final class Wait {
    /** The digest of the awaited key; null if its cache does not use this limit. */
    final @Nullable String keyDigest;

    final List<Permit> heldPermits;
    final long startNanos;

    Wait(@Nullable StoreKey key, List<Permit> heldPermits, long startNanos) {
      this.keyDigest = key == null ? null : digest(key);
      this.heldPermits = heldPermits;
      this.startNanos = startNanos;
    }
  }

  private final Set<Wait> waitsWithoutPermit = new LinkedHashSet<>();
  private final Set<Wait> waitsWithPermit = new LinkedHashSet<>();

  static String digest(StoreKey key) {
    CRC32C crc = new CRC32C();
    crc.update(key.bytes());
    return Long.toHexString(crc.getValue());
  }

  void add(Wait wait) {
    (wait.heldPermits.isEmpty() ? waitsWithoutPermit : waitsWithPermit).add(wait);
  }

  void remove(Wait wait) {
    (wait.heldPermits.isEmpty() ? waitsWithoutPermit : waitsWithPermit).remove(wait);
  }

  boolean isEmpty() {
    return waitsWithoutPermit.isEmpty() && waitsWithPermit.isEmpty();
  }

  /** Encodes the oldest waits for the other processes, starting with those of permit holders. */
  List<String> waitTokens(long now) {
    Set<String> tokens = new LinkedHashSet<>();
    for (Wait wait : waitsWithPermit) {
      if (wait.keyDigest != null
          && tokens.size() < MAX_WAIT_TOKENS
          && Permit.findBorrowable(wait.heldPermits) != null) {
        tokens.add(LOADER_WAIT_PREFIX + wait.keyDigest);
      } else if (wait.keyDigest == null
          && now - wait.startNanos >= DEADLOCK_SUSPICION_NANOS
          && !wait.heldPermits.get(0).released) {
        tokens.add(POSSIBLE_DEADLOCK_TOKEN);
      }
    }
    for (Wait wait : waitsWithoutPermit) {
      if (tokens.size() >= MAX_WAIT_TOKENS
          || now - wait.startNanos < FOREGROUND_REPORT_DELAY_NANOS) {
        break;
      }
      tokens.add(CALLER_WAIT_PREFIX + wait.keyDigest);
    }
    return List.copyOf(tokens);
  }
}
