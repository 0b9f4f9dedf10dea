/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests fenced writes and the outbox on MySQL and MariaDB, where statements take gap locks. */
abstract class InnoDbContract extends FencedWritesContract {
  private static final String OWNER = "a".repeat(32);

  abstract String url();

  /** Runs the outbox contract as a nested class, so that it shares the database server. */
  @Nested
  final class Outboxes extends OutboxContract {
    /** Connects with a short lock timeout, so that a blocked statement fails the test. */
    @Override
    Connection connect() throws SQLException {
      return DriverManager.getConnection(impatient());
    }

    @Override
    String setTimeZone() {
      return "SET time_zone = '+09:00'";
    }

    @Test
    void outboxUpdateOfANonexistentRow_takesNoGapLockThatBlocksInserts() throws Exception {
      tx.invalidate(cache, "a");
      connection.commit();
      OutboxRow kept =
          new OutboxTable(pool.dataSource(), table, "shop").findFirstDuePerState().get(0);
      try (Connection patient = InnoDbContract.this.connect();
          Statement holder = connection.createStatement()) {
        OutboxTable store =
            new OutboxTable(new OneConnectionPool(patient).dataSource(), table, "shop");
        // Lock the row, so that the relay blocks in the middle of its update.
        holder.execute(
            "SELECT 1 FROM %s WHERE id = X'%s' FOR UPDATE"
                .formatted(table, HexFormat.of().formatHex(kept.id())));
        FutureTask<Void> marking =
            new FutureTask<>(() -> {
              store.updateState(List.of(new byte[16], kept.id()), OutboxRow.REPEATS_FINISHED, 0);
              return null;
            });
        new Thread(marking).start();
        try {
          // The server refreshes this table only after 100 ms without a reader.
          Awaitility.await()
              .pollInterval(Duration.ofMillis(200))
              .atMost(Duration.ofSeconds(30))
              .until(
                  () -> count("information_schema.innodb_trx WHERE trx_state = 'LOCK WAIT'") > 0);
          byte[] neighbor = new byte[16];
          neighbor[15] = 1;
          store.insert(pooled, List.of(new OutboxRow(neighbor, "posts", kept.payload(), 0, 0)), 0);
        } finally {
          connection.rollback();
          marking.get();
        }
      }
      assertThat(count(table + " WHERE state = " + OutboxRow.REPEATS_FINISHED)).isOne();
    }
  }

  private String impatient() {
    return url() + "&sessionVariables=innodb_lock_wait_timeout=1,lock_wait_timeout=1";
  }

  @Override
  Connection connect() throws SQLException {
    return DriverManager.getConnection(url());
  }

  @Override
  boolean locksGaps() {
    return true;
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        Connection.TRANSACTION_READ_UNCOMMITTED,
        Connection.TRANSACTION_READ_COMMITTED,
        Connection.TRANSACTION_REPEATABLE_READ,
        Connection.TRANSACTION_SERIALIZABLE
      })
  void firstFencedWritesToDifferentKeys_inTwoOpenTransactions_doNotBlockEachOther(int isolation)
      throws SQLException {
    FencedRow board = FencedRow.in("board").key("region", "day").build();
    try (Connection one = DriverManager.getConnection(impatient());
        Connection two = DriverManager.getConnection(impatient())) {
      int day = 0;
      for (Connection each : List.of(one, two)) {
        each.setTransactionIsolation(isolation);
        each.setAutoCommit(false);
        day++;
        assertThat(FenceTable.create().pass(each, "order-" + day, 1, OWNER).accepted()).isTrue();
        assertThat(board.write(each, 1, OWNER, List.of("eu", day), List.of()).accepted()).isTrue();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "useAffectedRows,true",
    "useAffectedRows,false",
    "useServerPrepStmts,true",
    "useServerPrepStmts,false"
  })
  void repeatedWriteWithTheSameToken_withUseAffectedRowsOrServerPrepStmts_isAccepted(
      String setting, boolean autoCommit) throws SQLException {
    FencedRow row = FencedRow.in("board").key("region", "day").build();
    try (Connection connection = DriverManager.getConnection(url() + "&" + setting + "=true")) {
      connection.setAutoCommit(autoCommit);
      for (long token : new long[] {2, 2, 1}) {
        assertThat(row.write(connection, token, OWNER, List.of("eu", 1), List.of()).accepted())
            .isEqualTo(token == 2);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void write_keyThatNonStrictSqlModeWouldTruncate_isRejectedAndChangesNoRow(
      boolean autoCommit, boolean prepared) throws SQLException {
    FencedRow board = FencedRow.in("board").key("region", "day").values("posts").build();
    String longest = "r".repeat(20);
    try (Connection connection =
            DriverManager.getConnection(url() + "&useServerPrepStmts=" + prepared);
        Statement sql = connection.createStatement()) {
      sql.execute("SET sql_mode = ''");
      connection.setAutoCommit(autoCommit);
      board.write(connection, 1, OWNER, List.of(longest, 1), List.of("kept"));
      for (List<?> key :
          List.of(List.of(longest + "x", 1), List.of(longest + "x", 2), List.of("eu", 1L << 40))) {
        assertThatThrownBy(() -> board.write(connection, 2, OWNER, key, List.of("other")))
            .isInstanceOf(SQLDataException.class)
            .hasMessageContainingAll(key.toString(), "does not fit");
      }
      assertThat(rows(connection, "board")).isOne();
      assertThat(rows(connection, "board WHERE posts = 'kept' AND fence = 1")).isOne();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void write_autoIncrementKey_insertsTheRow(boolean autoCommit) throws SQLException {
    try (Connection connection = connect();
        Statement sql = connection.createStatement()) {
      sql.execute("ALTER TABLE board ADD id BIGINT AUTO_INCREMENT UNIQUE");
      connection.setAutoCommit(autoCommit);
      FencedRow board = FencedRow.in("board").key("id").values("region", "day").build();
      assertThat(board.write(connection, 1, OWNER, List.of(7), List.of("eu", 1)).accepted())
          .isTrue();
      assertThat(rows(connection, "board WHERE id = 7")).isOne();
    }
  }

  @Test
  void mysqlMigration_keepsTokensAndMakesNamesCaseSensitive() throws SQLException {
    FenceTable table = FenceTable.create();
    try (Connection connection = connect();
        Statement sql = connection.createStatement()) {
      sql.execute("DROP TABLE paddock_fence");
      sql.execute(
          "CREATE TABLE paddock_fence (resource VARCHAR(200) NOT NULL PRIMARY KEY, token BIGINT NOT NULL, owner CHAR(32) NOT NULL)");
      connection.setAutoCommit(false);
      assertThat(table.pass(connection, "café", 20, OWNER).accepted()).isTrue();
      assertThat(table.pass(connection, "Café", 10, OWNER).accepted()).isFalse();
      connection.commit();
      sql.execute(table.mysqlMigration());
      sql.execute(table.mysqlMigration());
      assertThat(table.pass(connection, "café", 19, OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "Café", 10, OWNER).accepted()).isTrue();
    }
  }
}
