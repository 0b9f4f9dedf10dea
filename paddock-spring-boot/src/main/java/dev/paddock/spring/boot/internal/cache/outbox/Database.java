/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * The database behind a non-routing {@code DataSource}. MySQL's databases count as schemas here.
 *
 * @param label the name to use in warnings and meters, where a URL could reveal a password
 * @param url may contain a password, so it is only ever compared
 * @param outboxSchemas the schemas that have an outbox table; empty if the table's name includes a
 *     schema
 */
record Database(
    String label,
    DataSource dataSource,
    String url,
    String user,
    String defaultSchema,
    Set<String> outboxSchemas) {

  static Map<String, DataSource> expandRoutingDataSources(Map<String, DataSource> sources) {
    Map<String, DataSource> targets = new LinkedHashMap<>();
    sources.forEach((label, source) -> collectTargets(label, source, targets));
    return targets;
  }

  private static void collectTargets(
      String label, DataSource source, Map<String, DataSource> targets) {
    DataSource inner = source;
    while (inner instanceof DelegatingDataSource proxy) {
      inner = proxy.getTargetDataSource();
    }
    int before = targets.size();
    if (inner instanceof AbstractRoutingDataSource routing) {
      DataSource standard = routing.getResolvedDefaultDataSource();
      if (standard != null) {
        collectTargets(label, standard, targets);
      }
      try {
        routing
            .getResolvedDataSources()
            .forEach((key, target) -> collectTargets(label + "." + key, target, targets));
      } catch (IllegalStateException notResolved) {
        // This routing data source does not list its targets, so treat it as a single database.
      }
    }
    if (targets.size() == before && !targets.containsValue(source)) {
      targets.put(label, source);
    }
  }

  static Database inspect(String label, DataSource source, String table) throws SQLException {
    try (Connection connection = source.getConnection()) {
      Set<String> schemas = new TreeSet<>();
      try (PreparedStatement query =
          connection.prepareStatement(
              // H2 with DATABASE_TO_UPPER=false knows these names only in upper case.
              "SELECT TABLE_SCHEMA FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME IN (?, ?, ?)")) {
        query.setString(1, table);
        query.setString(2, table.toLowerCase(Locale.ROOT));
        query.setString(3, table.toUpperCase(Locale.ROOT));
        try (ResultSet rows = query.executeQuery()) {
          while (rows.next()) {
            schemas.add(rows.getString(1));
          }
        }
        String home = currentSchemaOf(connection);
        if (schemas.size() == 1 && !schemas.contains(home) && canResolveTable(connection, table)) {
          home = schemas.iterator().next();
        }
        return new Database(label, source, urlOf(connection), userOf(connection), home, schemas);
      } finally {
        rollBackUnlessAutoCommit(connection);
      }
    }
  }

  /** Returns whether the database finds the table, for example on PostgreSQL's search path. */
  private static boolean canResolveTable(Connection connection, String table) {
    try (PreparedStatement query =
        connection.prepareStatement("SELECT 1 FROM " + table + " WHERE 1 = 0")) {
      return query.execute();
    } catch (SQLException missing) {
      return false;
    }
  }

  static String urlOf(Connection connection) throws SQLException {
    return String.valueOf(connection.getMetaData().getURL());
  }

  /** Returns the user name without MySQL's {@code @host} suffix. Costs a round trip on MySQL. */
  static String userOf(Connection connection) throws SQLException {
    return String.valueOf(connection.getMetaData().getUserName()).replaceFirst("@[^@]*$", "");
  }

  boolean hasSameBaseUrl(Database other) {
    return url.split("\\?", 2)[0].equals(other.url.split("\\?", 2)[0]);
  }

  @Override
  public String toString() {
    return label;
  }

  /** Returns the current schema, or the catalog on MySQL. Costs a round trip on PostgreSQL. */
  static String currentSchemaOf(Connection connection) throws SQLException {
    String schema = connection.getSchema();
    return String.valueOf(schema != null ? schema : connection.getCatalog());
  }

  String outboxSchemaOf(Connection connection) throws SQLException {
    String schema = currentSchemaOf(connection);

    return outboxSchemas.contains(schema) ? schema : defaultSchema;
  }

  boolean canUpdate(String table) throws SQLException {
    return statementSucceeds("UPDATE " + table + " SET state = state WHERE 1 = 0", null);
  }

  boolean canInsert(String table) throws SQLException {
    return statementSucceeds(
        "INSERT INTO " + table + " SELECT * FROM " + table + " WHERE 1 = 0", null);
  }

  boolean canRead(String table) throws SQLException {
    return statementSucceeds("SELECT COUNT(*) FROM " + table + " WHERE 1 = 0", null);
  }

  boolean hasRows(String table, String outbox) throws SQLException {
    return statementSucceeds("SELECT 1 FROM " + table + " WHERE outbox_name = ? LIMIT 1", outbox);
  }

  /**
   * Returns whether a statement succeeds and, if it is a query, finds a row. Throws only if the
   * connection fails.
   */
  private boolean statementSucceeds(String sql, @Nullable String parameter) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      try (PreparedStatement statement = connection.prepareStatement(sql)) {
        if (parameter != null) {
          statement.setString(1, parameter);
        }
        return !statement.execute() || statement.getResultSet().next();
      } catch (SQLException refused) {
        return false;
      } finally {
        rollBackUnlessAutoCommit(connection);
      }
    }
  }

  private static void rollBackUnlessAutoCommit(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      connection.rollback();
    }
  }
}
