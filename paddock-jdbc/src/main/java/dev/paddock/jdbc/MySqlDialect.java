/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

final class MySqlDialect {
  /**
   * A collation that compares names exactly. MySQL executes the first SQL comment and MariaDB the
   * second; other databases skip both.
   */
  static final String EXACT_COLLATION =
      "/*!80017 CHARACTER SET utf8mb4 COLLATE utf8mb4_0900_bin */"
          + " /*M!100202 CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin */";

  /**
   * The error codes for a missing INSERT privilege, a column without a default, a view that is not
   * insertable, a trigger's error and a violated CHECK constraint.
   */
  private static final Set<Integer> CANNOT_INSERT_ERROR_CODES =
      Set.of(1142, 1143, 1364, 1423, 1471, 1644, 3819);

  private MySqlDialect() {}

  static boolean isUsedBy(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    return "MySQL".equalsIgnoreCase(product) || "MariaDB".equalsIgnoreCase(product);
  }

  /** Returns whether the transaction can still try a plain update after this insert error. */
  static boolean allowsUpdateFallback(SQLException error) {
    return CANNOT_INSERT_ERROR_CODES.contains(error.getErrorCode())
        || String.valueOf(error.getSQLState()).startsWith("23");
  }

  static boolean isMissingDefaultError(SQLException error) {
    return error.getErrorCode() == 1364 || error.getErrorCode() == 1423;
  }

  /**
   * Returns an expression for an insert's last column that fails the statement if the key was
   * truncated. Without a strict {@code sql_mode}, the server only warns, and an upsert would
   * overwrite another key's row. SQL has no function that raises an error, so the expression
   * compares the stored key with the given key, and causes an unsigned overflow if they differ.
   *
   * <p>The alternatives are worse. Checking after the write would need a savepoint every time.
   * Reading column metadata costs a round trip and covers only lengths. Enabling strict mode would
   * change how the other columns are stored.
   */
  static String placeholderWithTruncationCheck(List<String> keys) {
    return keys.stream()
        .map(key -> key + " <=> ?")
        .collect(Collectors.joining(" AND ", "IF(~0 + (NOT (", ")), ?, NULL)"));
  }

  static boolean isKeyTruncationError(SQLException error) {
    return error.getErrorCode() == 1690 && String.valueOf(error.getMessage()).contains("~");
  }

  /**
   * Returns the clause that turns an insert into a fenced upsert. MySQL runs the clause for a
   * conflict on any unique index, so the clause checks that the key columns match. The fencing
   * token is assigned last, because the other assignments must still see the old token.
   */
  static String onDuplicateKeyClause(
      List<String> keys, List<String> values, String fence, String owner) {
    String accepted =
        keys.stream().map(key -> key + " = VALUES(" + key + ") AND ").collect(Collectors.joining())
            + "(%1$s IS NULL OR %1$s < VALUES(%1$s) OR (%1$s = VALUES(%1$s) AND %2$s = VALUES(%2$s)))"
                .formatted(fence, owner);
    return Stream.concat(values.stream(), Stream.of(owner, fence))
        .map(column -> "%1$s = IF(%2$s, VALUES(%1$s), %1$s)".formatted(column, accepted))
        .collect(Collectors.joining(", ", " ON DUPLICATE KEY UPDATE ", ""));
  }
}
