/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.experiments.ColdStart;
import dev.paddock.cli.demo.experiments.ColdStartStats;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.measurement.WaitPercentiles;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Topology;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TableTest {
  private static final Settings SETTINGS =
      new Settings(4, 50, 200, 150, 1, null, Topology.STANDALONE, 0);

  private static final ColdStartStats SLOW =
      new ColdStartStats(600, 75, 91, null, ColdStartStats.THROUGHPUT_TARGET);

  private static Row row(String name, boolean met) {
    return new Row(
        name,
        4,
        200,
        198,
        197,
        96,
        new WaitPercentiles(3, 25, 1041),
        400L,
        "about as many loads as callers: 160 or more",
        "198 loads for 200 callers",
        met,
        null,
        null);
  }

  private static String draw(Row... rows) {
    return draw(false, rows);
  }

  private static String draw(boolean verbose, Row... rows) {
    List<Experiment> experiments =
        java.util.Arrays.stream(rows)
            .map(row ->
                Experiments.all().stream()
                    .filter(e -> e.name().equals(row.name()))
                    .findFirst()
                    .orElseThrow())
            .toList();
    return Table.render(SETTINGS, "7.0.15", experiments, List.of(rows), verbose);
  }

  @Test
  void table_showsDetailsOnlyWhenVerboseOrFailed() {
    assertThat(draw(row("unprotected", true)))
        .containsPattern("\nunprotected +198 +197 +96 +3 +25 +1041 +400  yes\n\n");
    assertThat(List.of(draw(true, row("unprotected", true)), draw(row("unprotected", false))))
        .allSatisfy(text ->
            assertThat(text)
                .contains("without protection", "expected: about as many", "observed: 198 loads"));
  }

  @Test
  void table_allExperiments_isNoWiderThan100Columns() {
    Row[] rows =
        Experiments.all().stream()
            .map(experiment ->
                new Row(
                    experiment.name(),
                    8,
                    1600,
                    16000,
                    1600,
                    16000,
                    new WaitPercentiles(60000, 60000, 60000),
                    999_999L,
                    experiment.expectedOutcome(
                        new Settings(8, 200, 5000, 3750, 1, null, Topology.STANDALONE, 0)),
                    "after 60 s: still no " + "x".repeat(200),
                    true,
                    experiment instanceof ColdStart ? SLOW : null,
                    null))
            .toArray(Row[]::new);
    assertThat((draw(rows) + draw(true, rows)).lines())
        .allSatisfy(line -> assertThat(line).hasSizeLessThan(101));
  }

  @Test
  void table_failedExperiment_isFlaggedInItsRowAndTheSummary() {
    assertThat(draw(row("unprotected", true), row("paddock-wait", false)).lines())
        .anySatisfy(line -> assertThat(line).startsWith("paddock-wait").endsWith("NO"))
        .last()
        .isEqualTo("1 of 2 did NOT come out as expected.");
  }

  @Test
  void table_groupsRowsByWorkload_andComparesOnlyWithinOneGroup() {
    String text =
        draw(
            row("recipe", true),
            row("token-release", true),
            row("paddock-wait", true),
            row("paddock-killed", true),
            row("redlock", true));
    assertThat(text)
        .containsSubsequence(
            "-- Cache stampede",
            "\nrecipe ",
            "\npaddock-wait ",
            "-- Faults",
            "\npaddock-killed ",
            "-- Lock contention",
            "No cache",
            "\ntoken-release ",
            "-- Distributed locks",
            "One expiry cost 198 loads and 400 commands (recipe)",
            "(paddock-wait)")
        .containsOnlyOnce("token-release")
        .containsPattern("redlock( +-){7}  yes")
        .endsWith("All 5 came out as expected.\n");
  }

  @Test
  void table_coldStartBelowItsThroughputTarget_marksTheRowSlowAndNotesItInTheSummary() {
    Row row =
        new Row(
            "cold-start",
            8,
            400,
            4000,
            16,
            0,
            new WaitPercentiles(1, 2, 3),
            null,
            "",
            "",
            true,
            SLOW,
            null);
    assertThat(draw(row))
        .containsPattern("\ncold-start +8 +4000 +16 +600 \\(75 %\\) +91 % +3 +- slow\n")
        .contains("A load takes 20 ms", "MISSED by cold-start with 8 processes: 80 % of the 800")
        .doesNotContain("Locks and leases")
        .endsWith("as expected, apart from timing.\n");
  }

  @Test
  void table_unknownRedisCommandCount_saysSoInWords() {
    Row row = row("unprotected", true);
    Row unknown =
        new Row(
            row.name(),
            4,
            200,
            1,
            1,
            0,
            row.waitMillis(),
            null,
            "expected",
            "observed",
            true,
            null,
            null);
    assertThat(draw(unknown))
        .containsPattern("max ms +Redis commands  expected(?s).+1041 +not counted  yes");
  }

  @Test
  void wrap_atSpaces_keepsWordsWhole() {
    assertThat(Table.wrap("one two three", 7)).containsExactly("one two", "three");
    assertThat(Table.wrap("one two three", 6)).containsExactly("one", "two", "three");
    assertThat(Table.wrap("", 6)).containsExactly("");
  }

  @Test
  void wrap_wordTooLong_isCut() {
    assertThat(Table.wrap("a 1234567890 b", 4)).containsExactly("a", "1234", "5678", "90 b");
  }
}
