/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.outbox;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.OutboxRecorder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Inserts outbox rows on the connection that Spring has bound to the caller's transaction. */
final class JdbcRecorder implements OutboxRecorder {
  private static final Log log = Logs.of(JdbcRecorder.class);

  private final Outbox outbox;
  private final DataSource dataSource;
  private final AtomicBoolean warned = new AtomicBoolean();

  JdbcRecorder(Outbox outbox, DataSource dataSource) {
    this.outbox = outbox;
    this.dataSource = dataSource;
  }

  @Override
  public void record(Row row) {
    DataSource source = bound(dataSource);
    OutboxRows rows =
        OutboxRows.owning(
            source == null ? null : TransactionSynchronizationManager.getResource(source));
    if (rows == null) {
      return;
    }
    try {
      // Spring releases a bound connection when the transaction ends.
      Connection connection = source == null ? null : DataSourceUtils.getConnection(source);
      if (connection != null && !connection.getAutoCommit()) {
        rows.insert(outbox, connection, row);
      } else if (!warned.getAndSet(true)) {
        log.warn(
            "The outbox does not cover transaction "
                + TransactionSynchronizationManager.getCurrentTransactionName()
                + ", which does not use its DataSource. See paddock.outbox.data-source.");
      }
    } catch (SQLException e) {
      throw rows.fail(e);
    }
  }

  /** Rows follow the caller's route, but the relay has no caller. */
  static void warnIfRouting(@Nullable DataSource source) {
    if (source instanceof DelegatingDataSource proxy) {
      warnIfRouting(proxy.getTargetDataSource());
    } else if (source instanceof AbstractRoutingDataSource) {
      log.warn(
          "The outbox uses a routing DataSource, and its relay reaches only the default target."
              + " Rows written to other targets are neither redelivered nor deleted.");
    }
  }

  private static @Nullable DataSource bound(@Nullable DataSource source) {
    if (source != null && TransactionSynchronizationManager.hasResource(source)) {
      return source;
    }
    return source instanceof DelegatingDataSource proxy ? bound(proxy.getTargetDataSource()) : null;
  }
}
