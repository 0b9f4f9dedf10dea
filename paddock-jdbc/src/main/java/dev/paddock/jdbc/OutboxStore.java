/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The committed rows of one outbox, as its relay sees them. Each statement commits by itself. */
interface OutboxStore {
  /** The maximum number of rows that one call accepts or returns. */
  int BATCH_SIZE = 512;

  /** A summary of the rows that are not marked as delivered. The times are 0 if there are none. */
  record Backlog(long rows, long oldestCreatedAt, long latestDueAt) {}

  long nowMillis() throws SQLException;

  /** Summarizes the undelivered rows that are due at or after {@code dueFrom}. */
  Backlog backlog(long dueFrom) throws SQLException;

  /** Returns the row that is due first in each state, ordered by state. */
  List<OutboxRow> findFirstDuePerState() throws SQLException;

  @Nullable OutboxRow findFirstDue(long state, long dueFrom) throws SQLException;

  /** Returns rows in the state of {@code head}, due from {@code head.dueAt()} to {@code dueBy}. */
  List<OutboxRow> findDueBatch(OutboxRow head, long dueBy, boolean latestFirst) throws SQLException;

  /** Marks the rows that are due and still in {@code state} as claimed. Returns their number. */
  int claimForDelivery(List<byte[]> ids, long state, long dueBy, long until) throws SQLException;

  /** Sets the state and due time of the given rows, skipping any that no longer exist. */
  void updateState(List<byte[]> ids, long state, long dueAt) throws SQLException;

  /** Deletes the given rows if they are still in {@code state}. */
  void delete(List<byte[]> ids, long state) throws SQLException;
}
