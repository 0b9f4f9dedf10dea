/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.internal.cache.protocol.Generation;
import org.jspecify.annotations.Nullable;

/**
 * One row of the outbox table.
 *
 * @param state a delivery step from {@link #NEW} to {@link #REPEATS_FINISHED}. Larger values encode
 *     the {@link Generation} of the server that received the row
 * @param replacementPayload if not null, the committing thread passes this payload to the custom
 *     handler instead of sending the row; it is not stored in the table
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are never compared.
record OutboxRow(
    byte[] id,
    String cache,
    byte[] payload,
    long state,
    long dueAt,
    byte @Nullable [] replacementPayload) {
  /** The row awaits delivery by its own transaction. A relay takes over at the due time. */
  static final long NEW = 0;

  /** A relay is delivering the row. It becomes due again if that relay fails. */
  static final long CLAIMED = 1;

  /**
   * The row was delivered to a server whose restarts and failovers cannot be detected. The row is
   * therefore sent three more times, on a fixed schedule. Each repeat adds one to the state.
   */
  static final long AWAITING_FIRST_REPEAT = 2;

  static final long REPEATS_FINISHED = 5;

  OutboxRow(byte[] id, String cache, byte[] payload, long state, long dueAt) {
    this(id, cache, payload, state, dueAt, null);
  }

  static long deliveredStateFor(Generation generation) {
    return generation.id() >>> 2 | 1L << 62;
  }
}
