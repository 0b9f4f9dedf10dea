/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.experiments.ColdStart;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.experiments.RunResult;
import dev.paddock.cli.demo.experiments.StampedeExperiment;
import dev.paddock.cli.demo.experiments.Verdict;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.cli.demo.worker.WorkerCommand;
import dev.paddock.cli.process.ChildProcesses;
import dev.paddock.cli.process.Json;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.BufferedWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar, which starts its own workers and Redis. */
@Tag("ci")
final class DemoIT {
  /** A lease long enough to be renewed in time even on a busy machine. */
  private static final List<String> LONG_LEASE = List.of("--load-time=1500ms", "--lease=1s");

  private static final Settings SETTINGS =
      new Settings(2, 5, 300, 200, 1, null, Topology.STANDALONE, 0);
  private static final Duration LIMIT = DemoJar.LIMIT;

  @TempDir private Path folder;

  private Process start(String... options) throws IOException {
    return new DemoJar(folder, LONG_LEASE).start(options);
  }

  private DemoJar.Run run(String... options) throws IOException, InterruptedException {
    return new DemoJar(folder, LONG_LEASE).run(options);
  }

  @Test
  void demo_json_printsOneObjectAndNothingElse() throws Exception {
    DemoJar.Run run =
        run("--only=unprotected,plain-del,token-release", "--load-time=200ms", "--json");

    assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
    assertThat(run.out().strip()).doesNotContain("\n");
    JsonReport report = run.json();
    assertThat(report.met()).isTrue();
    assertThat(report.experiments())
        .extracting(Row::name)
        .containsExactly("unprotected", "plain-del", "token-release");
    assertThat(report.experiments())
        .allSatisfy(row -> {
          assertThat(row.processes()).isEqualTo(2);
          assertThat(row.callers()).isEqualTo(10);
          assertThat(row.met()).isTrue();
          assertThat(row.redisCommands()).isPositive();
        });
    assertThat(report.experiments().get(0).loads()).isBetween(8, 10);
    assertThat(report.experiments().get(1).loads())
        .isGreaterThan(report.experiments().get(2).loads());
    assertThat(run.err()).contains("[1/3] unprotected");
  }

  @Test
  @Tag("full")
  void unprotectedDemo_withOneDatabaseConnectionPerProcess_runsOneLoadAtATimePerProcess()
      throws Exception {
    DemoJar.Run run =
        run(
            "--only=unprotected",
            "--source-connections=1",
            "--load-time=500ms",
            "--lease=250ms",
            "--json");

    assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
    Row herd = run.json().experiments().get(0);
    assertThat(herd.mostLoadsAtOnce()).isEqualTo(herd.processes());
    // At least four of a process's five callers load, so one queues behind three.
    assertThat(herd.waitMillis().max()).isGreaterThan(1000);
  }

  @Test
  @Tag("full")
  void demo_handWrittenRedisLock_loadsOnceOnlyIfTheLockOutlastsTheLoad() throws Exception {
    DemoJar.Run run =
        run("--only=recipe,recipe-short-lock", "--load-time=1s", "--lease=250ms", "--json");

    assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
    assertThat(run.json().experiments().get(0).loads()).isEqualTo(1);
    assertThat(run.json().experiments().get(1).loads()).isGreaterThan(1);
  }

  @Test
  void waitKilledHolderAndPausedHolderExperiments_allPassAndTheDemoExitsWithZero()
      throws Exception {
    DemoJar.Run run = run("--only=paddock-wait,paddock-killed,paddock-paused", "--json");

    assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
    assertThat(run.json().experiments()).extracting(Row::met).containsExactly(true, true, true);
  }

  /** Asserts nothing about throughput or the time to return permits: both depend on the machine. */
  @Test
  @Tag("full")
  void demo_coldStart_onlyALimitSharedByAllProcessesCapsConcurrentLoads() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      DemoJar.Run run = run("--only=cold-start", "--redis=" + server.uri(), "--json");

      assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
      List<Row> rows = run.json().experiments();
      assertThat(rows)
          .extracting(Row::name)
          .containsExactly("cold-start-control", "cold-start", "cold-start-killed");
      assertThat(rows.subList(0, 2)).extracting(Row::loads).containsOnly(ColdStart.KEY_COUNT);
      assertThat(rows.get(0).mostLoadsAtOnce()).isBetween(17, 32);
      assertThat(rows.get(1).mostLoadsAtOnce()).isBetween(1, 16);
      assertThat(rows.get(2).mostLoadsAtOnce()).isEqualTo(16);
      assertThat(rows.get(2).observed()).contains("permits were in use again");
      assertThat(server.console().snapshot()).isEmpty();
    }
  }

  @Test
  void demo_userSuppliedRedis_keepsExistingKeysAndCleansUpItsOwn() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.console().text("CONFIG", "SET", "requirepass", "geheim");
      String uri = server.uri().replace("redis://", "redis://:geheim@");
      RedisClient client = RedisClient.create(uri);
      try (StatefulRedisConnection<String, String> connection = client.connect()) {
        connection.sync().set("theirs", "1");
        DemoJar.Run run =
            run("--only=check-then-set,paddock-stale,paddock-invalidated", "--redis=" + uri);

        assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
        assertThat(run.out()).contains("paddock-stale", "All 3 came out as expected.");
        assertThat(run.out() + run.err()).doesNotContain("geheim");
        assertThat(connection.sync().keys("*")).containsExactly("theirs");
      } finally {
        client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
      }
    }
  }

  @Test
  @Tag("full")
  void demo_redisCannotBeStarted_suggestsAnExistingOne() throws Exception {
    DemoJar.Run run =
        new DemoJar(folder, LONG_LEASE)
            .with(RedisServerProcess.PROPERTY, folder.resolve("missing").toString())
            .run();

    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.err()).contains("Redis can't be started: ", "--redis URI");
  }

  @Test
  void demo_redisCannotBeUsed_saysWhyWithoutThePassword() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.console().text("CONFIG", "SET", "requirepass", "geheim");
      String address = "127.0.0.1:" + server.port();
      Map<String, String> reasons =
          Map.of(
              "redis://127.0.0.1:1",
              "the connection was refused",
              "redis://" + address,
              "it wants a password",
              "redis://:falsch@" + address,
              "it refuses the user or the password",
              "redis://:geheim@" + address + "/99",
              "it has no database 99");
      for (Map.Entry<String, String> each : reasons.entrySet()) {
        DemoJar.Run run = run("--redis=" + each.getKey());

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.err())
            .startsWith("Redis can't be used: ")
            .contains(each.getValue())
            .doesNotContain("geheim", "falsch", "\tat ");
      }
    }
  }

  @Test
  @Tag("full")
  void demo_expectationNotMet_exitsWithOne() throws Exception {
    Experiment wrong =
        new StampedeExperiment(
            "unprotected",
            Strategy.UNPROTECTED,
            "as ever",
            settings -> "1 load",
            (settings, loads, stale, result) ->
                new Verdict(loads.size() == 1, loads.size() + " loads"));
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    int exitCode =
        DemoCommand.run(
            SETTINGS,
            List.of(wrong),
            LIMIT,
            true,
            false,
            new PrintStream(out, true, UTF_8),
            System.err);

    assertThat(exitCode).isEqualTo(1);
    JsonReport report = Json.read(out.toString(UTF_8), JsonReport.class);
    assertThat(report.met()).isFalse();
    assertThat(report.experiments().get(0).met()).isFalse();
    assertThat(report.experiments().get(0).observed()).endsWith(" loads");
  }

  @Test
  @Tag("full")
  void demo_experimentHangs_timesOutAndTheNextOneRuns() throws Exception {
    Experiment hanging = new HeldForEver(Experiments.all().get(0));
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    int exitCode =
        DemoCommand.run(
            SETTINGS,
            List.of(hanging, Experiments.all().get(2)),
            Duration.ofSeconds(20),
            true,
            false,
            new PrintStream(out, true, UTF_8),
            System.err);

    assertThat(exitCode).isEqualTo(1);
    List<Row> rows = Json.read(out.toString(UTF_8), JsonReport.class).experiments();
    assertThat(rows).extracting(Row::met).containsExactly(false, true);
    assertThat(rows.get(0).observed())
        .startsWith("unprotected timed out after 20 s: still no answer for each caller");
  }

  /** An experiment whose loads block forever. */
  private record HeldForEver(Experiment like) implements Experiment {
    @Override
    public String name() {
      return like.name();
    }

    @Override
    public String summary() {
      return like.summary();
    }

    @Override
    public String expectedOutcome(Settings settings) {
      return like.expectedOutcome(settings);
    }

    @Override
    public Set<Strategy> strategies() {
      return like.strategies();
    }

    @Override
    public RunResult run(ExperimentContext context) throws InterruptedException {
      context.blockLoads();
      context.readOnce(Strategy.UNPROTECTED, context.cacheSpec(name())).await();
      return RunResult.aborted("unreachable");
    }
  }

  @Test
  void worker_coordinatorExitsWhileConnectingToRedis_exitsToo() throws Exception {
    // Use a server that never replies, so that the worker hangs while connecting.
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Process worker =
          ChildProcesses.builder(WorkerCommand.class)
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve("out").toFile())
              .start();
      try {
        BufferedWriter orders = worker.outputWriter(UTF_8);
        String uri = "redis://127.0.0.1:" + silent.getLocalPort();
        orders.write(Json.write(new Instruction.Init(0, uri, "test:", List.of(), false)) + "\n");
        orders.flush();
        try (Socket connection = silent.accept()) {
          orders.close();

          // Wait less than Lettuce's timeout, so that the timeout cannot explain the exit.
          assertThat(worker.waitFor(45, TimeUnit.SECONDS)).isTrue();
          assertThat(connection.isClosed()).isFalse();
        }
      } finally {
        worker.destroyForcibly();
      }
    }
  }

  @Test
  void demo_coordinatorIsKilled_noProcessIsLeft() throws Exception {
    Process process = start("--repeat=100");
    assertThat(endedWith(process, process::destroyForcibly)).isNotEmpty();
  }

  @Test
  void demo_coordinatorIsTerminated_noProcessIsLeft() throws Exception {
    Process process = start("--repeat=100");
    assertThat(endedWith(process, process::destroy)).isNotEmpty();
    assertNothingButProgress();
  }

  @Test
  void demo_ctrlCKillsRedisAndWorkersFirst_exitsWithoutErrorOutput() throws Exception {
    Process process = start("--repeat=100");
    Runnable end =
        () -> {
          List<ProcessHandle> descendants = process.descendants().toList();
          descendants.forEach(ProcessHandle::destroyForcibly);
          descendants.forEach(each -> each.onExit().join());
          process.destroy();
        };
    assertThat(endedWith(process, end)).isNotEmpty();
    assertNothingButProgress();
  }

  private void assertNothingButProgress() throws IOException {
    assertThat(DemoJar.errors(folder).lines())
        .isNotEmpty()
        .allMatch(line ->
            line.matches(
                "Starting (Redis|2 processes)\\.|\\[1/17] unprotected (\\.|\\(\\d+ ms stall\\) )*"));
    assertThat(folder.resolve("out")).isEmptyFile();
  }

  private List<ProcessHandle> endedWith(Process process, Runnable end) {
    // Wait until both workers and Redis are up, and the first experiment has started.
    await()
        .atMost(LIMIT)
        .until(
            () -> process.descendants().count() >= 3 && DemoJar.errors(folder).contains("[1/17]"));
    List<ProcessHandle> descendants = process.descendants().toList();
    end.run();
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          assertThat(descendants).noneMatch(ProcessHandle::isAlive);
          assertThat(process.isAlive()).isFalse();
        });
    return descendants;
  }
}
