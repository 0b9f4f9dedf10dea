/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.results.Numbers;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.results.Samples;
import dev.paddock.benchmarks.results.Target;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TableTest {
  @Test
  void table_rendersLinesWithAndWithoutBaselineAndTarget() {
    Pairs pairs = new Pairs();
    pairs.add(12_345, 10_000);
    pairs.add(9_000, 10_000);
    List<ResultLine> lines =
        List.of(
            new Row(Benchmark.HIT, "1 thread", "/s", Target.ratioAtLeast(0.97)).of(pairs),
            new Row(Benchmark.HERD, "loads", "", Target.atMost(1)).of(new double[] {2}),
            new Row(Benchmark.HERD, "recipe", "ms", null).of(new double[] {1.5, 20, 30.25}));
    String rule = "-".repeat(120);
    assertThat(Table.draw(lines).lines())
        .containsExactly(
            "benchmark                                               Paddock       baseline"
                + "  ratio    95% interval  target        met",
            rule,
            "hit: 1 thread                                         10,673 /s      10,000 /s"
                + "   1.07       0.90-1.23  unresolved    - (no measurable difference)",
            rule,
            "herd: loads                                                   2              -"
                + "      -               -  <= 1          NO",
            "herd: recipe                                              20 ms              -"
                + "      -       1.50-30.3  -             -");
  }

  @Test
  void headlineResults_areListedFirstAndOnlyOnce_withSpringAtTheTop() {
    Pairs pairs = Samples.pairs(1, 2);
    String table =
        Table.draw(
            List.of(Rows.HIT_1.of(pairs), Rows.HIT_16.of(pairs), Rows.SPRING_HIT_16.of(pairs)));

    assertThat(table)
        .containsSubsequence("Spring: hits", "Java API: hits", "hit: 1 thread")
        .doesNotContain("hit: 16 threads", "spring: hit");
  }

  @Test
  void numberFormat_dropsDecimalsAsNumbersGrow_andGroupsThousands() {
    assertThat(Numbers.format(0)).isEqualTo("0");
    assertThat(Numbers.format(3)).isEqualTo("3");
    assertThat(Numbers.format(0.456)).isEqualTo("0.46");
    assertThat(Numbers.format(12.34)).isEqualTo("12.3");
    assertThat(Numbers.format(-12.34)).isEqualTo("-12.3");
    assertThat(Numbers.format(1234567.8)).isEqualTo("1,234,568");
  }

  @Test
  void targetToString_showsTheComparisonAndLimit() {
    assertThat(Target.ratioAtMost(1.15)).hasToString("ratio <= 1.15");
    assertThat(Target.ratioAtLeast(2)).hasToString("ratio >= 2");
    assertThat(Target.atMost(1024)).hasToString("<= 1024");
  }
}
