/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.TimeLimitRun.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.engine.TimeLimitRun.Caller;
import dev.paddock.engine.TimeLimitRun.Result;
import dev.paddock.engine.TimeLimitRun.Source;
import dev.paddock.engine.TimeLimitRun.Traffic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares Paddock with plain caching for callers that have a time limit. A change to the rules for
 * waiting must improve the recorded table without making any cell worse.
 *
 * <p>The table judges such changes because a rule that helps in one scenario often does harm in
 * another. A second load helps if the first is stuck, but only burdens a source that is slow, and
 * Paddock cannot tell these cases apart.
 */
final class TimeLimitTableTest {
  private static final Path RECORDED = Path.of("src/test/resources/time-limits.txt");
  private static final Path ACTUAL = Path.of("target/time-limits.txt");
  private static final String ROW = "%-13s %-7s %-17s %-14s %-14s %s";

  private static final Source ONE_STUCK = new Source("one stuck", 1_000, 300, 300, 1);
  private static final List<Source> SOURCES =
      List.of(
          new Source("healthy", 1_000, 300, 300, 0),
          new Source("slower", 3_000, 900, 2_200, 0),
          new Source("too slow", 1_000, 300, 1_800, 0),
          new Source("far too slow", 1_000, 300, 7_000, 0),
          ONE_STUCK,
          new Source("stuck, slow", 1_000, 300, 1_800, 1),
          hungFor(17_000),
          new Source("first", 3_000, 0, 2_200, 0),
          new Source("first stuck", 3_000, 0, 900, 1));

  private static Source hungFor(int millis) {
    return new Source("hung", 1_000, 300, 300, millis);
  }

  @Tag("ci")
  @Test
  void everyCell_matchesTheRecordedTable() throws IOException {
    List<String> table = new ArrayList<>();
    table.add("Each result is: failed calls / peak of running loads / seconds to recover.");
    table.add(ROW.formatted("Source", "Traffic", "Caller", "Plain", "Paddock", "Worse in"));
    for (Source source : SOURCES) {
      for (Traffic traffic : List.of(Traffic.TWO, Traffic.BURST, Traffic.STREAM)) {
        for (Caller caller : Caller.values()) {
          table.add(runCell(source, traffic, caller, 2));
        }
      }
    }
    // Also spread the callers so thinly that no instance has enough waiters to start a hedge early.
    table.add("On four instances:");
    table.add(runCell(ONE_STUCK, Traffic.SIXTEEN, Caller.ANNOTATED_MONO, 4));
    table.add(runCell(ONE_STUCK, Traffic.SIXTEEN, Caller.ANNOTATED_FUTURE, 4));
    Files.write(ACTUAL, table);

    assertThat(ACTUAL).hasSameTextualContentAs(RECORDED);
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5})
  void hungMonos_howeverLongTheOutage_recoverQuicklyAndDoNotPileUp(int instances) {
    for (int outage = 1_000; outage < 36_000; outage += 1_700) {
      for (Caller caller : List.of(Caller.MONO, Caller.ANNOTATED_MONO)) {
        Result result =
            TimeLimitRun.withPaddock(hungFor(outage), Traffic.STREAM, caller, instances);

        assertThat(result.recoveryMillis()).as("%s, %d ms", caller, outage).isLessThan(3_000);
        assertThat(result.peakLoads())
            .as("%s, %d ms", caller, outage)
            .isLessThanOrEqualTo(2 * instances + 2)
            .isLessThanOrEqualTo(
                TimeLimitRun.plain(hungFor(outage), Traffic.STREAM, caller).peakLoads());
      }
    }
  }

  private static String runCell(Source source, Traffic traffic, Caller caller, int instances) {
    Result plain = TimeLimitRun.plain(source, traffic, caller);
    Result paddock = TimeLimitRun.withPaddock(source, traffic, caller, instances);
    List<String> worse = new ArrayList<>();
    if (paddock.failedCalls() > plain.failedCalls()) {
      worse.add("failures");
    }
    if (paddock.peakLoads() > plain.peakLoads()) {
      worse.add("loads");
    }
    if (recoverySeconds(paddock) > recoverySeconds(plain)) {
      worse.add("recovery");
    }
    return ROW.formatted(
            source.name(),
            traffic,
            caller,
            format(plain),
            format(paddock),
            String.join(", ", worse))
        .toLowerCase(Locale.ROOT)
        .strip();
  }

  private static double recoverySeconds(Result result) {
    return Math.round(result.recoveryMillis() / 100.0) / 10.0;
  }

  private static String format(Result result) {
    return "%s/%s/%s"
        .formatted(
            result.failedCalls(),
            result.peakLoads(),
            result.recoveryMillis() == NEVER ? "never" : recoverySeconds(result));
  }
}
