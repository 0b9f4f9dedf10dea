/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Topology;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class DemoCommandTest {
  private static DemoCommand parsed(String... args) {
    DemoCommand command = new DemoCommand();
    new CommandLine(command).parseArgs(args);
    return command;
  }

  @Test
  void settings_noOptions_areTheDocumentedDefaults() {
    assertThat(parsed().settings())
        .isEqualTo(new Settings(4, 50, 200, 150, 1, null, Topology.STANDALONE, 0));
  }

  @Test
  void settings_allOptions_areApplied() {
    assertThat(
            parsed(
                    "--processes=2",
                    "--callers=5",
                    "--load-time=1s",
                    "--lease=250ms",
                    "--repeat=3",
                    "--source-connections=7",
                    "--redis=redis://localhost:6380/2")
                .settings())
        .isEqualTo(
            new Settings(2, 5, 1000, 250, 3, "redis://localhost:6380/2", Topology.STANDALONE, 7));
  }

  @Test
  void sourceConnectionsOption_limitsTheUnprotectedExperimentButNotTheLockExperiment() {
    DemoCommand command = parsed("--source-connections=1", "--only=unprotected,plain-del");

    assertThat(command.experiments())
        .extracting(each -> each.effectiveSettings(command.settings()).sourceConnections())
        .containsExactly(1, 0);
  }

  @Test
  void settings_noLeaseOption_leaseDefaultsToThreeQuartersOfTheLoadTime() {
    assertThat(parsed("--load-time=101ms").settings().leaseMillis()).isEqualTo(75);
  }

  @Test
  void totalCallers_isCallersTimesProcesses() {
    assertThat(parsed("--processes=3", "--callers=7").settings().totalCallers()).isEqualTo(21);
  }

  @Test
  void noOnlyOption_selectsAllStandaloneExperimentsThatHonorTheWorkloadOptions() {
    assertThat(parsed().experiments())
        .hasSize(17)
        .isEqualTo(
            Experiments.supportedOn(Topology.STANDALONE).stream()
                .filter(each -> !each.hasFixedSettings())
                .toList());
  }

  @Test
  void onlyColdStart_selectsControlLimitedAndKilledRunsWithFourAndEightProcesses() {
    assertThat(fleets("--only=cold-start"))
        .containsExactly(
            "cold-start-control 4",
            "cold-start 4",
            "cold-start-killed 4",
            "cold-start-control 8",
            "cold-start 8",
            "cold-start-killed 8");
    assertThat(fleets("--only=cold-start-killed", "--processes=4"))
        .containsExactly("cold-start-killed 4");
  }

  @Test
  void experiments_earlyRefreshAndOverload_includeTheirControlRuns() {
    assertThat(fleets("--only=overload,early-refresh", "--processes=3"))
        .containsExactly(
            "early-refresh-control 3", "early-refresh 3", "overload-control 3", "overload 3");
    assertThat(fleets("--only=overload-control")).containsExactly("overload-control 4");
  }

  private static List<String> fleets(String... options) {
    DemoCommand command = parsed(options);
    return command.experiments().stream()
        .map(each -> each.name() + " " + each.effectiveSettings(command.settings()).processes())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "standalone,STANDALONE,17,redlock",
    "Replicas,REPLICAS,15,paddock-failing",
    "sentinel,SENTINEL,16,paddock-failover",
    "cluster,CLUSTER,17,paddock-failover"
  })
  void topologyOption_selectsOnlyTheExperimentsThatTheTopologySupports(
      String option, Topology topology, int number, String last) {
    DemoCommand command = parsed("--topology", option);
    assertThat(command.settings().topology()).isEqualTo(topology);
    assertThat(command.experiments())
        .hasSize(number)
        .last()
        .extracting(Experiment::name)
        .isEqualTo(last);
  }

  @Test
  void experiments_onAUserSuppliedRedis_excludeServerFaultInjection() {
    assertThat(parsed("--redis=redis-sentinel://localhost#mymaster").experiments())
        .extracting(Experiment::name)
        .hasSize(15)
        .doesNotContain("paddock-failover", "paddock-migrated", "failover", "redlock");
  }

  @Test
  void experiments_someChosen_keepTheOrderOfTheCatalogue() {
    assertThat(
            parsed("--only", "paddock-wait,unprotected", "--only=plain-del").experiments().stream()
                .map(Experiment::name))
        .containsExactly("unprotected", "plain-del", "paddock-wait");
  }

  @Test
  void experiments_namesWithSurroundingSpaces_areAccepted() {
    assertThat(
            parsed("--only", "unprotected, paddock-wait ").experiments().stream()
                .map(Experiment::name))
        .containsExactly("unprotected", "paddock-wait");
  }

  @Test
  void experimentTimeout_withAFiveSecondLoadTime_exceedsAMinutePlusSeventeenLoadTimes() {
    Settings settings = parsed("--load-time=5s").settings();
    // Allow 17 load times: 15 in the queue, and up to two for the last load.
    assertThat(DemoCommand.timeout(settings)).isGreaterThan(Duration.ofSeconds(60 + 17 * 5));
  }
}
