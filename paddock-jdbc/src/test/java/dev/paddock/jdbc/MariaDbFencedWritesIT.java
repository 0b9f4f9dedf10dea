/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** On a real MariaDB, or on the scratch MySQL database that {@code -Dpaddock.mysql.url} names. */
@Tag("ci")
final class MariaDbFencedWritesIT extends FencedWritesContract {
  private static final String OWNER = "a".repeat(32);
  private static MariaDbProcess server;
  private static String url = System.getProperty("paddock.mysql.url");

  @BeforeAll
  static void startServer() throws IOException, InterruptedException {
    if (url != null) {
      return;
    }
    Assumptions.assumeTrue(
        MariaDbProcess.isInstalled(),
        "mariadbd and mariadb-install-db are not on the PATH: install mariadb-server");
    server = MariaDbProcess.start();
    url = server.url();
  }

  @AfterAll
  static void stopServer() throws IOException, InterruptedException {
    if (server != null) {
      server.stop();
    }
  }

  /** Nested to share the server. */
  @Nested
  final class Outboxes extends OutboxContract {
    @Override
    Connection connect() throws SQLException {
      return MariaDbFencedWritesIT.this.connect();
    }

    @Override
    String setTimeZone() {
      return "SET time_zone = '+09:00'";
    }
  }

  @Override
  Connection connect() throws SQLException {
    return DriverManager.getConnection(url);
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
  void newResources_inOpenTransactions_doNotBlockEachOther(int isolation) throws SQLException {
    FencedRow board = FencedRow.in("board").key("region", "day").build();
    String impatient = url + "&sessionVariables=innodb_lock_wait_timeout=1";
    try (Connection one = DriverManager.getConnection(impatient);
        Connection two = DriverManager.getConnection(impatient)) {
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
  void repeatedWrite_withDriverSetting_isAccepted(String setting, boolean autoCommit)
      throws SQLException {
    FencedRow row = FencedRow.in("board").key("region", "day").build();
    try (Connection connection = DriverManager.getConnection(url + "&" + setting + "=true")) {
      connection.setAutoCommit(autoCommit);
      for (long token : new long[] {2, 2, 1}) {
        assertThat(row.write(connection, token, OWNER, List.of("eu", 1), List.of()).accepted())
            .isEqualTo(token == 2);
      }
    }
  }

  @Test
  void migration_keepsTokensAndSeparatesNames() throws SQLException {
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
