/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import dev.paddock.Cache;
import dev.paddock.jdbc.OutboxTransaction;
import java.sql.SQLException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Adds a row to the outbox if the calling thread is in a transaction that can insert it. */
public interface OutboxRecorder {
  OutboxRecorder NONE = row -> {};

  interface RowWriter {
    void insert(OutboxTransaction rows) throws SQLException;
  }

  void record(RowWriter row);

  /**
   * Records an eviction. It enters the change log even if no outbox row can be written.
   *
   * @param key supplies the key, or is null for a clear
   */
  default void recordEviction(
      String name, Cache<Object, ?> engine, @Nullable Supplier<Object> key, RowWriter row) {
    record(row);
  }

  /**
   * If the transaction has changed cached data, registers a non-blocking step to evict the value
   * that this thread is storing. The step runs after a rollback, including a rollback to an earlier
   * savepoint. It also runs after a commit whose outcome is unknown.
   */
  default void onRollback(Runnable step) {}

  /** Returns whether change checks are possible. They need an outbox and its change log. */
  default boolean checksForChanges() {
    return false;
  }

  /** Returns a change check for a load, or null if none is needed or possible. */
  default @Nullable ChangeCheck newLoadCheck(String name, Cache<Object, ?> engine, Object key) {
    return null;
  }

  /**
   * Returns a change check for a put, or null if none is needed or possible. The check looks for
   * changes since the start of the call, transaction or JPA session, whichever came first.
   */
  default @Nullable ChangeCheck newPutCheck(String name, Cache<Object, ?> engine, Object key) {
    return null;
  }

  /** Like {@link #newPutCheck}, but null unless the value may have been read before the put. */
  default @Nullable ChangeCheck newConditionalPutCheck(
      String name, Cache<Object, ?> engine, Object key) {
    ChangeCheck check = newPutCheck(name, engine, key);
    return check != null && check.valueMayPredatePut() ? check : null;
  }
}
