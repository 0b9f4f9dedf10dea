/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.DatabaseResources.BoundConnection;
import java.sql.Connection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Records when a transaction began, which bounds the age of the data that it can see. */
final class TransactionStart {
  private static final ThreadLocal<@Nullable Long> LAST_TRANSACTION_END_NANOS = new ThreadLocal<>();

  /**
   * When the transaction began, or null if that is unknown. Only transaction managers that are
   * beans call {@link #onBegin}. With any other manager, the field keeps the end time of the
   * thread's previous transaction, which is the earliest possible start.
   */
  private @Nullable Long startNanos = LAST_TRANSACTION_END_NANOS.get();

  /** Caches whether each connection is at READ COMMITTED, because asking may cost a round trip. */
  private final Map<BoundConnection, Boolean> readCommittedByConnection = new HashMap<>();

  void onBegin() {
    startNanos = System.nanoTime();
  }

  static void onEnd() {
    LAST_TRANSACTION_END_NANOS.set(System.nanoTime());
  }

  /**
   * Returns the earliest start of the transactions and JPA sessions in which this thread can read,
   * as a {@link System#nanoTime}, or null if there are none.
   *
   * @param origin when the outbox started, which stands in for an unknown start time
   * @param forLoad whether to leave out a transaction in which each query sees the latest commits
   */
  static @Nullable Long earliestStartNanos(long origin, boolean forLoad) {
    Long earliest = JpaSessionTracker.earliestOpenNanos();
    List<OutboxRows> transactions = OutboxRows.boundTransactions();
    for (OutboxRows each : transactions) {
      if (!forLoad || !each.transactionStart.seesLatestCommits()) {
        earliest =
            earlierNanos(
                earliest,
                each.transactionStart.startNanos == null
                    ? origin
                    : each.transactionStart.startNanos);
      }
    }
    return earliest;
  }

  static long earlierNanos(@Nullable Long one, long other) {
    return one != null && one - other < 0 ? one : other;
  }

  /**
   * Returns whether the transaction uses only JDBC connections at READ COMMITTED. Other resources,
   * such as a MyBatis session, may cache what they have read and so miss a commit.
   */
  private boolean seesLatestCommits() {
    List<BoundConnection> connections = DatabaseResources.connections();
    return !connections.isEmpty()
        && !DatabaseResources.hasMoreThanConnections()
        && connections.stream()
            .allMatch(each ->
                readCommittedByConnection.computeIfAbsent(each, TransactionStart::isReadCommitted));
  }

  private static boolean isReadCommitted(BoundConnection connection) {
    return Objects.equals(connection.isolation(), Connection.TRANSACTION_READ_COMMITTED);
  }
}
