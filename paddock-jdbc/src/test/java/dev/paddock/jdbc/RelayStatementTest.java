/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static dev.paddock.jdbc.OneConnectionPool.replacing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class RelayStatementTest {
  @Test
  void close_whenASettingCannotBeRestored_abortsTheConnection() throws SQLException {
    try (Connection real = DriverManager.getConnection("jdbc:h2:mem:")) {
      real.setAutoCommit(false);
      AtomicBoolean aborted = new AtomicBoolean();
      Connection watched =
          replacing(Connection.class, real, "abort", () -> aborted.getAndSet(true));
      Connection refusing =
          replacing(
              Connection.class,
              watched,
              "setAutoCommit",
              () -> {
                throw new SQLException("refused");
              });
      var statement =
          new RelayStatement(refusing, OutboxDialect.H2, Connection.TRANSACTION_READ_COMMITTED);

      assertThatThrownBy(statement::close).hasMessage("refused");
      assertThat(aborted).isTrue();
    }
  }
}
