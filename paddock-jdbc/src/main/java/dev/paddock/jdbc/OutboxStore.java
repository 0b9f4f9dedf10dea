/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The committed rows of one outbox, as its relay sees them. Each method is its own transaction. */
interface OutboxStore {
  /** The most rows that one call takes or returns. */
  int BATCH = 512;

  /** The rows that are new or claimed. The times are 0 if there are none. */
  record Backlog(long rows, long oldestCreatedAt, long latestDueAt) {}

  long nowMillis() throws SQLException;

  /** Counts only the rows that are due at or after the given time. */
  Backlog backlog(long dueFrom) throws SQLException;

  /** For each state in ascending order, the row that is due first. */
  List<OutboxRow> heads() throws SQLException;

  /** The first row in a state that is due at or after the given time. */
  @Nullable OutboxRow head(long state, long dueFrom) throws SQLException;

  /** A batch of rows in a head's state, due between its time and the given one, in that order. */
  List<OutboxRow> due(OutboxRow head, long dueBy, boolean latestFirst) throws SQLException;

  /** Claims those rows that are still in that state and due by then, and returns their number. */
  int claim(List<byte[]> ids, long state, long dueBy, long until) throws SQLException;

  /** Sets the state and due time of those rows that exist. */
  void mark(List<byte[]> ids, long state, long dueAt) throws SQLException;

  /** Deletes those rows that are still in that state. */
  void delete(List<byte[]> ids, long state) throws SQLException;
}
