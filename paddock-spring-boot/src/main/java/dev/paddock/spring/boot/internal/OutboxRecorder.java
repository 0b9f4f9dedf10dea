/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import dev.paddock.jdbc.OutboxTransaction;
import java.sql.SQLException;

/** Adds a row to the outbox if the calling thread is in a transaction that can take one. */
public interface OutboxRecorder {
  OutboxRecorder NONE = row -> {};

  /** Inserts one invalidation. */
  interface Row {
    void insert(OutboxTransaction rows) throws SQLException;
  }

  void record(Row row);
}
