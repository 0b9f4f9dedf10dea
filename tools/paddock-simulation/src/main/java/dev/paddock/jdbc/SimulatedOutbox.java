/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.Paddock;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.jdbc.internal.DeliveryRoute;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lets the simulation run the real {@code OutboxRelay}, which is package-private. */
@NullMarked
public final class SimulatedOutbox {
  private final SimulatedOutboxTable table;
  private final OutboxRelay relay;

  /** Creates an outbox whose relay polls at the default interval. */
  public SimulatedOutbox(
      SimulatedOutboxTable table,
      Paddock paddock,
      @Nullable DeliveryRoute route,
      Duration retention) {
    this.table = table;
    relay =
        new OutboxRelay(
            "simulation",
            table,
            Invalidators.of(paddock),
            route,
            retention,
            Duration.ofMillis(500));
  }

  public void start() throws SQLException {
    relay.start();
  }

  public OutboxState state() {
    return relay.state();
  }

  /** Returns whether writers have stopped waiting for Redis to confirm their invalidations. */
  public boolean isInOutage() {
    return relay.delivery.outage.isInOutage();
  }

  public void close() {
    relay.close();
  }

  /** Inserts rows, which have their ids now but stay invisible until the commit. */
  public Transaction insert(List<Invalidation> invalidations) {
    return new Transaction(
        invalidations.stream().map(each -> relay.newRow(new OutboxMessage(each, null))).toList());
  }

  /** An open transaction. Never calling {@link #commit} simulates a rollback. */
  public final class Transaction {
    private final List<OutboxRow> rows;
    private final long createdAt = relay.nowMillis();

    private Transaction(List<OutboxRow> rows) {
      this.rows = rows;
    }

    public void commit() {
      rows.forEach(row -> table.add(row, createdAt));
    }

    /** Delivers the committed rows, and completes with whether Redis confirmed all of them. */
    public CompletableFuture<Boolean> afterCommit() {
      return relay.delivery.deliver(rows, 1).thenApply(confirmed -> confirmed == rows.size());
    }
  }
}
