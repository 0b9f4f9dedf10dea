/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.spi.StoreKey;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this process's waiting calls, and encodes them as short strings (tokens) for the other
 * processes that share a load limit. A load that is queued for a permit keeps its key's lease, and
 * so blocks callers in other processes. Those callers' tokens tell the load's process to raise the
 * load's priority or give up the lease. Only the limiter's serialized tasks use this class.
 */
final class BlockedCalls {
  /** Token prefix for a key that a caller waits for. A queued refresh of the key gets priority. */
  static final String CALLER_WAIT_PREFIX = "F";

  /** Token prefix for a key that a nested call waits for, but could load with a permit it holds. */
  static final String LOADER_WAIT_PREFIX = "N";

  /** Sent if a loader with a permit has waited 1 s for a cache that does not use this limit. */
  static final String POSSIBLE_DEADLOCK_TOKEN = "B";

  /**
   * Sent while this process uses the permit that is reserved for loads with a database connection.
   * The token keeps this process reporting to Redis. As long as it reports, even processes without
   * a reservation of their own leave one permit free.
   */
  static final String RESERVED_PERMIT_TOKEN = "R";

  static final long DEADLOCK_SUSPICION_NANOS = 1_000_000_000L;
  static final long MIN_REPORTED_WAIT_NANOS = 250_000_000L;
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

  /** Returns a token for each of the oldest waiting calls. Calls that hold a permit come first. */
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
      if (tokens.size() >= MAX_WAIT_TOKENS || now - wait.startNanos < MIN_REPORTED_WAIT_NANOS) {
        break;
      }
      tokens.add(CALLER_WAIT_PREFIX + wait.keyDigest);
    }
    return List.copyOf(tokens);
  }
}
