/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.protocol.Json;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class ResultLineTest {
  private static ResultLine ratio(double ours, double baseline, Target target) {
    Pairs pairs = new Pairs();
    pairs.add(ours, baseline);
    return new Row(Benchmark.HIT, "1 thread", "/s", target).of(pairs);
  }

  @Test
  void ratioExactlyAtTheTarget_countsAsReached_andOneJustPastItDoesNot() {
    assertThat(ratio(97, 100, Target.ratioAtLeast(0.97)).reached()).isTrue();
    assertThat(ratio(96, 100, Target.ratioAtLeast(0.97)).reached()).isFalse();
    assertThat(ratio(150, 100, Target.ratioAtMost(1.5)).reached()).isTrue();
    assertThat(ratio(151, 100, Target.ratioAtMost(1.5)).reached()).isFalse();
  }

  @Test
  void absoluteTarget_isComparedWithPaddocksMedian() {
    double[] values = {24, 24, 30};
    ResultLine line = new Row(Benchmark.HERD, "commands", "", Target.atMost(24)).of(values);
    assertThat(line.reached()).isTrue();
    assertThat(line.min()).isEqualTo(24);
    assertThat(line.max()).isEqualTo(30);
    assertThat(new Row(Benchmark.HERD, "", "", Target.atMost(23)).of(values).reached()).isFalse();
  }

  @Test
  void ratioTarget_withoutABaseline_throws() {
    ResultLine line = new Row(Benchmark.HERD, "", "", Target.ratioAtMost(1)).of(new double[] {1});
    assertThatThrownBy(line::reached).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void target_insideTheConfidenceInterval_isInconclusive() {
    ResultLine above = Rows.SPRING_HIT_16.of(Samples.pairs(100, 90, 98, 99));
    ResultLine below = Rows.SPRING_HIT_16.of(Samples.pairs(100, 90, 91, 99));

    assertThat(List.of(above, below)).extracting(ResultLine::reached).containsExactly(true, false);
    assertThat(List.of(above, below)).extracting(ResultLine::resolved).containsOnly(false);
    assertThat(List.of(above, below))
        .noneMatch(ResultLine::missed)
        .noneMatch(ResultLine::showsNoDifference);
    assertThat(Rows.SPRING_HIT_16.of(Samples.pairs(100, 90, 91, 94)).missed()).isTrue();
  }

  @Test
  void twoOutliersAmongManySamples_resultStillShowsADifferenceAndAMissedTarget() {
    ResultLine line =
        Rows.SPRING_HIT_16.of(Samples.pairs(100, 20, 80, 81, 82, 83, 84, 85, 86, 150));

    assertThat(line.max()).isEqualTo(1.5);
    assertThat(line.showsNoDifference()).isFalse();
    assertThat(line.missed()).isTrue();
  }

  @Test
  void json_includesWhetherTheTargetIsReached() {
    JsonNode json =
        JsonMapper.shared().readTree(Json.write(ratio(96, 100, Target.ratioAtLeast(0.97))));
    assertThat(json.get("benchmark").asString()).isEqualTo("hit");
    assertThat(json.get("ratio").asDouble()).isEqualTo(0.96);
    assertThat(json.get("reached").asBoolean()).isFalse();
    assertThat(json.propertyNames())
        .contains("label", "unit", "paddock", "baseline", "min", "max", "interval", "resolved");
    assertThat(json.get("target").get("limit").asDouble()).isEqualTo(0.97);
  }
}
