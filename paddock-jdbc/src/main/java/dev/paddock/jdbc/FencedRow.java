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
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes a table row only if the writer's fencing token is current, so that a lock holder whose
 * lease has expired cannot overwrite its successor's data.
 *
 * <pre>{@code
 * FencedRow tally = FencedRow.in("tally").key("id").values("total").build();
 * if (tally.claim(connection, lease, List.of(id)).accepted()) {
 *   long total = readTotal(connection, id);
 *   if (!tally.write(connection, lease, List.of(id), List.of(total + 1)).accepted()) {
 *     // A later holder has claimed or written this row.
 *   }
 * }
 * }</pre>
 *
 * <p>If the new values depend on the old ones, call {@link #claim} before you read them.
 *
 * <p>The table needs two nullable columns: {@code fence BIGINT} and {@code fence_owner CHAR(32)}. A
 * write is accepted if its token is higher than the row's, or equal and from the same lease. One
 * statement compares and writes, and a missing row is inserted. The fence does not stop other SQL
 * from changing the row, and deleting a row deletes its token, so an earlier holder can insert it
 * again. To protect several rows or tables, or rows that you delete, use {@link FenceTable}.
 *
 * <p>Supports PostgreSQL, MySQL, MariaDB and H2. Writes join the connection's transaction at any
 * isolation level, and a serialization failure is an ordinary {@link SQLException}. In a
 * transaction on MySQL or MariaDB, the statement is an {@code INSERT ... ON DUPLICATE KEY UPDATE},
 * which avoids gap-lock deadlocks but fires {@code BEFORE INSERT} triggers and may consume
 * auto-increment values for existing rows too. A rejected write fires update triggers with
 * unchanged values. If a server without a strict {@code sql_mode} would cut a key that is too long,
 * the call throws {@link SQLDataException} and writes nothing.
 *
 * <p>Instances are immutable and thread-safe. Statements run on the calling thread.
 */
public final class FencedRow {
  /** Allows only plain identifiers, because names are concatenated into SQL. */
  private static final Pattern IDENTIFIER =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_$]*(?:\\.[A-Za-z_][A-Za-z0-9_$]*)*");

  private static final String INTEGRITY_VIOLATION_SQL_STATE = "23";
  private static final String NULL_VIOLATION_SQL_STATE = "23502";
  private static final int MAX_ATTEMPTS = 5;

  private final String table;
  private final List<String> keyColumns;
  private final List<String> valueColumns;
  private final FencedRowSql sql;

  private final FencedRow fenceOnlyWriter;

  private FencedRow(
      String table,
      List<String> keyColumns,
      List<String> valueColumns,
      String fence,
      String owner) {
    this.table = table;
    this.keyColumns = keyColumns;
    this.valueColumns = valueColumns;
    this.sql = FencedRowSql.of(table, keyColumns, valueColumns, fence, owner);
    this.fenceOnlyWriter =
        valueColumns.isEmpty() ? this : new FencedRow(table, keyColumns, List.of(), fence, owner);
  }

  /**
   * Starts building a writer for a table.
   *
   * @param table the unquoted table name, optionally with a schema
   * @throws IllegalArgumentException if the name has characters other than letters, digits, {@code
   *     _} and {@code $}
   */
  public static Builder in(String table) {
    return new Builder(checkIdentifier(table, "table"));
  }

  private static String checkIdentifier(String name, String what) {
    if (!IDENTIFIER.matcher(requireNonNull(name, what)).matches()) {
      throw new IllegalArgumentException(
          "the name of a "
              + what
              + " may contain only letters, digits, _, $ and dots between parts, but is \""
              + name
              + "\"");
    }
    return name;
  }

  /** Names the columns of a {@link FencedRow}. Not thread-safe. */
  public static final class Builder {
    private final String table;
    private final List<String> keys = new ArrayList<>();
    private final List<String> values = new ArrayList<>();
    private String tokenColumn = "fence";
    private String ownerColumn = "fence_owner";

    private Builder(String table) {
      this.table = table;
    }

    /**
     * Adds key columns. At least one is required, and together they need a unique constraint.
     *
     * @throws IllegalArgumentException if a name is not a plain SQL identifier
     */
    public Builder key(String... columns) {
      for (String column : columns) {
        keys.add(checkIdentifier(column, "column"));
      }
      return this;
    }

    /**
     * Adds the columns that each write sets.
     *
     * @throws IllegalArgumentException if a name is not a plain SQL identifier
     */
    public Builder values(String... columns) {
      for (String column : columns) {
        values.add(checkIdentifier(column, "column"));
      }
      return this;
    }

    /**
     * Sets the names of the two fence columns.
     *
     * @param token the {@code BIGINT} column for the token; {@code fence} by default
     * @param uniqueId the column for the lease's 32-character id; {@code fence_owner} by default
     * @throws IllegalArgumentException if a name is not a plain SQL identifier
     */
    public Builder fence(String token, String uniqueId) {
      tokenColumn = checkIdentifier(token, "column");
      ownerColumn = checkIdentifier(uniqueId, "column");
      return this;
    }

    /**
     * Returns the writer, without accessing the database.
     *
     * @throws IllegalStateException if no key column was added
     */
    public FencedRow build() {
      if (keys.isEmpty()) {
        throw new IllegalStateException(
            "no key of " + table + " was set: call key(\"id\") with its unique columns");
      }
      return new FencedRow(table, List.copyOf(keys), List.copyOf(values), tokenColumn, ownerColumn);
    }
  }

  /**
   * Rejects earlier lock holders from now on, without changing the row's values. Call it before you
   * read a row that you will write. Otherwise a stale holder can write between your read and your
   * write, and its update is lost.
   *
   * <p>A claim sets only the two fence columns. The database treats that as an update, so triggers
   * and {@code ON UPDATE} clauses run.
   *
   * <p>A missing row is inserted with its key, its fence and the defaults of the other columns, so
   * your read must accept that row. To hide it from other connections, claim and write in one
   * transaction, and roll back if you write nothing. If the table cannot have such a row, use
   * {@link FenceTable}. Without a strict {@code sql_mode}, MySQL and MariaDB fill {@code NOT NULL}
   * columns that have no default with zero or an empty string.
   *
   * @param connection the claim joins its transaction, if it has one
   * @param lease supplies the token; it is not checked for expiry
   * @param key the values of the key columns, in order; none may be null
   * @return rejected if a later holder has claimed or written the row
   * @throws SQLException if a statement fails, or the row is missing and a {@code NOT NULL} column
   *     has no default
   * @throws IllegalArgumentException if the number of key values is wrong, or one is null
   * @throws IllegalStateException if the key matches several rows; roll back and add a unique
   *     constraint
   */
  public FenceOutcome claim(Connection connection, Lease lease, List<?> key) throws SQLException {
    // If the row is missing, insert it to hold the token. Without the row, a stale holder could
    // still insert its own, and so win over the current holder. The current holder's write would
    // also have to remember that the claim found no row. NOT NULL columns get no made-up values,
    // because the application would read them as data.
    //
    // A gap lock cannot replace the insert, because it needs InnoDB and ends at the commit. A
    // second table for tokens would not work either, because every insert would have to check it
    // atomically. Users would also have to create the table in a migration, because DDL at runtime
    // commits the transaction on MySQL and H2.
    try {
      return fenceOnlyWriter.write(connection, lease, key, List.of());
    } catch (SQLException e) {
      if (!NULL_VIOLATION_SQL_STATE.equals(e.getSQLState())
          && !MySqlDialect.isMissingDefaultError(e)) {
        throw e;
      }
      throw new SQLException(
          "cannot claim the missing row "
              + key
              + " of "
              + table
              + ", because a NOT NULL column has no default: give it one, insert the row first, or"
              + " use FenceTable. "
              + e.getMessage(),
          e.getSQLState(),
          e.getErrorCode(),
          e);
    }
  }

  /**
   * Updates or inserts a row, unless a later lock holder has claimed or written it.
   *
   * @param connection the write joins its transaction, if it has one
   * @param lease supplies the token; it is not checked for expiry
   * @param key the values of the key columns, in order; none may be null
   * @param columns the values of the other columns, in order; they may be null
   * @return whether the row was written
   * @throws SQLException if a statement fails, or the key does not fit its columns
   * @throws IllegalArgumentException if the number of values is wrong, or a key value is null
   * @throws IllegalStateException if the key matches several rows; roll back and add a unique
   *     constraint
   */
  public FenceOutcome write(
      Connection connection, Lease lease, List<?> key, List<? extends @Nullable Object> columns)
      throws SQLException {
    return write(connection, lease.fencingToken(), lease.uniqueId(), key, columns);
  }

  /**
   * Like {@link #write(Connection, Lease, List, List)}, for a token that was received from another
   * process.
   *
   * @param connection the write joins its transaction, if it has one
   * @param token the {@linkplain Lease#fencingToken fencing token}
   * @param uniqueId the lease's {@linkplain Lease#uniqueId unique id}
   * @param key the values of the key columns, in order; none may be null
   * @param columns the values of the other columns, in order; they may be null
   * @return whether the row was written
   * @throws SQLException if a statement fails, or the key does not fit its columns
   * @throws IllegalArgumentException if the number of values is wrong, a key value is null, or the
   *     token is less than 1
   * @throws IllegalStateException if the key matches several rows; roll back and add a unique
   *     constraint
   */
  public FenceOutcome write(
      Connection connection,
      long token,
      String uniqueId,
      List<?> key,
      List<? extends @Nullable Object> columns)
      throws SQLException {
    requireNonNull(connection, "connection");
    requireNonNull(uniqueId, "uniqueId");
    if (token < 1) {
      throw new IllegalArgumentException("a fencing token is at least 1, is " + token);
    }
    checkColumnCount("key", keyColumns, key);
    checkColumnCount("value", valueColumns, columns);
    for (int i = 0; i < keyColumns.size(); i++) {
      if (key.get(i) == null) {
        throw new IllegalArgumentException(
            "key column " + keyColumns.get(i) + " of " + table + " must not be null");
      }
    }
    boolean mysql = MySqlDialect.isUsedBy(connection);
    if (mysql && !connection.getAutoCommit()) {
      FenceOutcome outcome = upsert(connection, token, uniqueId, key, columns);
      if (outcome != null) {
        return outcome;
      }
    }
    boolean wasOurs = false;
    SQLException violation = null;
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (update(connection, token, uniqueId, key, columns)) {
        return new FenceOutcome.Accepted(token);
      }
      // The first attempt may read an old token from a snapshot. Tokens only grow, so a rejection
      // is still correct. Later attempts use a locking read, which sees the current row.
      Fence fence = readFence(connection, key, attempt > 0);
      if (fence != null) {
        if (fence.rejects(token, uniqueId)) {
          return new FenceOutcome.Rejected(token, fence.token());
        }
        if (mysql && wasOurs) {
          // The row already has this lease's token, so the update matched it. With
          // useAffectedRows=true, MySQL reports 0 rows for an update that changes no value.
          return new FenceOutcome.Accepted(token);
        }
        wasOurs = fence.token() == token;
        continue;
      }
      if (violation != null) {
        // Our insert failed and the row is still missing, so a concurrent insert was not the cause.
        throw violation;
      }
      violation = insert(connection, mysql, token, uniqueId, key, columns);
      if (violation == null) {
        return new FenceOutcome.Accepted(token);
      }
    }
    throw new SQLException(
        "the row "
            + key
            + " of "
            + table
            + " could be neither updated nor inserted; check for a trigger, or a constraint"
            + " on other columns");
  }

  /** Upserts the row on MySQL or MariaDB. Returns null if a plain update must be tried instead. */
  private @Nullable FenceOutcome upsert(
      Connection connection,
      long token,
      String uniqueId,
      List<?> key,
      List<? extends @Nullable Object> columns)
      throws SQLException {
    try (PreparedStatement upsert = connection.prepareStatement(sql.mysqlUpsert())) {
      executeInsert(upsert, true, token, uniqueId, key, columns);
    } catch (SQLException e) {
      if (MySqlDialect.allowsUpdateFallback(e)) {
        return null;
      }
      throw e;
    }
    // Read the fence to learn the outcome, because update counts depend on driver settings. Use a
    // locking read, because a plain read could start the transaction's snapshot.
    Fence fence = readFence(connection, key, true);
    if (fence == null || fence.token() < token) {
      return null;
    }
    return fence.rejects(token, uniqueId)
        ? new FenceOutcome.Rejected(token, fence.token())
        : new FenceOutcome.Accepted(token);
  }

  private void requireAtMostOneRow(int rows) {
    if (rows > 1) {
      throw new IllegalStateException(
          "the key "
              + keyColumns
              + " of "
              + table
              + " identifies "
              + rows
              + " rows: roll back, and give it a unique constraint");
    }
  }

  private void checkColumnCount(String what, List<String> names, List<?> values) {
    if (names.size() != values.size()) {
      throw new IllegalArgumentException(
          table
              + " has the "
              + what
              + " columns "
              + names
              + ", but "
              + values.size()
              + " values were given");
    }
  }

  private boolean update(
      Connection connection,
      long token,
      String uniqueId,
      List<?> key,
      List<? extends @Nullable Object> columns)
      throws SQLException {
    try (PreparedStatement update = connection.prepareStatement(sql.update())) {
      int at = bind(update, 1, columns);
      update.setLong(at++, token);
      update.setString(at++, uniqueId);
      at = bind(update, at, key);
      update.setLong(at++, token);
      update.setLong(at++, token);
      update.setString(at, uniqueId);
      int rows = update.executeUpdate();
      requireAtMostOneRow(rows);
      return rows == 1;
    }
  }

  /** The fence columns of a row. The token is 0 if the row has never been fenced. */
  private record Fence(long token, @Nullable String uniqueId) {
    boolean rejects(long otherToken, String otherId) {
      return otherToken < token || (otherToken == token && !otherId.equals(uniqueId));
    }
  }

  /** Inserts the row. Returns the constraint violation, or null on success. */
  private @Nullable SQLException insert(
      Connection connection,
      boolean mysql,
      long token,
      String uniqueId,
      List<?> key,
      List<? extends @Nullable Object> columns)
      throws SQLException {
    // Set a savepoint, because some databases abort a transaction in which a statement fails.
    Savepoint before = connection.getAutoCommit() ? null : connection.setSavepoint();
    try (PreparedStatement insert =
        connection.prepareStatement(mysql ? sql.mysqlInsert() : sql.insert())) {
      executeInsert(insert, mysql, token, uniqueId, key, columns);
    } catch (SQLException e) {
      String state = e.getSQLState();
      if (state == null || !state.startsWith(INTEGRITY_VIOLATION_SQL_STATE)) {
        throw e;
      }
      if (before != null) {
        connection.rollback(before);
        connection.releaseSavepoint(before);
      }
      return e;
    }
    if (before != null) {
      connection.releaseSavepoint(before);
    }
    return null;
  }

  private void executeInsert(
      PreparedStatement insert,
      boolean mysql,
      long token,
      String uniqueId,
      List<?> key,
      List<? extends @Nullable Object> columns)
      throws SQLException {
    int at = bind(insert, bind(insert, 1, key), columns);
    insert.setLong(at++, token);
    insert.setString(mysql ? bind(insert, at, key) : at, uniqueId);
    try {
      insert.executeUpdate();
    } catch (SQLException e) {
      if (mysql && MySqlDialect.isKeyTruncationError(e)) {
        throw new SQLDataException(
            "the key %s does not fit the columns %s of %s, which would cut or round it"
                .formatted(key, keyColumns, table),
            e.getSQLState(),
            e.getErrorCode(),
            e);
      }
      throw e;
    }
  }

  private @Nullable Fence readFence(Connection connection, List<?> key, boolean forUpdate)
      throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(forUpdate ? sql.select() + " FOR UPDATE" : sql.select())) {
      bind(select, 1, key);
      try (ResultSet row = select.executeQuery()) {
        Fence found = null;
        int rows = 0;
        for (; row.next(); rows++) {
          found = new Fence(row.getLong(1), row.getString(2));
        }
        requireAtMostOneRow(rows);
        return found;
      }
    }
  }

  private static int bind(
      PreparedStatement statement, int from, List<? extends @Nullable Object> parameters)
      throws SQLException {
    int at = from;
    for (Object parameter : parameters) {
      statement.setObject(at++, parameter);
    }
    return at;
  }
}
