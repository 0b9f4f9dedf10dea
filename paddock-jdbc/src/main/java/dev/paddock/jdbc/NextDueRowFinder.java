/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.spi.Environment;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/**
 * Finds the <em>head</em> of each {@link OutboxRow} state, which is the row that is due first.
 *
 * <p>Normally, every poll runs a cheap <em>sweep</em>, which reads the table's index from its
 * start. During a long transaction, such as a {@code pg_dump}, the database keeps deleted rows, and
 * a sweep reads them all. So if sweeps become slow, this class runs them up to 30 seconds apart.
 * Timing sweeps works on every database and needs no privileges, unlike looking for long
 * transactions.
 *
 * <p>Between sweeps, the search in each known state starts at the due time of its last head, or 10
 * seconds ago if that is earlier. Some rows must therefore wait for the next sweep: those that
 * commit over 10 seconds after their due time, and those in a state that is new to this relay.
 */
final class NextDueRowFinder {
  private static final long LOOK_BACK_MILLIS = 10_000;
  private static final long SLOW_SWEEP_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(3);
  private static final long PAUSE_TO_SWEEP_RATIO = 2_000;
  private static final long MAX_SWEEP_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int MAX_TRACKED_EMPTY_STATES = 32;

  private final OutboxStore store;
  private final Environment env;

  private final Map<Long, Long> minDueAtByState = new ConcurrentSkipListMap<>();

  // These fields need no lock, because each poll happens-before the next.
  private long lastSweepEndNanos;
  private long lastSweepCostNanos;
  private long sweepPauseNanos;

  NextDueRowFinder(OutboxStore store, Environment env) {
    this.store = store;
    this.env = env;
    this.lastSweepEndNanos = env.nanoTime();
  }

  List<OutboxRow> findFirstDuePerState(long nowMillis, long roundTripNanos) throws SQLException {
    long lookBackTo = nowMillis - LOOK_BACK_MILLIS;
    List<OutboxRow> heads =
        env.nanoTime() - lastSweepEndNanos >= sweepPauseNanos
            ? sweepAllStates(roundTripNanos)
            : searchKnownStates(lookBackTo);
    if (minDueAtByState.size() > heads.size() + MAX_TRACKED_EMPTY_STATES) {
      minDueAtByState.clear();
    }
    minDueAtByState.replaceAll((state, start) -> lookBackTo);
    minDueAtByState.put(OutboxRow.NEW, lookBackTo);
    minDueAtByState.put(OutboxRow.CLAIMED, lookBackTo);
    heads.forEach(head -> minDueAtByState.put(head.state(), Math.min(head.dueAt(), lookBackTo)));
    return heads;
  }

  void trackState(long state, long nowMillis) {
    minDueAtByState.putIfAbsent(state, nowMillis - LOOK_BACK_MILLIS);
  }

  long minBacklogDueAt() {
    return Math.min(
        minDueAtByState.getOrDefault(OutboxRow.NEW, Long.MIN_VALUE),
        minDueAtByState.getOrDefault(OutboxRow.CLAIMED, Long.MIN_VALUE));
  }

  private List<OutboxRow> sweepAllStates(long roundTripNanos) throws SQLException {
    long began = env.nanoTime();
    List<OutboxRow> heads = store.findFirstDuePerState();
    lastSweepEndNanos = env.nanoTime();
    long cost = lastSweepEndNanos - began - (heads.size() + 1) * roundTripNanos;
    // Back off only after two slow sweeps in a row, because a JVM pause can slow a single sweep.
    long lowerCost = Math.min(cost, lastSweepCostNanos);
    lastSweepCostNanos = cost;
    sweepPauseNanos =
        lowerCost < SLOW_SWEEP_THRESHOLD_NANOS
            ? 0
            : Math.min(MAX_SWEEP_PAUSE_NANOS, lowerCost * PAUSE_TO_SWEEP_RATIO);
    return heads;
  }

  private List<OutboxRow> searchKnownStates(long lookBackTo) throws SQLException {
    List<OutboxRow> heads = new ArrayList<>();
    for (Map.Entry<Long, Long> start : minDueAtByState.entrySet()) {
      // Always include rows due in the last ten seconds, in case the database clock was set back.
      OutboxRow head = store.findFirstDue(start.getKey(), Math.min(start.getValue(), lookBackTo));
      if (head != null) {
        heads.add(head);
      }
    }
    return heads;
  }
}
