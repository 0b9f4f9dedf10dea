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
 * The waits that other processes must know about. A queued load keeps its key's lease, so whoever
 * waits for that key passes its priority to that load, or takes the key over. Confined to the
 * limiter's serialized tasks.
 */
final class BlockedCalls {
  /** With a key's digest: a caller waits for it, so its load is no longer just a refresh. */
  static final String FOREGROUND = "F";

  /** With a key's digest: a loader waits for it and could load it with its own permit. */
  static final String NESTED = "N";

  /** A permit holder has long been waiting for a cache outside this limit, perhaps in a cycle. */
  static final String BLOCKED = "B";

  /** The reserved permit is in use, so processes that reserve none must go on leaving it free. */
  static final String RESERVED = "R";

  static final long BLOCKED_NANOS = 1_000_000_000L;
  static final long FOREGROUND_NANOS = 250_000_000L;
  private static final int MAX_TOKENS = 32;

  /** One call's wait. */
  static final class Wait {
    /** Null if the call waits outside this limit. */
    final @Nullable String key;

    final List<Permit> lenders;
    final long startNanos;

    Wait(@Nullable StoreKey key, List<Permit> lenders, long startNanos) {
      this.key = key == null ? null : digest(key);
      this.lenders = lenders;
      this.startNanos = startNanos;
    }
  }

  private final Set<Wait> plain = new LinkedHashSet<>();
  private final Set<Wait> nested = new LinkedHashSet<>();

  static String digest(StoreKey key) {
    CRC32C crc = new CRC32C();
    crc.update(key.bytes());
    return Long.toHexString(crc.getValue());
  }

  void add(Wait wait) {
    (wait.lenders.isEmpty() ? plain : nested).add(wait);
  }

  void remove(Wait wait) {
    (wait.lenders.isEmpty() ? plain : nested).remove(wait);
  }

  boolean isEmpty() {
    return plain.isEmpty() && nested.isEmpty();
  }

  /** The tokens of the oldest waits, nested ones first. */
  List<String> tokens(long now) {
    Set<String> tokens = new LinkedHashSet<>();
    for (Wait wait : nested) {
      if (wait.key != null && tokens.size() < MAX_TOKENS && Permit.lendable(wait.lenders) != null) {
        tokens.add(NESTED + wait.key);
      } else if (wait.key == null
          && now - wait.startNanos >= BLOCKED_NANOS
          && !wait.lenders.get(0).released) {
        tokens.add(BLOCKED);
      }
    }
    for (Wait wait : plain) {
      if (tokens.size() >= MAX_TOKENS || now - wait.startNanos < FOREGROUND_NANOS) {
        break;
      }
      tokens.add(FOREGROUND + wait.key);
    }
    return List.copyOf(tokens);
  }
}
