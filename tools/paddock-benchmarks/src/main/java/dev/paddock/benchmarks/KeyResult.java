/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.util.List;
import java.util.Optional;

/** A headline result, with a description for readers who do not know the benchmarks. */
record KeyResult(Row row, String description) {
  /** Any scale will do, because the headline rows are the same in quick and full runs. */
  private static final Scale SCALE = Scale.fullRun(1);

  /** The headline results in display order, starting with adopted Spring caches. */
  static final List<KeyResult> ALL =
      List.of(
          new KeyResult(
              Rows.traffic(Mix.HOT_WRITES).rate(), "Spring mix: 10 connections, hot keys written"),
          new KeyResult(
              Rows.traffic(Mix.EVEN_WRITES).rate(),
              "Spring mix: 10 connections, writes spread evenly"),
          new KeyResult(Rows.traffic(Mix.CPU_BOUND).rate(), "Spring mix: limited by CPU"),
          new KeyResult(Rows.MIX_ADDED_CPU, "Spring mix: limited by CPU, added CPU per call"),
          new KeyResult(Rows.springLoads(SCALE), "Spring: loads when 200 callers miss one key"),
          new KeyResult(Rows.SPRING_16, "Spring: hits, 16 threads"),
          new KeyResult(Rows.SPRING_MISS, "Spring: misses of a 1 ms method, 16 threads"),
          new KeyResult(Rows.MISS_VS_MINIMAL, "Spring: misses, against the minimal writer"),
          new KeyResult(Rows.PUT, "Spring: puts, 16 threads"),
          new KeyResult(Rows.recoveryTime(SCALE), "Spring: time to recover from an overload"),
          new KeyResult(Rows.STUCK_KEYS, "Spring: keys left uncached after an overload"),
          new KeyResult(
              Rows.EARLY_REFRESH.waits(), "Spring: waits on hot keys, with early refresh"),
          new KeyResult(Rows.EARLY_REFRESH.loads(), "Spring: loads, with early refresh"),
          new KeyResult(
              Rows.EARLY_REFRESH.commands(), "Spring: Redis commands, with early refresh"),
          new KeyResult(Rows.OPEN_IN_VIEW, "Spring: requests with open-in-view"),
          new KeyResult(Rows.HUNG_REDIS_CALL, "Spring: the second herd while Redis hangs"),
          new KeyResult(Rows.OUTBOX_SPRING, "Spring: a write through the outbox"),
          new KeyResult(Rows.HIT_16, "Java API: hits, against Lettuce's GET"),
          new KeyResult(Rows.HERD_P50, "Java API: from a load's end to a waiter's answer"),
          new KeyResult(Rows.LOCK, "Lock: acquire and release, uncontended"),
          new KeyResult(Rows.lockWait(SCALE), "Lock: longest wait among 16 threads"));

  /** Returns this result of a run, unless its benchmark was left out. */
  Optional<Line> in(List<Line> lines) {
    return lines.stream().filter(row::matches).findFirst();
  }

  static boolean includes(Line line) {
    return ALL.stream().anyMatch(result -> result.row.matches(line));
  }
}
