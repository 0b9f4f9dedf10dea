/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.experiments.ColdStart.Variant;
import dev.paddock.cli.demo.experiments.ColdStartStats.Permits;
import dev.paddock.cli.demo.measurement.Load;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ColdStartTest {
  /**
   * Returns ten waves of 20 ms loads. In each wave, process {@code i} runs {@code sizes[i]} loads.
   */
  private static List<Load> waves(long periodMillis, int... sizes) {
    List<Load> loads = new ArrayList<>();
    for (int wave = 0; wave < 10; wave++) {
      long micros = wave * periodMillis * 1000;
      for (int process = 0; process < sizes.length; process++) {
        for (int i = 0; i < sizes[process]; i++) {
          loads.add(new Load(process, loads.size() + 1, micros, micros, micros + 20_000, false));
        }
      }
    }
    return loads;
  }

  private static ColdStartStats figures(List<Load> loads) {
    return ColdStartStats.of(Variant.LIMITED, loads, 2, null);
  }

  private static Verdict evaluate(Variant variant, List<Load> loads, int unanswered) {
    return new ColdStart(variant, 2).evaluate(loads, unanswered, figures(loads));
  }

  @Test
  void stats_concurrentLoadsAlwaysAtTheLimit_reportThroughputAs100PercentOfTheMaximum() {
    assertThat(figures(waves(20, 12, 4))).isEqualTo(new ColdStartStats(800, 100, 50, null, null));
  }

  @Test
  void evaluate_lowThroughput_reportsAMissedTargetButPasses() {
    Verdict verdict = evaluate(Variant.LIMITED, waves(26, 8, 8), 0);
    assertThat(verdict.met()).isTrue();
    assertThat(verdict.observed()).contains("629 loads per second, 78 % of 800", "target missed");
  }

  @Test
  void evaluate_oneConcurrentLoadOverTheLimit_fails() {
    assertThat(evaluate(Variant.LIMITED, waves(20, 9, 8), 0).met()).isFalse();
  }

  @Test
  void evaluate_processStarvedUntilAnotherHasFinished_fails() {
    List<Load> loads = waves(20, 16);
    loads.add(new Load(1, 999, 200_000, 200_000, 220_000, false));
    assertThat(evaluate(Variant.LIMITED, loads, 0).met()).isFalse();
  }

  @Test
  void evaluate_oneReadGotNoValue_failsAndIsNotAttributedToABusyMachine() {
    Verdict verdict = evaluate(Variant.LIMITED, waves(20, 8, 8), 1);
    assertThat(verdict.met()).isFalse();
    assertThat(verdict.explainedByStall()).isFalse();
  }

  @Test
  void controlRun_passesOnlyIfTotalConcurrentLoadsExceedTheLimitButNoSingleProcessDoes() {
    assertThat(evaluate(Variant.CONTROL, waves(20, 16, 16), 0).met()).isTrue();
    assertThat(evaluate(Variant.CONTROL, waves(20, 8, 8), 0).met()).isFalse();
    assertThat(evaluate(Variant.CONTROL, waves(20, 17, 1), 0).met()).isFalse();
  }

  @Test
  void stats_loadPermitsOfAKilledProcessReusedTooLate_reportTheReuseTargetAsMissed() {
    List<Load> loads = waves(100, 16);
    assertThat(ColdStartStats.of(Variant.KILLED, loads, 1, new Permits(9, 3100)).missedTarget())
        .isNull();
    assertThat(ColdStartStats.of(Variant.KILLED, loads, 1, new Permits(9, 3101)).missedTarget())
        .isEqualTo(ColdStartStats.PERMIT_REUSE_TARGET);
  }
}
