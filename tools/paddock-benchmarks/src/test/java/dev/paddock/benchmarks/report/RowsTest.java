/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RowsTest {
  private final List<Row> rows = Rows.all(Scale.quickRun(1));

  @Test
  void everyHeadlineResult_hasARowInBothQuickAndFullRuns() {
    List<Row> key = HeadlineResult.ALL.stream().map(HeadlineResult::row).toList();
    assertThat(rows).containsAll(key);
    assertThat(Rows.all(Scale.fullRun(1))).containsAll(key);
  }

  @Test
  void everyBenchmark_hasRowsWithDistinctNames() {
    assertThat(rows).extracting(Row::benchmark).contains(Benchmark.values());
    assertThat(rows).extracting(row -> row.benchmark() + row.label()).doesNotHaveDuplicates();
  }
}
