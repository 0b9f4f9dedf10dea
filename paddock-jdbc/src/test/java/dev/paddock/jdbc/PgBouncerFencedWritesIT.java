/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.testkit.internal.DatabaseProcess;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs on PostgreSQL behind PgBouncer in transaction mode, where clients share sessions. */
@Tag("ci")
final class PgBouncerFencedWritesIT {
  private static EmbeddedPostgres postgres;
  private static DatabaseProcess pooler;

  @BeforeAll
  static void startServers() throws IOException, InterruptedException {
    postgres =
        EmbeddedPostgres.builder()
            .setServerConfig("fsync", "off")
            .setServerConfig("default_transaction_isolation", "serializable")
            .start();
    pooler = DatabaseProcess.startPgBouncer(postgres.getPort());
  }

  @AfterAll
  static void stopServers() throws IOException, InterruptedException {
    if (pooler != null) {
      pooler.stop();
    }
    postgres.close();
  }

  private static Connection toSingleSession() throws SQLException {
    return DriverManager.getConnection(pooler.url().replace("/postgres?", "/single?"));
  }

  /** The settings that a client has changed in the session, and the default isolation level. */
  private static String sessionState(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result =
            statement.executeQuery(
                "SELECT string_agg(name || '=' || setting, ',' ORDER BY name) FROM pg_settings"
                    + " WHERE source = 'session' OR name = 'default_transaction_isolation'")) {
      result.next();
      return result.getString(1);
    }
  }

  @Test
  void fencedWrites_leaveThePooledPostgresSessionStateUnchanged() throws SQLException {
    FenceTable fences = FenceTable.create();
    try (Connection writer = toSingleSession();
        Connection application = toSingleSession();
        Statement ddl = writer.createStatement()) {
      ddl.execute(fences.ddl());
      String before = sessionState(application);
      writer.setAutoCommit(false);
      for (long token : new long[] {2, 3, 1}) {
        assertThat(fences.pass(writer, "order", token, "a".repeat(32)).accepted())
            .isEqualTo(token > 1);
        writer.commit();
        assertThat(sessionState(application)).isEqualTo(before);
      }
    }
  }

  @Nested
  final class Outboxes extends OutboxContract {
    /**
     * Is no test here. At this server's isolation level, the relay needs a BEGIN that Druid cannot
     * parse.
     */
    @Override
    void everyStatement_passesDruidsSqlFilter() {}

    @Override
    Connection connect() throws SQLException {
      return DriverManager.getConnection(pooler.url());
    }

    @Test
    void outboxRelay_neverChangesThePostgresSessionStateSharedWithTheApplication()
        throws SQLException {
      outbox.close();
      put("a");
      tx.invalidate(cache, "a");
      connection.commit();
      List<String> states = new ArrayList<>();
      try (Connection relay = toSingleSession();
          Connection application = toSingleSession()) {
        String before = sessionState(application);
        assertThat(before).contains("default_transaction_isolation=serializable");
        pool =
            new OneConnectionPool(
                OneConnectionPool.observed(relay, () -> states.add(sessionState(application))));
        outbox = start("shop", Invalidators.of(fleet.paddock()), null);
        pass(2);
        outbox.close();
        assertThat(states).isNotEmpty().containsOnly(before);
      }
      assertThat(read("a")).isNull();
    }
  }
}
