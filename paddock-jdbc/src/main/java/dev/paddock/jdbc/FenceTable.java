/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.util.Objects.requireNonNull;

import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * Protects a whole SQL transaction with a fencing token, so that a lock holder whose lease has
 * expired cannot overwrite its successor's work. One table stores the highest token of each
 * resource, and your own tables need no extra columns.
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * if (FenceTable.create().pass(connection, "order-17", lease).accepted()) {
 *   updateOrder(connection);
 *   connection.commit();
 * } else {
 *   connection.rollback();
 * }
 * }</pre>
 *
 * <p>{@link #pass} locks the resource's row until the transaction ends. Call it before you read or
 * write the protected data. It does not protect earlier statements, or stop writers that skip it.
 *
 * <p>Supports PostgreSQL, H2, and MySQL and MariaDB with InnoDB. Under PostgreSQL's {@code
 * REPEATABLE READ} and {@code SERIALIZABLE}, a transaction whose snapshot predates a later holder's
 * commit gets an {@link SQLException} instead of a rejection.
 *
 * <p>Instances are immutable and thread-safe. Statements run on the calling thread.
 */
public final class FenceTable {
  /** The default table name. */
  public static final String NAME = "paddock_fence";

  private static final int MAX_NAME_LENGTH = 200;
  private static final String RESOURCE_COLUMN_TYPE =
      "VARCHAR(" + MAX_NAME_LENGTH + ") " + MySqlDialect.EXACT_COLLATION + " NOT NULL";
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  private final String table;
  private final FencedRow row;

  private FenceTable(String table) {
    this.table = table;
    this.row = FencedRow.in(table).key("resource").fence("token", "owner").build();
  }

  /** Returns a fence on the table {@value #NAME}. The table must exist; see {@link #ddl}. */
  public static FenceTable create() {
    return named(NAME);
  }

  /**
   * Returns a fence on a table with another name.
   *
   * @param table the unquoted table name, optionally with a schema
   * @throws IllegalArgumentException if the name is not a plain SQL identifier
   */
  public static FenceTable named(String table) {
    return new FenceTable(table);
  }

  /** Returns the {@code CREATE TABLE} statement for your migrations, on any supported database. */
  public String ddl() {
    return "CREATE TABLE "
        + table
        + " (resource "
        + RESOURCE_COLUMN_TYPE
        + " PRIMARY KEY, token BIGINT NOT NULL, owner CHAR(32) NOT NULL)";
  }

  /**
   * Returns the statement that makes an existing table on MySQL 8.0.17, MariaDB 10.2 or later
   * compare resource names exactly. With the server's default collation, names that differ by case,
   * accents or trailing spaces share one fence, and Paddock logs a warning when a shared fence
   * rejects a write. The statement keeps all rows and can be repeated. Afterwards, a resource that
   * used to share another's row is unfenced until its next {@link #pass} or {@link #raiseFloor}.
   *
   * @return SQL for MySQL and MariaDB; other databases need no migration
   */
  public String mysqlMigration() {
    return "ALTER TABLE " + table + " MODIFY resource " + RESOURCE_COLUMN_TYPE;
  }

  /**
   * Checks a lease's fencing token and stores it if it is accepted. A token is accepted if it is
   * higher than the stored one, or equal and from the same lease. After a rejection, roll back.
   *
   * @param connection a connection with auto-commit off
   * @param resource the name of the protected data, up to 200 characters
   * @param lease supplies the token; it is not checked for expiry
   * @return whether the transaction may write
   * @throws SQLException if a statement fails
   * @throws IllegalArgumentException if the name is too long
   * @throws IllegalStateException if auto-commit is on, which would release the row lock
   *     immediately
   */
  public FenceOutcome pass(Connection connection, String resource, Lease lease)
      throws SQLException {
    return pass(connection, resource, lease.fencingToken(), lease.uniqueId());
  }

  /**
   * Like {@link #pass(Connection, String, Lease)}, for a token that was received from another
   * process.
   *
   * @param connection a connection with auto-commit off
   * @param resource the name of the protected data, up to 200 characters
   * @param token the {@linkplain Lease#fencingToken fencing token}
   * @param uniqueId the lease's {@linkplain Lease#uniqueId unique id}, which has 32 characters
   * @return whether the transaction may write
   * @throws SQLException if a statement fails
   * @throws IllegalArgumentException if the name is too long, or the token is less than 1
   * @throws IllegalStateException if auto-commit is on, which would release the row lock
   *     immediately
   */
  public FenceOutcome pass(Connection connection, String resource, long token, String uniqueId)
      throws SQLException {
    int length = requireNonNull(resource, "resource").codePointCount(0, resource.length());
    if (length > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "the name of a fenced resource may have up to %s characters, but has %s: %.40s..."
              .formatted(MAX_NAME_LENGTH, length, resource));
    }
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "auto-commit is on, so the fence of "
              + resource
              + " would be unlocked before anything is written: call setAutoCommit(false), or begin"
              + " a transaction");
    }
    FenceOutcome outcome = row.write(connection, token, uniqueId, List.of(resource), List.of());
    if (!outcome.accepted() && MySqlDialect.isUsedBy(connection)) {
      warnIfNamesCollide(connection, resource);
    }
    return outcome;
  }

  private void warnIfNamesCollide(Connection connection, String resource) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT resource FROM " + table + " WHERE resource = ? FOR UPDATE")) {
      select.setString(1, resource);
      try (ResultSet found = select.executeQuery()) {
        if (found.next() && !resource.equals(found.getString(1))) {
          LOGGER.log(
              System.Logger.Level.WARNING,
              "Resources {0} and {1} share a fence because of the table collation. Run: {2}",
              resource,
              found.getString(1),
              mysqlMigration());
        }
      }
    }
  }

  /**
   * Rejects all tokens up to and including a floor, once the transaction commits. A higher stored
   * token is kept. When you move to another lock store, pass {@link
   * dev.paddock.LeaseLock#tokenFloor} of the new token epoch to reject holders from the old store.
   *
   * @param connection a connection with auto-commit off
   * @param resource the name of the protected data, up to 200 characters
   * @param floor the highest token to reject
   * @throws SQLException if a statement fails
   * @throws IllegalArgumentException if the name is too long, or the floor is less than 1
   * @throws IllegalStateException if auto-commit is on
   */
  public void raiseFloor(Connection connection, String resource, long floor) throws SQLException {
    // Use an id that no lease has, so that a token equal to the floor is rejected too.
    String nobody = "-".repeat(32);
    if (!pass(connection, resource, floor, nobody).accepted()) {
      // If the stored token equals the floor, its lease could still write, so replace the owner.
      String sql = "UPDATE " + table + " SET owner = ? WHERE resource = ? AND token = ?";
      try (PreparedStatement update = connection.prepareStatement(sql)) {
        update.setString(1, nobody);
        update.setString(2, resource);
        update.setLong(3, floor);
        update.executeUpdate();
      }
    }
  }
}
