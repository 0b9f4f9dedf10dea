/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import com.alibaba.druid.pool.DruidDataSource;
import dev.paddock.jdbc.Outbox;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DatabaseTest {
  @ParameterizedTest
  @CsvSource({"DATABASE_TO_UPPER=false,''", "DATABASE_TO_LOWER=true,''", "MODE=MySQL,wall"})
  void outboxTable_inAnyLetterCaseOrBehindASqlFilter_isFoundAndWritable(
      String setting, String filters) throws SQLException {
    try (DruidDataSource pool = new DruidDataSource()) {
      pool.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";" + setting);
      pool.setTestWhileIdle(false);
      pool.setFilters(filters);
      Outbox.createTable(pool);

      Database database = Database.inspect("main", pool, "paddock_outbox");

      assertThat(database.outboxSchemas()).containsExactly(database.defaultSchema());
      assertThat(database.canRead("paddock_outbox")).isTrue();
      assertThat(database.canInsert("paddock_outbox")).isTrue();
      assertThat(database.canUpdate("paddock_outbox")).isTrue();
    }
  }
}
