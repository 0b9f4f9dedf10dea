/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import dev.paddock.jdbc.Outbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** An H2 database with an outbox table. */
final class OutboxDatabase implements AutoCloseable {
  final DataSource dataSource =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");

  private final JdbcTemplate sql = new JdbcTemplate(dataSource);

  private OutboxDatabase() {}

  static OutboxDatabase empty() throws SQLException {
    OutboxDatabase database = new OutboxDatabase();
    Outbox.createTable(database.dataSource);
    return database;
  }

  /** Runs a saved SQL script, and shifts its timestamps so that the newest row is a minute old. */
  static OutboxDatabase restore(Path script) throws IOException {
    OutboxDatabase database = new OutboxDatabase();
    database.sql.execute(Files.readString(script));
    long last =
        database.sql.queryForObject("SELECT MAX(created_at) FROM paddock_outbox", Long.class);
    long shift = System.currentTimeMillis() - 60_000 - last;
    database.sql.update(
        "UPDATE paddock_outbox SET created_at = created_at + ?, due_at = due_at + ?", shift, shift);
    return database;
  }

  /** The state of each row: 0 if new, 1 if claimed by a relay, and higher once delivered. */
  List<Long> states() {
    return sql.queryForList("SELECT state FROM paddock_outbox", Long.class);
  }

  boolean isDelivered() {
    return states().stream().allMatch(state -> state > 1);
  }

  @Override
  public void close() {
    sql.execute("SHUTDOWN");
  }
}
