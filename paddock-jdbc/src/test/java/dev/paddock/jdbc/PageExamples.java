/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The manual's examples, compiled here so that an incompatible API change breaks the build. */
final class PageExamples {
  private PageExamples() {}

  interface Log {
    void warn(String message, Object... parameters);
  }

  static void row(Connection connection, Lease lease, String region, String posts, Log log)
      throws SQLException {
    FencedRow board = FencedRow.in("board").key("region").values("posts").build();
    FenceOutcome outcome = board.write(connection, lease, List.of(region), List.of(posts));
    if (outcome instanceof FenceOutcome.Rejected rejected) {
      log.warn("holder {} came after {}", rejected.token(), rejected.lastToken());
    }
  }

  interface Totals {
    long read(Connection connection, long id) throws SQLException;
  }

  static boolean increment(Connection connection, Lease lease, long id, Totals totals)
      throws SQLException {
    FencedRow tally = FencedRow.in("tally").key("id").values("total").build();
    if (!tally.claim(connection, lease, List.of(id)).accepted()) {
      return false;
    }
    long total = totals.read(connection, id);
    return tally.write(connection, lease, List.of(id), List.of(total + 1)).accepted();
  }
}
