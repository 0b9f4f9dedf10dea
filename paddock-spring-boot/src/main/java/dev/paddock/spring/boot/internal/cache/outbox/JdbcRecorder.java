/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.Cache;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.transaction.ChangeCheck;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Inserts outbox rows on the connections that Spring has bound to the caller's transaction, and
 * creates the {@linkplain ChangeLogClient checks} that keep outdated values out of the cache.
 *
 * <p>The checks assume that a loaded value is as old as its database snapshot or JPA session. The
 * value of a put counts as being as old as its call, transaction or session, whichever began first.
 */
final class JdbcRecorder implements OutboxRecorder {

  private static final Log log = Logs.of(JdbcRecorder.class);
  private static final int MAX_WARNINGS = 100;
  private static final String NO_BOUND_CONNECTION_REASON =
      "Spring has bound no connection of the outbox's DataSource to it. That happens under JTA,"
          + " and on a database that paddock.outbox.other-data-sources does not list.";
  private static final String UNWRITABLE_TABLE_REASON =
      "its database is read-only, lacks the outbox table, or does not grant INSERT on it.";

  private final Relays relays;
  private final List<DataSource> sources;
  private final ChangeLogClient changeLog;
  private final long outboxStartNanos = System.nanoTime();

  /** Shared by all recorders, so that each transaction name causes only one warning. */
  private final Set<String> warnedTransactionNames;

  JdbcRecorder(
      Relays relays,
      List<DataSource> sources,
      ChangeLogClient changeLog,
      Set<String> warnedTransactionNames) {
    this.relays = relays;
    this.sources = sources;
    this.changeLog = changeLog;
    this.warnedTransactionNames = warnedTransactionNames;
  }

  @Override
  public void record(RowWriter row) {
    insert(row);
  }

  @Override
  public void recordEviction(
      String name, Cache<Object, ?> engine, @Nullable Supplier<Object> key, RowWriter row) {
    boolean inserted = insert(row);
    boolean outboxOnly = WriteIntent.current() == WriteIntent.OUTBOX_ONLY;
    if (inserted != outboxOnly || !checksForChanges()) {
      return;
    }
    ByteBuffer subject = changeLog.changeLogSubject(name, engine, key == null ? null : key.get());
    if (outboxOnly) {
      ExpectedEvictions.add(subject);
    } else if (!ExpectedEvictions.contains(subject)) {
      changeLog.logChangeInBackground(subject, Thread.currentThread().threadId());
    }
  }

  @Override
  public void onRollback(Runnable step) {
    OutboxRows.onRollback(step);
  }

  /** Adds the row to each database transaction of this thread. Returns whether any accepted it. */
  private boolean insert(RowWriter row) {
    if (relays.isClosedWithoutReplacement()) {
      return false;
    }
    OutboxRows.markCachesChanged();
    boolean inserted = false;
    boolean readOnly = false;
    String reason = NO_BOUND_CONNECTION_REASON;
    for (DataSource source :
        sources.stream()
            .map(JdbcRecorder::findBoundSource)
            .filter(Objects::nonNull)
            .distinct()
            .toList()) {
      OutboxRows rows =
          OutboxRows.writableOwnerOf(TransactionSynchronizationManager.getResource(source));
      if (rows == null) {
        readOnly = true;
        continue;
      }
      try {
        // Do not close this connection, because Spring releases it when the transaction ends.
        Connection connection = DataSourceUtils.getConnection(source);
        if (!connection.getAutoCommit()) {
          inserted |= rows.insert(relays, source, connection, row);
          reason = UNWRITABLE_TABLE_REASON;
        }
      } catch (SQLException e) {
        throw rows.preventCommit(e);
      }
    }
    if (!inserted && !readOnly && OutboxRows.currentIfWritable() != null) {
      warnRowNotInserted(reason);
    }
    return inserted;
  }

  private void warnRowNotInserted(String reason) {
    String name =
        Objects.toString(
            TransactionSynchronizationManager.getCurrentTransactionName(), "(unnamed)");
    if (warnedTransactionNames.size() < MAX_WARNINGS && warnedTransactionNames.add(name)) {
      log.warn(
          "The outbox has no row for transaction "
              + name
              + ", because "
              + reason
              + " Its cache changes do not survive a crash.");
    }
  }

  private static @Nullable DataSource findBoundSource(@Nullable DataSource source) {
    if (source != null && TransactionSynchronizationManager.hasResource(source)) {
      return source;
    }
    return source instanceof DelegatingDataSource proxy
        ? findBoundSource(proxy.getTargetDataSource())
        : null;
  }

  @Override
  public boolean checksForChanges() {
    return changeLog.isLogAvailable() && !relays.isClosedWithoutReplacement();
  }

  @Override
  public @Nullable ChangeCheck newLoadCheck(String name, Cache<Object, ?> engine, Object key) {
    Long began =
        checksForChanges() ? TransactionStart.earliestStartNanos(outboxStartNanos, true) : null;
    return began == null
        ? null
        : changeLog.newChangeCheck(name, engine, key, began, ChangeLog.ANONYMOUS_WRITER, true);
  }

  @Override
  public @Nullable ChangeCheck newPutCheck(String name, Cache<Object, ?> engine, Object key) {
    if (!checksForChanges()) {
      return null;
    }
    WriteIntent intent = WriteIntent.current();
    OutboxCall call = intent == WriteIntent.OTHER ? null : OutboxCall.callOfCurrentPut();
    Long began =
        TransactionStart.earliestStartNanos(
            outboxStartNanos, intent == WriteIntent.FILL && call != null);
    if (call != null) {
      began = TransactionStart.earlierNanos(began, call.startNanos);
    }
    // The check normally ignores this thread's own commits, because a put's value reflects them.
    // Two kinds of value may predate those commits: a loaded value, and a value passed to Cache.put
    // after an inner transaction. For both, ANONYMOUS_WRITER makes the check count every commit.
    long writer =
        intent == WriteIntent.FILL || (intent == WriteIntent.OTHER && OutboxRows.hasInnerCommit())
            ? ChangeLog.ANONYMOUS_WRITER
            : (call == null ? Thread.currentThread() : call.thread).threadId();
    return changeLog.newChangeCheck(
        name, engine, key, began == null ? System.nanoTime() : began, writer, began != null);
  }
}
