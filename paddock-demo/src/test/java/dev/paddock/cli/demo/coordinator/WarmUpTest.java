/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WarmUpTest {
  private static final Settings SMALLEST =
      new Settings(2, 5, 100, 75, 1, null, Topology.STANDALONE, 0);
  private static final Settings LARGEST =
      new Settings(8, 200, 5000, 3750, 1, null, Topology.STANDALONE, 0);

  private static List<Experiment> named(String... names) {
    return Experiments.all().stream()
        .filter(experiment -> List.of(names).contains(experiment.name()))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "unprotected,UNPROTECTED",
    "in-process,UNPROTECTED",
    "check-then-set,TOKEN_RELEASE",
    "setnx-then-expire,TOKEN_RELEASE",
    "recipe,RECIPE",
    "recipe-short-lock,RECIPE",
    "plain-del,TOKEN_RELEASE",
    "token-release,TOKEN_RELEASE",
    "paddock-wait,PADDOCK_FRESH",
    "paddock-stale,PADDOCK_FRESH",
    "paddock-failing,PADDOCK_FRESH"
  })
  void warmUp_oneExperiment_usesOnlyItsReadStrategy(String name, Strategy strategy) {
    assertThat(WarmUp.of(Experiments.strategiesOf(named(name)), LARGEST))
        .extracting(WarmUp::strategy)
        .containsExactly(strategy);
  }

  @Test
  void warmUp_experimentWithTwoReadStrategies_usesBoth() {
    assertThat(WarmUp.of(Experiments.strategiesOf(named("paddock-invalidated")), LARGEST))
        .extracting(WarmUp::strategy)
        .containsExactlyInAnyOrder(Strategy.UNPROTECTED, Strategy.PADDOCK_FRESH);
  }

  @Test
  void warmUp_allExperiments_usesEachReadStrategyOnce() {
    assertThat(WarmUp.of(Experiments.strategiesOf(Experiments.all()), LARGEST))
        .extracting(WarmUp::strategy)
        .containsExactlyInAnyOrder(
            Strategy.UNPROTECTED,
            Strategy.RECIPE,
            Strategy.TOKEN_RELEASE,
            Strategy.PADDOCK_FRESH,
            Strategy.PADDOCK_ASIDE,
            Strategy.PADDOCK_FLEET_LIMIT);
  }

  @Test
  void warmUp_lockExperiment_usesFewCallersAndAShortTimeout() {
    List<WarmUp> locks =
        Stream.of(SMALLEST, LARGEST)
            .map(settings -> WarmUp.of(Experiments.strategiesOf(named("token-release")), settings))
            .flatMap(List::stream)
            .toList();
    assertThat(locks).hasSize(2);
    assertThat(locks.get(1)).isEqualTo(locks.get(0));
    assertThat(locks.get(1).callers()).isBetween(1, 5);
    assertThat(locks.get(1).timeoutMillis()).isBetween(1L, 1000L);
  }

  @Test
  void warmUp_forAPaddockExperiment_usesTheFullCallerCountAndTheLongTimeout() {
    assertThat(WarmUp.of(Experiments.strategiesOf(named("paddock-wait")), LARGEST))
        .containsExactly(new WarmUp(Strategy.PADDOCK_FRESH, 200, WarmUp.LONG_TIMEOUT_MILLIS));
  }
}
