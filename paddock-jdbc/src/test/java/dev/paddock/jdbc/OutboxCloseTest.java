/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.testkit.InMemoryPaddock;
import dev.paddock.testkit.VirtualEnvironment;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Closes an outbox that has delivered a row, and has not yet marked it in the table. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class OutboxCloseTest {
  private final InMemoryPaddock fleet = InMemoryPaddock.virtual(1);
  private final VirtualEnvironment time = fleet.environment();
  private final String url = "jdbc:h2:mem:" + UUID.randomUUID();
  private final CompletableFuture<Void> databaseAnswers = new CompletableFuture<>();
  private volatile Runnable beforeConnecting = () -> {};
  private Connection connection;
  private Outbox outbox;

  @BeforeEach
  void deliverARow() throws SQLException {
    connection = DriverManager.getConnection(url);
    connection.setAutoCommit(false);
    DataSource source =
        OneConnectionPool.replacing(
            DataSource.class,
            null,
            "getConnection",
            () -> {
              beforeConnecting.run();
              return DriverManager.getConnection(url);
            });
    Outbox.createTable(source);
    outbox = Outbox.newBuilder("shop", source, fleet.paddock()).build();
    time.advance(Duration.ofMillis(1));
    Cache<String, String> cache = OutboxContract.posts(fleet.paddock()).build();
    OutboxTransaction tx = outbox.on(connection);
    tx.invalidate(cache, "a");
    connection.commit();
    assertThat(time.await(tx.afterCommitAsync(), Duration.ofMinutes(1))).isTrue();
    assertThat(unmarkedRows()).isOne();
  }

  @AfterEach
  void close() throws SQLException {
    databaseAnswers.complete(null);
    connection.close();
    fleet.close();
  }

  private int unmarkedRows() throws SQLException {
    try (Statement query = connection.createStatement();
        ResultSet count =
            query.executeQuery(
                "SELECT COUNT(*) FROM paddock_outbox WHERE state = " + OutboxRow.NEW)) {
      count.next();
      return count.getInt(1);
    }
  }

  @Test
  @Tag("ci")
  void silentDatabase_closeReturnsWithAWarning() throws SQLException {
    beforeConnecting = databaseAnswers::join;
    try (CapturedLog log = new CapturedLog()) {
      outbox.close();

      assertThat(log.text()).containsOnlyOnce("cannot mark its last rows");
      assertThat(unmarkedRows()).isOne();
    }
  }

  @Test
  void interruptBeforeTheClose_rowIsMarkedAndTheInterruptIsKept() throws SQLException {
    Thread.currentThread().interrupt();
    outbox.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(unmarkedRows()).isZero();
  }

  @Test
  void interruptDuringTheClose_rowIsMarkedAndTheInterruptIsKept() throws SQLException {
    beforeConnecting = Thread.currentThread()::interrupt;
    outbox.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(unmarkedRows()).isZero();
  }
}
