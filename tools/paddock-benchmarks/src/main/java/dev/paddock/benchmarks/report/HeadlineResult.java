/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.workload.Mix;
import java.util.List;
import java.util.Optional;

/** A result in the manual's summary table, with a description for newcomers. */
record HeadlineResult(Row row, String description) {
  /** The scale used to look up rows. The headline rows are the same in quick and full runs. */
  private static final Scale SCALE = Scale.fullRun(1);

  /** The headline results in display order, starting with adopted Spring caches. */
  static final List<HeadlineResult> ALL =
      List.of(
          new HeadlineResult(
              Rows.traffic(Mix.HOT_WRITES).rate(), "Spring mix: 10 connections, hot keys written"),
          new HeadlineResult(
              Rows.traffic(Mix.EVEN_WRITES).rate(),
              "Spring mix: 10 connections, writes spread evenly"),
          new HeadlineResult(Rows.traffic(Mix.CPU_BOUND).rate(), "Spring mix: limited by CPU"),
          new HeadlineResult(Rows.MIX_ADDED_CPU, "Spring mix: limited by CPU, added CPU per call"),
          new HeadlineResult(Rows.SPRING_LOADS, "Spring: loads when 200 callers miss one key"),
          new HeadlineResult(Rows.SPRING_HIT_16, "Spring: hits, 16 threads"),
          new HeadlineResult(Rows.SERVE_STALE_HIT, "Spring: hits with `serve-stale-for`"),
          new HeadlineResult(Rows.VIRTUAL_HIT, "Spring: hits on virtual threads"),
          new HeadlineResult(Rows.VIRTUAL_MISS, "Spring: misses on virtual threads"),
          new HeadlineResult(Rows.PAGE_VS_CALLS, "Spring: a page of 50 keys, against 50 calls"),
          new HeadlineResult(Rows.PAGE_VS_MGET, "Spring: a page of 50 keys, against MGET"),
          new HeadlineResult(Rows.COLD_PAGE, "Spring: a cold page, against MGET and SETs"),
          new HeadlineResult(Rows.NEAR_HIT, "Spring with a near cache: hits, 16 threads"),
          new HeadlineResult(
              Rows.UNTRACKED_NEAR_HIT, "Spring with a near cache: hits without tracking"),
          new HeadlineResult(
              Rows.NEAR_JSON_HIT, "Spring with a near cache: hits of a 5 kB JSON object"),
          new HeadlineResult(Rows.NEAR_MIX, "Spring with a near cache: the mix limited by CPU"),
          new HeadlineResult(Rows.SPRING_MISS, "Spring: misses of a 1 ms method, 16 threads"),
          new HeadlineResult(Rows.MISS_VS_MINIMAL, "Spring: misses, against the minimal writer"),
          new HeadlineResult(Rows.PUT, "Spring: puts, 16 threads"),
          new HeadlineResult(Rows.recoveryTime(SCALE), "Spring: time to recover from an overload"),
          new HeadlineResult(Rows.UNCACHED_KEYS, "Spring: keys left uncached after an overload"),
          new HeadlineResult(
              Rows.EARLY_REFRESH.waits(), "Spring: waits on hot keys, with early refresh"),
          new HeadlineResult(Rows.EARLY_REFRESH.loads(), "Spring: loads, with early refresh"),
          new HeadlineResult(
              Rows.EARLY_REFRESH.commands(), "Spring: Redis commands, with early refresh"),
          new HeadlineResult(Rows.OPEN_IN_VIEW, "Spring: requests with open-in-view"),
          new HeadlineResult(Rows.HUNG_REDIS_CALL, "Spring: the second herd while Redis hangs"),
          new HeadlineResult(Rows.OUTBOX_SPRING, "Spring: a write through the outbox"),
          new HeadlineResult(Rows.HIT_16, "Java API: hits, against Lettuce's GET"),
          new HeadlineResult(Rows.HERD_P50, "Java API: from a load's end to a waiter's answer"),
          new HeadlineResult(Rows.LOCK, "Lock: acquire and release, uncontended"),
          new HeadlineResult(Rows.CONTENDED_WAIT, "Lock: longest wait among 16 threads"),
          new HeadlineResult(Rows.multiLock(2), "Lock: 2 keys, against Redisson"),
          new HeadlineResult(Rows.multiLock(10), "Lock: 10 keys, against Redisson"));

  Optional<ResultLine> findIn(List<ResultLine> lines) {
    return lines.stream().filter(row::matches).findFirst();
  }

  static boolean isHeadline(ResultLine line) {
    return ALL.stream().anyMatch(result -> result.row.matches(line));
  }
}
