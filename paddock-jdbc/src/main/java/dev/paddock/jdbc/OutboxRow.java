/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.spi.Generation;
import org.jspecify.annotations.Nullable;

/**
 * One row of the outbox table. Its state is a constant below or a {@link #stateOf generation}.
 *
 * @param instead what its writer passes to the custom handler in place of sending it; not stored
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are never compared.
record OutboxRow(
    byte[] id, String cache, byte[] payload, long state, long dueAt, byte @Nullable [] instead) {
  /** Left to its writer until it is due. */
  static final long NEW = 0;

  /** Claimed by a relay, and due again if that relay fails. */
  static final long CLAIMED = 1;

  /**
   * Delivered to a server of unknown generation. Each scheduled repeat moves it to the next state.
   */
  static final long UNVERIFIED = 2;

  /** Has had all its scheduled repeats. */
  static final long FINISHED = 5;

  OutboxRow(byte[] id, String cache, byte[] payload, long state, long dueAt) {
    this(id, cache, payload, state, dueAt, null);
  }

  /** The state of a row that was delivered in a known generation; due when its retention ends. */
  static long stateOf(Generation generation) {
    return generation.id() >>> 2 | 1L << 62;
  }
}
