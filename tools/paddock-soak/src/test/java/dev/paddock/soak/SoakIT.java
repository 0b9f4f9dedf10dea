/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs short soak tests with the packaged jar, which starts its own servers and workers. */
@Tag("full")
@Tag("soak")
final class SoakIT {
  private static final Duration LIMIT = Duration.ofMinutes(8);

  @TempDir private Path folder;

  private Process start(String... options) throws IOException {
    return start(List.of(), options);
  }

  private Process start(List<String> wrapper, String... options) throws IOException {
    List<String> command = new ArrayList<>(wrapper);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-jar");
    command.add(Path.of(System.getProperty("basedir", "."), "target", "soak.jar").toString());
    command.addAll(List.of(options));
    return new ProcessBuilder(command)
        .redirectOutput(folder.resolve("out").toFile())
        .redirectError(folder.resolve("err").toFile())
        .start();
  }

  private String printed(String file) throws IOException {
    return Files.readString(folder.resolve(file), UTF_8);
  }

  @Test
  void soak_outboxWithoutPostgres_saysWhatToInstall() throws Exception {
    Process process = start(List.of("env", "PADDOCK_POSTGRES=" + folder), "--workload=outbox");

    assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).isEqualTo(1);
    assertThat(printed("err"))
        .contains("no initdb", "apt-get install postgresql")
        .doesNotContain("\tat ");
  }

  @Test
  void soak_outboxWorkload_leavesStaleKeysOnlyWithoutTheOutbox() throws Exception {
    Process process =
        start(
            List.of("env", "JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1"),
            "--workload=outbox",
            "--seed=7",
            "--json");
    boolean ended = process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
    process.destroy();

    assertThat(ended).describedAs(printed("err")).isTrue();
    assumeFalse(printed("err").contains("PostgreSQL is not installed"), "install postgresql");
    assertThat(process.exitValue()).describedAs(printed("err") + printed("out")).isZero();
    OutboxReport report = Json.read(printed("out"), OutboxReport.class);
    assertThat(report.database()).startsWith("PostgreSQL");
    assertThat(report.updates()).isGreaterThanOrEqualTo(10_000);
    assertThat(report.rounds())
        .extracting(OutboxReport.Round::staleWithOutbox)
        .containsExactly(0, 0, 0);
    // Without the outbox, more keys must be stale than killing the writer can explain. That proves
    // that Redis lost writes.
    assertThat(report.rounds().subList(1, 3))
        .allMatch(round -> round.staleInControl() > OutboxWriter.THREADS);
  }

  @Test
  void soakOnOneRedis_withInjectedFaults_losesUpdatesOnlyOnTheCounterWithoutFencing()
      throws Exception {
    Process process = start("--minutes=1.2", "--topology=single", "--seed=7", "--json");
    boolean ended = process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
    process.destroy();

    assertThat(ended).describedAs(printed("err")).isTrue();
    String story = printed("err") + printed("out");
    assertThat(printed("out").strip()).doesNotContain("\n");
    Report report = Json.read(printed("out"), Report.class);
    assertThat(report.violations()).describedAs(story).isZero();
    assertThat(report.bites()).describedAs(story).isTrue();
    assertThat(report.passed()).isTrue();
    assertThat(process.exitValue()).isZero();
    assertThat(report.seed()).isEqualTo(7);
    Report.TopologyResult part = report.topologies().get(0);
    assertThat(part.operations()).describedAs(story).isGreaterThan(1000);
    assertThat(part.faults()).describedAs(story).hasSizeGreaterThanOrEqualTo(4);
    assertThat(part.leftOut())
        .describedAs("in the machine's own network")
        .containsKeys("partition", "split brain");
    assertThat(part.stampede().get("loads")).isPositive();
    // The source may count a few loads fewer, because a worker can be killed after it reports a
    // load and before it runs it.
    long loads = part.stampede().getOrDefault("loads", 0L);
    assertThat(part.stampede().get("loadsOfSource")).isBetween(loads - 3, loads);
    assertThat(part.stampede().get("invalidations")).isPositive();
    assertThat(part.register().get("unfenced"))
        .satisfies(twin -> assertThat(twin.lost()).isPositive());
    assertThat(part.register().get("fenced"))
        .satisfies(twin -> {
          assertThat(twin.acknowledged()).isPositive();
          assertThat(twin.rejected()).isPositive();
          assertThat(twin.lost()).isZero();
        });
  }

  @ParameterizedTest
  @CsvSource({"single, split-brain", "cluster, partition"})
  void soak_serverCutOffByDroppedPackets_isReplacedAndNoFencedUpdateIsLost(
      String topology, String fault) throws Exception {
    assumeTrue(
        new ProcessBuilder("sh", "-c", "unshare --net nft list tables").start().waitFor() == 0,
        "needs root, network namespaces and nft");

    Process process =
        start(
            List.of("unshare", "--net"),
            "--minutes=0.5",
            "--topology=" + topology,
            "--faults=" + fault,
            "--seed=9",
            "--json");
    boolean ended = process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
    process.destroy();

    String story = printed("err") + printed("out");
    assertThat(ended).describedAs(story).isTrue();
    Report report = Json.read(printed("out"), Report.class);
    assertThat(report.violations()).describedAs(story).isZero();
    Report.TopologyResult part = report.topologies().get(0);
    assertThat(part.stampede().get("takeovers")).describedAs(story).isPositive();
    assertThat(part.register().get("fenced"))
        .satisfies(twin -> {
          assertThat(twin.acknowledged()).isPositive();
          assertThat(twin.lost()).isZero();
        });
  }

  @Test
  void soak_terminatedMidRun_printsAnInterruptedReportAndLeavesNoChildProcess() throws Exception {
    Process process = start("--minutes=30", "--topology=redlock", "--seed=8");
    await().atMost(LIMIT).until(() -> printed("err").contains(" s  "));
    List<ProcessHandle> descendants = process.descendants().toList();

    process.destroy();

    assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(descendants).noneMatch(ProcessHandle::isAlive));
    assertThat(descendants).hasSizeGreaterThan(5);
    assertThat(printed("out")).contains("redlock: five", "0 violations", "interrupted");
  }
}
