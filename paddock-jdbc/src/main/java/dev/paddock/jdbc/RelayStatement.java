/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs one statement of the relay as a transaction of its own, on a pooled connection.
 *
 * <p>The relay needs READ COMMITTED: a dirty read would deliver a row before its commit, and a
 * serializable read can abort the application's writers. On MySQL, a single auto-committed
 * statement is safe at every level except READ UNCOMMITTED.
 *
 * <p>Except on H2, this class never changes a session's isolation level. Behind a pooler such as
 * PgBouncer, the application's next transaction could inherit that level.
 */
final class RelayStatement implements AutoCloseable {
  private static final int QUERY_TIMEOUT_SECONDS = 10;

  private final Connection connection;
  private final OutboxDialect dialect;
  private final int poolIsolationLevel;
  private final boolean originalAutoCommit;
  private final int originalNetworkTimeoutMillis;
  private @Nullable PreparedStatement statement;
  private boolean needsRollback;

  RelayStatement(Connection connection, OutboxDialect dialect, int poolIsolationLevel)
      throws SQLException {
    this.connection = connection;
    this.dialect = dialect;
    this.poolIsolationLevel = poolIsolationLevel;
    this.originalAutoCommit = connection.getAutoCommit();
    this.originalNetworkTimeoutMillis = connection.getNetworkTimeout();
  }

  /** Returns the executed statement, positioned at its result. */
  Statement execute(String sql, List<Object> parameters) throws SQLException {
    // Set a timeout, or a database that vanishes in a failover would stall the relay forever.
    connection.setNetworkTimeout(Runnable::run, 2 * QUERY_TIMEOUT_SECONDS * 1000);
    if (!originalAutoCommit) {
      connection.setAutoCommit(true);
    }
    if (dialect.isSafeIsolationForRelay(poolIsolationLevel)) {
      return prepareAndExecute(sql, parameters);
    }
    return switch (dialect) {
      case POSTGRESQL -> {
        // Use one round trip, so that a relay that freezes cannot leave the transaction open.
        needsRollback = true;
        Statement results =
            prepareAndExecute(
                "BEGIN ISOLATION LEVEL READ COMMITTED; " + sql + "; COMMIT", parameters);
        needsRollback = false;
        results.getMoreResults();
        yield results;
      }
      case MYSQL -> {
        // Set the isolation level for the next transaction only. If the statement fails before it
        // starts a transaction, the rollback in close() discards the setting.
        needsRollback = true;
        executeUnprepared("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
        yield prepareAndExecute(sql, parameters);
      }
      case H2 -> {
        // H2 can set the isolation level only per connection. Changing the level is safe, because
        // H2 connections never share a session and close() restores the old level.
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        yield prepareAndExecute(sql, parameters);
      }
    };
  }

  private Statement prepareAndExecute(String sql, List<Object> parameters) throws SQLException {
    PreparedStatement prepared = connection.prepareStatement(sql);
    statement = prepared;
    // Skip the timeout on H2, because H2 would also apply it to the connection's next user.
    if (dialect != OutboxDialect.H2) {
      prepared.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
    }
    for (int i = 0; i < parameters.size(); i++) {
      prepared.setObject(i + 1, parameters.get(i));
    }
    prepared.execute();
    return prepared;
  }

  private void executeUnprepared(String sql) throws SQLException {
    try (Statement command = connection.createStatement()) {
      command.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    try {
      restoreConnection();
    } catch (SQLException | RuntimeException e) {
      // Destroy the connection, so that no later user gets it with our settings or transaction.
      try {
        connection.abort(Runnable::run);
      } catch (SQLException | RuntimeException notAborted) {
        e.addSuppressed(notAborted);
      }
      throw e;
    }
  }

  private void restoreConnection() throws SQLException {
    if (statement != null) {
      statement.close();
    }
    if (needsRollback) {
      executeUnprepared("ROLLBACK");
    }
    if (dialect == OutboxDialect.H2 && !dialect.isSafeIsolationForRelay(poolIsolationLevel)) {
      connection.setTransactionIsolation(poolIsolationLevel);
    }
    if (!originalAutoCommit) {
      connection.setAutoCommit(false);
    }
    connection.setNetworkTimeout(Runnable::run, originalNetworkTimeoutMillis);
  }
}
