/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.testkit.InMemoryPaddock;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the message of a failed start, which is all that Spring Boot's report prints. */
final class OutboxStartupTest {
  @AutoClose private final InMemoryPaddock fleet = InMemoryPaddock.create();

  private void start(DataSource source) {
    Outbox.newBuilder("shop", source, fleet.paddock()).build().close();
  }

  private static DataSource failingWith(SQLException error) {
    return (DataSource)
        Proxy.newProxyInstance(
            OutboxStartupTest.class.getClassLoader(),
            new Class<?>[] {DataSource.class},
            (proxy, method, arguments) -> {
              throw error;
            });
  }

  @Test
  void wrongPassword_saysThatTheLoginWasRefused() throws SQLException {
    try (Connection owner = DriverManager.getConnection("jdbc:h2:mem:login", "shop", "right")) {
      JdbcDataSource source = new JdbcDataSource();
      source.setURL(owner.getMetaData().getURL());
      source.setUser("shop");
      source.setPassword("mistyped");

      assertThatThrownBy(() -> start(source))
          .hasMessageContainingAll("cannot reach its database", "the login was refused")
          .hasMessageNotContaining("mistyped");
    }
  }

  @Test
  void poolThatTimesOut_namesTheErrorBehindIt() {
    var timeout =
        new SQLTransientConnectionException(
            "Connection is not available",
            new SQLException("password authentication failed", "28P01"));

    assertThatThrownBy(() -> start(failingWith(timeout)))
        .hasMessageContainingAll("the login was refused", "28P01")
        .hasCause(timeout);
  }

  @ParameterizedTest
  @CsvSource({"3D000", "42000"})
  void unknownDatabase_isNamedAsTheReason(String state) {
    assertThatThrownBy(() -> start(failingWith(new SQLException("no such database", state))))
        .hasMessageContainingAll("the database is unknown", state);
  }

  @Test
  void refusalWhileCheckingTheTable_isNotQuoted() {
    AtomicInteger attempts = new AtomicInteger();
    DataSource source =
        OneConnectionPool.replacing(
            DataSource.class,
            null,
            "getConnection",
            () -> {
              if (attempts.getAndIncrement() > 0) {
                throw new SQLException("Access denied for user shop:s3cret", "28000");
              }
              return DriverManager.getConnection("jdbc:h2:mem:");
            });

    assertThatThrownBy(() -> start(source))
        .hasMessageContaining("the login was refused")
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void poolTimeout_namesBothPossibleReasons() {
    var timeout = new SQLTransientConnectionException("request timed out after 30000ms");

    assertThatThrownBy(() -> start(failingWith(timeout)))
        .hasMessageContaining("all connections are in use, or the database does not answer");
  }

  @Test
  void refusedConnection_namesItsCause() {
    var refused = new SQLException("Connection refused", "08001", new ConnectException());

    assertThatThrownBy(() -> start(failingWith(refused)))
        .hasMessageEndingWith("(SQLState 08001), caused by java.net.ConnectException");
  }

  @ParameterizedTest
  @CsvSource({
    "08001, No suitable driver for jdbc:other://db/shop?user=shop&password=s3cret",
    "08001, No suitable driver for jdbc:other://db;databaseName=My Shop;PWD=my s3cret",
    "08001, No suitable driver for postgres://shop:s3cret@db/shop",
    "08001, Failed to parse the host:port pair shop:s3cret",
    "3D000, FATAL: database shop;password=s3cret does not exist",
    "42000, Unknown database shop&password=s3cret",
    "28000, Access denied for user shop:s3cret",
    ", Incorrect port value : s3cret@db"
  })
  void urlOrAPartOfItThatTheErrorQuotes_isHidden(String state, String message) {
    assertThatThrownBy(() -> start(failingWith(new SQLException(message, state))))
        .hasMessageContaining("java.sql.SQLException")
        .hasMessageNotContaining("s3cret");
  }
}
