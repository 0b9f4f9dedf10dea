/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The outbox's SQL. The relay's statements auto-commit and change rows only by primary key, so they
 * never wait for an application's transaction, and a frozen relay holds no locks.
 */
final class OutboxTable implements OutboxStore {
  private static final String COLUMNS = "id, cache_name, payload, state, due_at";
  private static final int TIMEOUT_SECONDS = 10;

  private final DataSource dataSource;
  private final String table;
  private final String name;
  private final OutboxDialect dialect;
  private final int isolation;
  private final String insert;
  private final String select;

  OutboxTable(DataSource dataSource, String table, String name) throws SQLException {
    this.dataSource = dataSource;
    this.table = table;
    this.name = name;
    try (Connection connection = dataSource.getConnection()) {
      this.dialect = OutboxDialect.of(connection);
      this.isolation = connection.getTransactionIsolation();
    }
    this.insert =
        "INSERT INTO %s (%s, outbox_name, created_at) VALUES (?, ?, ?, ?, ?, ?, ?)"
            .formatted(table, COLUMNS);
    this.select = "SELECT " + COLUMNS + " FROM " + table + " WHERE outbox_name = ? AND ";
  }

  void requireTable() {
    SQLException problem = problem();
    if (problem != null) {
      throw new IllegalStateException(
          "The outbox table %s is missing or unreadable. Create it with Outbox.createTable, or add %s to your migrations:%n%s"
              .formatted(table, dialect.resource(), dialect.ddl(table)),
          problem);
    }
  }

  void create() throws SQLException {
    // On PostgreSQL, even CREATE INDEX IF NOT EXISTS would wait for every open writer.
    if (problem() == null) {
      return;
    }
    try {
      for (String statement : dialect.ddl(table).split(";\\s+", -1)) {
        execute(statement, List.of(), PreparedStatement::execute);
      }
    } catch (SQLException e) {
      // Another process may have created it at the same time.
      if (problem() != null) {
        throw e;
      }
    }
  }

  private @Nullable SQLException problem() {
    try {
      execute(select + "created_at = 0 AND 1 = 0", List.of(name), PreparedStatement::execute);
      return null;
    } catch (SQLException e) {
      return e;
    }
  }

