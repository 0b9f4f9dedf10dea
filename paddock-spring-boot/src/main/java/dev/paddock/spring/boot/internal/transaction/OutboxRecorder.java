/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.transaction;

import dev.paddock.Cache;
import dev.paddock.jdbc.OutboxTransaction;
import java.sql.SQLException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Adds a row to the outbox if the calling thread is in a transaction that can take one. */
public interface OutboxRecorder {
  OutboxRecorder NONE = row -> {};

  /** Inserts one invalidation. */
  interface Row {
    void insert(OutboxTransaction rows) throws SQLException;
  }

  void record(Row row);

  /**
   * As {@link #record}. An eviction that has no row still enters the change log.
   *
   * @param key supplies the key, or is null for a clear
   */
  default void recordEviction(
      String name, Cache<Object, ?> engine, @Nullable Supplier<Object> key, Row row) {
    record(row);
  }

  /**
   * Notes that this thread stores a value. If its transaction has begun to change cached data, and
   * is not known to commit what it does now, the step evicts the value. It must not block.
   */
  default void onRollback(Runnable step) {}

  /** Whether the following methods work. Without an outbox or its change log, they return null. */
  default boolean checksValues() {
    return false;
  }

  /** Returns the check of what this thread loads, or null if it can see nothing older than now. */
  default @Nullable ValueCheck checkOfLoad(String name, Cache<Object, ?> engine, Object key) {
    return null;
  }

  /** Returns the check of what this thread is about to put. */
  default @Nullable ValueCheck checkOfPut(String name, Cache<Object, ?> engine, Object key) {
    return null;
  }

  /** As {@link #checkOfPut}, but null unless the value may be older than the call. */
  default @Nullable ValueCheck checkOfPutIfAbsent(
      String name, Cache<Object, ?> engine, Object key) {
    ValueCheck check = checkOfPut(name, engine, key);
    return check != null && check.isAged() ? check : null;
  }
}
