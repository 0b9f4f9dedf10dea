/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The committed outbox rows of a simulated database. */
@NullMarked
public final class SimulatedOutboxTable implements OutboxStore {
  private static final Comparator<OutboxRow> BY_DUE_TIME =
      Comparator.comparingLong(OutboxRow::dueAt);

  private final Map<ByteBuffer, OutboxRow> rows = new TreeMap<>();
  private final Map<ByteBuffer, Long> createdAt = new HashMap<>();
  private final LongSupplier clock;
  private final BooleanSupplier down;

  public SimulatedOutboxTable(LongSupplier clock, BooleanSupplier down) {
    this.clock = clock;
    this.down = down;
  }

  public int size() {
    return rows.size();
  }

  void add(OutboxRow row, long millis) {
    rows.put(idOf(row), row);
    createdAt.put(idOf(row), millis);
  }

  @Override
  public long nowMillis() throws SQLException {
    failIfDown();
    return clock.getAsLong();
  }

  @Override
  public Backlog backlog(long dueFrom) throws SQLException {
    List<OutboxRow> open =
        select(row -> row.state() <= OutboxRow.CLAIMED && row.dueAt() >= dueFrom);
    return new Backlog(
        open.size(),
        open.stream().mapToLong(row -> requireNonNull(createdAt.get(idOf(row)))).min().orElse(0),
        open.stream().mapToLong(OutboxRow::dueAt).max().orElse(0));
  }

  /**
   * Returns the row with the earliest due time in each state, ordered by state. To keep runs
   * reproducible, delivered rows are ordered by due time instead: their state identifies a Redis
   * server's run, and the seed does not determine that ID.
   */
  @Override
  public List<OutboxRow> findFirstDuePerState() throws SQLException {
    Set<Long> states = new HashSet<>();
    return select(row -> states.add(row.state())).stream()
        .sorted(
            Comparator.comparingLong(row -> Math.min(row.state(), OutboxRow.REPEATS_FINISHED + 1)))
        .toList();
  }

  @Override
  public @Nullable OutboxRow findFirstDue(long state, long dueFrom) throws SQLException {
    return select(row -> row.state() == state && row.dueAt() >= dueFrom).stream()
        .findFirst()
        .orElse(null);
  }

  @Override
  public List<OutboxRow> findDueBatch(OutboxRow head, long dueBy, boolean latestFirst)
      throws SQLException {
    return select(row -> row.state() == head.state()).stream()
        .filter(row -> row.dueAt() >= head.dueAt() && row.dueAt() <= dueBy)
        .sorted(latestFirst ? BY_DUE_TIME.reversed() : BY_DUE_TIME)
        .limit(BATCH_SIZE)
        .toList();
  }

  @Override
  public int claimForDelivery(List<byte[]> ids, long state, long dueBy, long until)
      throws SQLException {
    List<OutboxRow> claimed =
        select(row -> isIn(row, ids) && row.state() == state && row.dueAt() <= dueBy);
    claimed.forEach(row -> update(row, OutboxRow.CLAIMED, until));
    return claimed.size();
  }

  @Override
  public void updateState(List<byte[]> ids, long state, long dueAt) throws SQLException {
    select(row -> isIn(row, ids)).forEach(row -> update(row, state, dueAt));
  }

  @Override
  public void delete(List<byte[]> ids, long state) throws SQLException {
    select(row -> isIn(row, ids) && row.state() == state).forEach(row -> rows.remove(idOf(row)));
  }

  private void failIfDown() throws SQLException {
    if (down.getAsBoolean()) {
      throw new SQLException("the database is down");
    }
  }

  private List<OutboxRow> select(Predicate<OutboxRow> where) throws SQLException {
    failIfDown();
    return rows.values().stream().sorted(BY_DUE_TIME).filter(where).toList();
  }

  private void update(OutboxRow row, long state, long dueAt) {
    rows.put(idOf(row), new OutboxRow(row.id(), row.cache(), row.payload(), state, dueAt));
  }

  private static boolean isIn(OutboxRow row, List<byte[]> ids) {
    return ids.stream().anyMatch(id -> Arrays.equals(id, row.id()));
  }

  private static ByteBuffer idOf(OutboxRow row) {
    return ByteBuffer.wrap(row.id());
  }
}