  /** Inserts rows in the caller's transaction. */
  void insert(Connection connection, List<OutboxRow> rows, long createdAt) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(insert)) {
      int added = 0;
      for (OutboxRow row : rows) {
        statement.setBytes(1, row.id());
        statement.setString(2, row.cache());
        statement.setBytes(3, row.payload());
        statement.setLong(4, row.state());
        statement.setLong(5, row.dueAt());
        statement.setString(6, name);
        statement.setLong(7, createdAt);
        if (rows.size() == 1) {
          statement.executeUpdate();
        } else {
          statement.addBatch();
          if (++added % BATCH == 0 || added == rows.size()) {
            statement.executeBatch();
          }
        }
      }
    }
  }

  @Override
  public long nowMillis() throws SQLException {
    return query("SELECT " + dialect.nowMillis, List.of(), row -> row.getLong(1)).get(0);
  }

  @Override
  public Backlog backlog() throws SQLException {
    return query(
            "SELECT COUNT(*), MIN(created_at), MAX(due_at) FROM "
                + table
                + " WHERE outbox_name = ? AND state <= "
                + OutboxRow.CLAIMED,
            List.of(name),
            row -> new Backlog(row.getLong(1), row.getLong(2), row.getLong(3)))
        .get(0);
  }

  @Override
  public List<OutboxRow> heads() throws SQLException {
    String sql = select + "state >= ? ORDER BY outbox_name, state, due_at LIMIT 1";
    List<OutboxRow> heads = new ArrayList<>();
    long from = OutboxRow.NEW;
    while (heads.size() < BATCH
        && heads.addAll(query(sql, List.of(name, from), OutboxTable::row))) {
      from = heads.get(heads.size() - 1).state() + 1;
    }
    return heads;
  }

  @Override
  public List<OutboxRow> due(long state, long dueBy, boolean latestFirst) throws SQLException {
    String order = "outbox_name%1$s, state%1$s, due_at%1$s".formatted(latestFirst ? " DESC" : "");
    return query(
        select + "state = ? AND due_at <= ? ORDER BY " + order + " LIMIT " + BATCH,
        List.of(name, state, dueBy),
        OutboxTable::row);
  }

  @Override
  public int claim(List<byte[]> ids, long state, long dueBy, long until) throws SQLException {
    return change(
        update() + " state = ? AND due_at <= ? AND", ids, OutboxRow.CLAIMED, until, state, dueBy);
  }

  @Override
  public void mark(List<byte[]> ids, long state, long dueAt) throws SQLException {
    change(update(), ids, state, dueAt);
  }

  @Override
  public void delete(List<byte[]> ids, long state) throws SQLException {
    change(dialect.deleteFrom(table) + " WHERE state = ? AND", ids, state);
  }

  private String update() {
    return "UPDATE " + dialect.byPrimaryKey(table) + " SET state = ?, due_at = ? WHERE";
  }

  private int change(String start, List<byte[]> ids, Object... values) throws SQLException {
    // Padding to a power of two keeps the driver's statement cache from filling with variants.
    int size = Integer.highestOneBit(2 * ids.size() - 1);
    List<Object> parameters = new ArrayList<>(List.of(values));
    parameters.addAll(ids);
    parameters.addAll(Collections.nCopies(size - ids.size(), ids.get(0)));
    return execute(
        start + " id IN (?" + ", ?".repeat(size - 1) + ")",
        parameters,
        PreparedStatement::executeUpdate);
  }

  private static OutboxRow row(ResultSet row) throws SQLException {
    return new OutboxRow(
        row.getBytes(1), row.getString(2), row.getBytes(3), row.getLong(4), row.getLong(5));
  }

  private <T> List<T> query(String sql, List<Object> parameters, SqlFunction<ResultSet, T> mapper)
      throws SQLException {
    return execute(
        sql,
        parameters,
        statement -> {
          try (ResultSet result = statement.executeQuery()) {
            List<T> rows = new ArrayList<>();
            while (result.next()) {
              rows.add(mapper.apply(result));
            }
            return rows;
          }
        });
  }

  private <T> T execute(
      String sql, List<Object> parameters, SqlFunction<PreparedStatement, T> action)
      throws SQLException {
    try (Connection connection = dataSource.getConnection();
        RelaySettings settings = new RelaySettings(connection);
        PreparedStatement statement = settings.prepare(sql)) {
      for (int i = 0; i < parameters.size(); i++) {
        statement.setObject(i + 1, parameters.get(i));
      }
      return action.apply(statement);
    }
  }

  /** Adjusts a pooled connection for one statement, and restores it. */
  private final class RelaySettings implements AutoCloseable {
    private final Connection connection;
    private final boolean autoCommit;
    private final int networkTimeout;

    RelaySettings(Connection connection) throws SQLException {
      this.connection = connection;
      this.autoCommit = connection.getAutoCommit();
      this.networkTimeout = connection.getNetworkTimeout();
    }

    PreparedStatement prepare(String sql) throws SQLException {
      // Without it, a database that vanished in a failover would stall the relay indefinitely.
      connection.setNetworkTimeout(Runnable::run, 2 * TIMEOUT_SECONDS * 1000);
      if (!autoCommit) {
        connection.setAutoCommit(true);
      }
      if (!dialect.suitsRelay(isolation)) {
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      }
      PreparedStatement statement = connection.prepareStatement(sql);
      // H2 would keep the timeout for the connection's next user.
      if (dialect != OutboxDialect.H2) {
        statement.setQueryTimeout(TIMEOUT_SECONDS);
      }
      return statement;
    }

    @Override
    public void close() throws SQLException {
      if (!dialect.suitsRelay(isolation)) {
        connection.setTransactionIsolation(isolation);
      }
      if (!autoCommit) {
        connection.setAutoCommit(false);
      }
      connection.setNetworkTimeout(Runnable::run, networkTimeout);
    }
  }

  private interface SqlFunction<A, R> {
    R apply(A argument) throws SQLException;
  }
}
