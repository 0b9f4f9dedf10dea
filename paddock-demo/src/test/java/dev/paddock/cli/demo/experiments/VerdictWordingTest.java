/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.FenceOutcome;
import dev.paddock.LeaseOutcome;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.protocol.WorkerMessage.ReadResult;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.spi.FillOutcome;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that verdicts and expectations are in plain words. */
final class VerdictWordingTest {
  private static final Settings SETTINGS =
      new Settings(4, 50, 200, 150, 1, null, Topology.STANDALONE, 0);
  private static final List<Load> ONE_FAILED_LOAD = List.of(new Load(0, 1, 0, 0, 10, true));
  private static final ReadResult READ = new ReadResult(150, 160, 7, 1, null);

  private static final String CONSTANT = "\\b(?!TTL|DEL)[A-Z_]{3,}\\b";
  private static final String PLURAL_OF_ONE =
      "\\b1 (\\w+ )?(answers|loads|permits|queries|reads|values)\\b";

  static Stream<String> expectations() {
    return Experiments.all().stream().map(each -> each.expectedOutcome(SETTINGS));
  }

  static Stream<String> outcomes() {
    Stream<Verdict> fills =
        Stream.concat(Stream.of(FillOutcome.values()).map(Enum::name), Stream.of("UNKNOWN"))
            .flatMap(fill ->
                Stream.of(
                    Verdicts.paddockPausedHolder(4, fill, fill, true, 0),
                    Verdicts.paddockInvalidated(0, 600, 200, 400, List.of(fill))));
    Stream<Verdict> releases =
        Stream.of(LeaseOutcome.values())
            .map(each -> Verdicts.redlockServerLoss(false, each, 9, 7, -1, 5000));
    Stream<Verdict> failures =
        Stream.of(
            Verdicts.twoHolders(true, 9, 7, true, new FenceOutcome.Accepted(9), "stale", "stale"),
            Verdicts.paddockSlotMigration(2, 1, List.of(READ), false, false));
    return Stream.of(fills, releases, failures).flatMap(each -> each).map(Verdict::observed);
  }

  static Stream<String> countsOfOne() {
    ColdStartStats killed = new ColdStartStats(1, 1, 1, new ColdStartStats.Permits(1, 9), "late");
    return Stream.of(
            Verdicts.paddockStale(2, 1, 1, List.of(READ, READ), 1),
            Verdicts.paddockPausedHolder(4, "STORED", "STORED", true, 1),
            Verdicts.paddockInvalidated(1, 1, 1, 1, List.of("STORED")),
            Verdicts.paddockRepeatedInvalidation(1, 1, 1, 1, 1, true),
            Verdicts.customExperiment(1, 1, List.of(READ), "later", 1),
            new Overload(false).evaluate(ONE_FAILED_LOAD, List.of(READ), 100, 200),
            new EarlyRefresh(false).evaluate(ONE_FAILED_LOAD, List.of(READ), 1),
            new ColdStart(ColdStart.Variant.KILLED, 2).evaluate(ONE_FAILED_LOAD, 1, killed))
        .map(Verdict::observed);
  }

  @ParameterizedTest
  @MethodSource({"expectations", "outcomes", "countsOfOne"})
  void text_hasNoConstantNoAbbreviatedRateAndNoPluralOfOne(String text) {
    assertThat(text)
        .doesNotContainPattern(CONSTANT)
        .doesNotContainPattern(PLURAL_OF_ONE)
        .doesNotContain("/s");
  }

  @Test
  void pausedHolder_asExpected_saysWhatBecameOfEachLateResult() {
    assertThat(Verdicts.paddockPausedHolder(4, "SUPERSEDED", "STORED_LATE", true, 0).observed())
        .startsWith(
            "the late result was rejected as superseded when it came second, and stored late when"
                + " it came first");
  }

  @Test
  void slotMigration_withTwoRoundsOf200Callers_explainsItsTotalOf400() {
    assertThat(
            Verdicts.paddockSlotMigration(400, 1, Collections.nCopies(400, READ), true, true)
                .observed())
        .contains("400 of 400 reads (two for each caller) answered");
  }
}
