/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.stream.Stream;

/**
 * The SQL of a {@link FencedRow}. The bind parameters of each statement are listed below in order,
 * where "token" is the lease's fencing token and "id" is its unique ID.
 *
 * @param update values, token, id, key, token, token, id
 * @param select key
 * @param insert key, values, token, id
 * @param mysqlInsert key, values, token, key, id
 * @param mysqlUpsert the same as {@code mysqlInsert}
 */
record FencedRowSql(
    String update, String select, String insert, String mysqlInsert, String mysqlUpsert) {

  static FencedRowSql of(
      String table, List<String> keys, List<String> values, String fence, String owner) {
    List<String> written = Stream.concat(values.stream(), Stream.of(fence, owner)).toList();
    String where = keys.stream().map(key -> key + " = ?").collect(joining(" AND "));
    String update =
        "UPDATE %s SET %s WHERE %s AND (%4$s IS NULL OR %4$s < ? OR (%4$s = ? AND %5$s = ?))"
            .formatted(
                table,
                written.stream().map(column -> column + " = ?").collect(joining(", ")),
                where,
                fence,
                owner);
    String insertUpToOwner =
        "INSERT INTO %s (%s, %s) VALUES (%s"
            .formatted(
                table,
                String.join(", ", keys),
                String.join(", ", written),
                "?, ".repeat(keys.size() + written.size() - 1));
    String mysqlInsert = insertUpToOwner + MySqlDialect.placeholderWithTruncationCheck(keys) + ")";
    return new FencedRowSql(
        update,
        "SELECT %s, %s FROM %s WHERE %s".formatted(fence, owner, table, where),
        insertUpToOwner + "?)",
        mysqlInsert,
        mysqlInsert + MySqlDialect.onDuplicateKeyClause(keys, values, fence, owner));
  }
}
