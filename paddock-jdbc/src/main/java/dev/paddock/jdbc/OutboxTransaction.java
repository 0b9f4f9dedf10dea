/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.Cache;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Records the cache invalidations of one database transaction. Get one from {@link Outbox#on}.
 *
 * <p>Each call inserts its rows immediately, unless you call {@link #deferInserts}. The rows commit
 * or roll back with your other changes. After a rollback to a savepoint, {@link #afterCommit} still
 * sends the invalidations that were undone, which costs a cache miss.
 *
 * <p>An instance can be reused after its transaction ends. It is not thread-safe.
 */
public final class OutboxTransaction {
  /**
   * Limits both the rows that a transaction buffers before inserting them, and the rows that it
   * delivers itself after the commit. The relay delivers any further rows.
   */
  private static final int MAX_ROWS_IN_MEMORY = 100_000;

  private static final long DELIVERY_TIMEOUT_SECONDS = 30;

  private final Connection connection;
  private final OutboxTable table;
  private final OutboxRelay relay;
  private final Invalidator invalidator;
  private final List<OutboxRow> insertedRows = new ArrayList<>(1);
  private final List<OutboxRow> bufferedRows = new ArrayList<>();
  private boolean defersInserts;
  private boolean exceededRowLimit;

  OutboxTransaction(
      Connection connection, OutboxTable table, OutboxRelay relay, Invalidator invalidator) {
    this.connection = connection;
    this.table = table;
    this.relay = relay;
    this.invalidator = invalidator;
  }

  /**
   * Keeps further rows in memory until {@link #commit} or {@link #flush}, which insert them as one
   * batch.
   *
   * <p>Use this on MySQL and MariaDB if the transaction may roll back to a savepoint. Undoing an
   * insert there leaves a gap lock, which blocks all other writers of the outbox table until the
   * transaction ends.
   */
  public OutboxTransaction deferInserts() {
    defersInserts = true;
    return this;
  }

  /**
   * Inserts the rows that {@link #deferInserts} has kept in memory. If a framework commits for you,
   * call this just before the commit.
   *
   * @throws SQLException if the insert fails; roll the transaction back
   */
  public void flush() throws SQLException {
    if (!bufferedRows.isEmpty()) {
      // Reset the due times, so that no relay takes the rows before this transaction sends them.
      insertRows(relay.withNewIdsAndDueTimes(bufferedRows));
      bufferedRows.clear();
    }
  }

  /** Records {@link Cache#invalidate}. */
  public <K> void invalidate(Cache<K, ?> cache, K key) throws SQLException {
    insertOrBuffer(List.of(newRow(invalidator.ofKey(cache, key))));
  }

  /** Records {@link Cache#invalidateAll}, as one row per key. */
  public <K> void invalidateAll(Cache<K, ?> cache, Collection<? extends K> keys)
      throws SQLException {
    insertOrBuffer(keys.stream().map(key -> newRow(invalidator.ofKey(cache, key))).toList());
  }

  /** Records {@link Cache#invalidateTag}. */
  public void invalidateTag(Cache<?, ?> cache, String tag) throws SQLException {
    insertOrBuffer(List.of(newRow(invalidator.ofTag(cache, tag))));
  }

  /** Records {@link Cache#clear}. */
  public void clear(Cache<?, ?> cache) throws SQLException {
    insertOrBuffer(List.of(newRow(invalidator.ofAll(cache))));
  }

  /**
   * Records a call of the {@link Outbox.CustomHandler}. If any shard restarts or fails over, the
   * call is repeated.
   *
   * @param cache the cache whose name the handler gets
   * @param sampleKey any key that the Redis ACL permits; it is only used to reach Redis, and is not
   *     invalidated
   * @param payload the handler's argument
   */
  public <K> void custom(Cache<K, ?> cache, K sampleKey, byte[] payload) throws SQLException {
    requireNonNull(payload, "payload");
    insertOrBuffer(
        List.of(relay.newRow(new OutboxMessage(invalidator.ofKey(cache, sampleKey), payload))));
  }

  /**
   * Commits the connection, then calls {@link #afterCommit}.
   *
   * @return whether Redis confirmed all invalidations
   * @throws SQLException if the commit fails; if it took effect anyway, a relay delivers the rows
   */
  public boolean commit() throws SQLException {
    flush();
    try {
      connection.commit();
    } catch (SQLException | RuntimeException e) {
      reset();
      throw e;
    }
    return afterCommit();
  }

  /** Rolls the connection back and forgets the invalidations. */
  public void rollback() throws SQLException {
    reset();
    connection.rollback();
  }

  /**
   * Delivers the invalidations of a transaction that someone else has committed, and waits for
   * Redis. Uses no database connection, and does not throw in an outage or when interrupted.
   *
   * <p>Never call it before the commit: a reader could cache the old value again, while the rows
   * count as delivered.
   *
   * @return whether Redis confirmed all invalidations; if not, a relay delivers the rest
   */
  public boolean afterCommit() {
    try {
      return deliver().get(DELIVERY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /** As {@link #afterCommit}, without blocking. The future completes on Paddock's executor. */
  public CompletableFuture<Boolean> afterCommitAsync() {
    CompletableFuture<Boolean> delivered = deliver();
    if (relay.delivery.outage.isInOutage()) {
      return completedFuture(false);
    }
    Executor next =
        relay.delivery.hasDeliveryRoute() ? Runnable::run : invalidator.environment().executor();
    return delivered
        .thenApplyAsync(confirmed -> confirmed, next)
        .exceptionally(paddockClosed -> false);
  }

  /** Sends batch by batch, and leaves the rest to the relay once a whole batch has failed. */
  private CompletableFuture<Boolean> deliver() {
    List<OutboxRow> rows = new ArrayList<>(insertedRows);
    // Also send rows that the caller forgot to flush. They are not in the table, so no relay can
    // retry them.
    rows.addAll(bufferedRows);
    boolean complete = !exceededRowLimit;
    reset();
    rows.replaceAll(relay.delivery::withReplacementPayload);
    return deliver(rows, Thread.currentThread().threadId())
        .thenApply(confirmed -> complete && confirmed == rows.size());
  }

  private CompletableFuture<Integer> deliver(List<OutboxRow> rows, long writer) {
    if (rows.size() <= OutboxStore.BATCH_SIZE) {
      return relay.delivery.deliver(rows, writer);
    }
    List<OutboxRow> rest = rows.subList(OutboxStore.BATCH_SIZE, rows.size());
    return relay
        .delivery
        .deliver(rows.subList(0, OutboxStore.BATCH_SIZE), writer)
        .thenComposeAsync(
            confirmed ->
                confirmed == 0
                    ? completedFuture(0)
                    : deliver(rest, writer).thenApply(more -> confirmed + more),
            invalidator.environment().executor());
  }

  private void reset() {
    insertedRows.clear();
    bufferedRows.clear();
    exceededRowLimit = false;
  }

  private OutboxRow newRow(Invalidation invalidation) {
    return relay.newRow(new OutboxMessage(invalidation, null));
  }

  private void insertOrBuffer(List<OutboxRow> rows) throws SQLException {
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "The outbox needs a transaction: call connection.setAutoCommit(false) before changing the data");
    }
    if (!defersInserts) {
      insertRows(rows);
      return;
    }
    bufferedRows.addAll(rows);
    if (bufferedRows.size() >= MAX_ROWS_IN_MEMORY) {
      flush();
    }
  }

  private void insertRows(List<OutboxRow> rows) throws SQLException {
    table.insert(connection, rows, relay.nowMillis());
    int room = MAX_ROWS_IN_MEMORY - insertedRows.size();
    exceededRowLimit |= rows.size() > room;
    insertedRows.addAll(rows.size() > room ? rows.subList(0, room) : rows);
  }
}
