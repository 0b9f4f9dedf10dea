/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.paddock.cli.demo.experiments.CustomExperiment;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.cli.process.Json;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LivePlanTest {
  private static LivePlan of(String experiment, String topology) {
    return new LivePlan(experiment, topology, 2, 5, 200, 150, null, null, null, null, null);
  }

  private static LivePlan free(String strategy, String option, String topology, String fault) {
    return new LivePlan("free", topology, 2, 5, 200, 1000, strategy, option, option, fault, null);
  }

  @Test
  void experimentSummaries_doNotReferToOtherExperiments() {
    assertThat(Experiments.all())
        .extracting(Experiment::summary)
        .allSatisfy(text -> assertThat(text).doesNotContainPattern("\\b(above|below|the same)\\b"));
  }

  @Test
  void validate_eachExperimentOnItsSupportedTopologies_passes() {
    for (Experiment each : Experiments.all()) {
      for (Topology topology : each.topologies()) {
        assertThatCode(() -> of(each.name(), topology.option()).validate())
            .doesNotThrowAnyException();
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "stampede|standalone|experiment: must be one of unprotected,|is \"stampede\"",
        "paddock-failover|standalone|this needs one of [sentinel, cluster]|is \"standalone\"",
        "paddock-wait|ring|topology: must be one of standalone, replicas,|is \"ring\""
      })
  void validate_unknownExperimentOrTopology_isRejectedListingTheValidOnes(
      String experiment, String topology, String possible, String given) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> of(experiment, topology).validate())
        .withMessageContaining(possible)
        .withMessageContaining(given);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1|5|200|150|processes: must be from 2 to 8, is 1",
        "2|201|200|150|callers: must be from 5 to 200, is 201",
        "2|5|99|70|load time in ms: must be from 100 to 5000, is 99",
        "2|5|200|151|lease in ms: must be from 50 to 150, is 151"
      })
  void validate_numberOutOfRange_isRejectedWithTheRange(
      int processes, int callers, long load, long lease, String message) {
    LivePlan plan =
        new LivePlan(
            "paddock-wait",
            "standalone",
            processes,
            callers,
            load,
            lease,
            null,
            null,
            null,
            null,
            null);
    assertThatIllegalArgumentException().isThrownBy(plan::validate).withMessage(message);
  }

  @Test
  void validate_sourceConnections_defaultToZeroAndAreRejectedIfNegative() {
    String plan =
        """
        {"experiment":"unprotected","topology":"standalone","processes":2,"callers":5,
         "loadMillis":200,"leaseMillis":150
        """;
    LivePlan without = Json.read(plan + "}", LivePlan.class);
    LivePlan negative = Json.read(plan + ",\"sourceConnections\":-1}", LivePlan.class);

    without.validate();
    assertThat(without.toSettings().sourceConnections()).isZero();
    assertThatIllegalArgumentException()
        .isThrownBy(negative::validate)
        .withMessage("source connections: must be from 0 to 200, is -1");
  }

  @ParameterizedTest
  @CsvSource({
    "lock,token,standalone,kill,TOKEN_RELEASE,KILL",
    "recipe,token,cluster,none,RECIPE,NONE",
    "recipe,del,standalone,kill,RECIPE_PLAIN_DEL,KILL",
    "lock,del,cluster,none,PLAIN_DEL,NONE",
    "paddock,stale,sentinel,failover,PADDOCK_STALE,FAILOVER",
    "paddock,give-up,standalone,clock-jump,PADDOCK_SHORT_WAIT,CLOCK_JUMP",
    "in-process,,standalone,invalidate,IN_PROCESS,INVALIDATE"
  })
  void customExperiment_isBuiltFromTheChosenStrategyAndFault(
      String strategy,
      String option,
      String topology,
      String fault,
      Strategy expected,
      CustomExperiment.Fault harm) {
    LivePlan plan = free(strategy, option, topology, fault);
    plan.validate();
    assertThat(plan.toExperiment()).isEqualTo(new CustomExperiment(expected, harm));
    assertThat(plan.movesClock()).isEqualTo(harm == CustomExperiment.Fault.CLOCK_JUMP);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "lock|wait|standalone|none|release: must be one of del, token, is \"wait\"",
        "paddock|del|standalone|none|waiting: must be one of wait, stale, give-up, is \"del\"",
        "redisson|del|standalone|none|strategy: must be one of unprotected,",
        "paddock|wait|standalone|flood|fault: must be one of none, kill,",
        "paddock|wait|standalone|failover|this needs one of [sentinel, cluster]",
        "lock|del|sentinel|failover|failover needs the Paddock strategy",
        "paddock|wait|cluster|clock-jump|this needs one of [standalone]"
      })
  void customExperiment_incompatibleChoices_areRejected(
      String strategy, String option, String topology, String fault, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> free(strategy, option, topology, fault).validate())
        .withMessageContaining(message);
  }
}
