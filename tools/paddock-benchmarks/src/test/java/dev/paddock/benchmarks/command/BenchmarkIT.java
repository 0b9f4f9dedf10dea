/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.protocol.Json;
import dev.paddock.benchmarks.report.JsonReport;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import dev.paddock.benchmarks.workload.ClearRate;
import dev.paddock.benchmarks.workload.Mix;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the benchmarks at their smallest size, with a real Redis and worker JVMs. */
@Tag("full")
final class BenchmarkIT {
  private static final long LOAD_MILLIS = 200;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream progress = new ByteArrayOutputStream();

  private static Scale tiny(int processes, long loadMillis, int jmhRounds) {
    List<String> fastStart = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    return new Scale(
        true,
        1,
        10,
        10,
        3,
        1,
        5,
        1,
        50,
        processes,
        3,
        loadMillis,
        1,
        1,
        1,
        1,
        50,
        10,
        1,
        200,
        200,
        500,
        jmhRounds,
        10,
        5,
        1,
        2,
        120,
        1,
        fastStart);
  }

  private int run(Scale scale, Set<Benchmark> benchmarks, boolean json) {
    out.reset();
    return BenchmarkCommand.run(
        scale,
        benchmarks,
        "test",
        json,
        false,
        new PrintStream(out, true, UTF_8),
        new PrintStream(progress, true, UTF_8));
  }

  private JsonNode measure(Set<Benchmark> benchmarks) {
    return measure(tiny(2, LOAD_MILLIS, 1), benchmarks);
  }

  /**
   * Runs the benchmarks, and checks that the report has exactly the rows that publishing requires.
   */
  private JsonNode measure(Scale scale, Set<Benchmark> benchmarks) {
    assertThat(run(scale, benchmarks, true)).as("%s", progress).isZero();
    assertThat(Json.read(out.toString(UTF_8), JsonReport.class).lines())
        .extracting(line -> line.benchmark() + ": " + line.label())
        .containsExactlyInAnyOrderElementsOf(
            Rows.all(scale).stream()
                .filter(row -> benchmarks.contains(row.benchmark()))
                .map(row -> row.benchmark().title() + ": " + row.label())
                .toList());
    return JsonMapper.shared().readTree(out.toString(UTF_8));
  }

  /**
   * Runs a herd benchmark. Its counts are exact only if every caller arrives during the load, so it
   * is repeated with a longer load if a caller was late. Paddock must load only once in every run.
   */
  private JsonNode measureHerd(
      int processes, Set<Benchmark> benchmarks, Predicate<JsonNode> allArrived) {
    for (long load = LOAD_MILLIS; ; load *= 4) {
      JsonNode report = measure(tiny(processes, load, 1), benchmarks);
      assertThat(report.get("lines").values())
          .filteredOn(line -> line.get("label").asString().startsWith("max loads"))
          .extracting(line -> line.get("paddock").asDouble())
          .containsOnly(1.0);
      if (allArrived.test(report) || load > 3_000) {
        return report;
      }
    }
  }

  private static double paddock(JsonNode report, String benchmark, String label) {
    return line(report, benchmark, label).path("paddock").asDouble();
  }

  private static double baseline(JsonNode report, String benchmark, String label) {
    return line(report, benchmark, label).path("baseline").asDouble();
  }

  /** Returns the line with this label, or else the first whose label starts with it. */
  private static JsonNode line(JsonNode report, String benchmark, String label) {
    List<JsonNode> matches =
        report
            .get("lines")
            .valueStream()
            .filter(line -> line.get("benchmark").asString().equals(benchmark))
            .filter(line -> line.get("label").asString().startsWith(label))
            .toList();
    assertThat(matches).as("%s: %s in %s", benchmark, label, report).isNotEmpty();
    return matches.stream()
        .filter(line -> line.get("label").asString().equals(label))
        .findFirst()
        .orElse(matches.get(0));
  }

  private static JsonNode ofLibrary(JsonNode report, String label, String library) {
    for (JsonNode line : report.get("lines")) {
      String text = line.get("label").asString();
      if (line.get("benchmark").asString().equals("libraries")
          && text.startsWith(label)
          && text.endsWith(": " + library)) {
        return line;
      }
    }
    throw new AssertionError("no line " + label + " of " + library + " in " + report);
  }

  @Test
  void burstAndContentionBenchmarks_reportPositiveRatiosAndNoLoadsForCachedKeys() {
    JsonNode report = measure(EnumSet.of(Benchmark.BURST, Benchmark.CONTENTION));

    assertThat(line(report, "burst", "throughput").get("ratio").asDouble()).isPositive();
    assertThat(line(report, "burst", "loads").get("paddock").asDouble()).isZero();
    assertThat(line(report, "contention", "max wait").get("ratio").asDouble()).isPositive();
  }

  @Test
  void batchAndOwnManagerBenchmarks_measureEachCallAtEachSize() {
    JsonNode report = measure(EnumSet.of(Benchmark.BATCH, Benchmark.SPRING_OWN));

    assertThat(baseline(report, "batch", "deleteAll, 10,000 keys, 1 ms away")).isGreaterThan(1_000);
    assertThat(baseline(report, "spring-own", "put of 500 kB")).isGreaterThan(500);
    assertThat(line(report, "spring-own", "miss of 5 kB").get("ratio").asDouble()).isGreaterThan(1);
  }

  @Test
  void footprintBenchmark_seesPaddocksClassesThreadsAndMeters() {
    JsonNode report = measure(EnumSet.of(Benchmark.FOOTPRINT));

    for (String metric : List.of("Loaded classes", "Threads", "Prometheus series")) {
      assertThat(paddock(report, "footprint", metric))
          .as(metric)
          .isGreaterThan(baseline(report, "footprint", metric));
    }
    assertThat(paddock(report, "footprint", "Threads, with a lock"))
        .isGreaterThan(paddock(report, "footprint", "Threads"));
    for (String metric : List.of("CPU time", "Resident memory")) {
      assertThat(baseline(report, "footprint", metric)).as(metric).isPositive();
    }
  }

  @Test
  void springBenchmark_showsOneCommandPerHitAndOneLoad() {
    JsonNode report =
        measureHerd(
            2, EnumSet.of(Benchmark.SPRING), run -> baseline(run, "spring", "max loads") > 1);

    assertThat(line(report, "spring", "hit, 16").get("ratio").asDouble()).isPositive();
    assertThat(line(report, "spring", "hit, with serve").get("ratio").asDouble()).isPositive();
    assertThat(line(report, "spring", "commands").get("paddock").asDouble()).isEqualTo(1);
    assertThat(line(report, "spring", "max loads").get("paddock").asDouble()).isEqualTo(1);
    assertThat(line(report, "spring", "max loads").get("baseline").asDouble()).isGreaterThan(1);
  }

  @Test
  void springObserveBenchmark_measuresObserveAndOffModes() {
    JsonNode report = measure(EnumSet.of(Benchmark.SPRING_OBSERVE));

    for (String mode : List.of("observe", "off")) {
      assertThat(line(report, "spring-observe", "hit, " + mode).get("ratio").asDouble())
          .isPositive()
          .isFinite();
      // Sixteen threads can't run a 1 ms method more often than this.
      assertThat(paddock(report, "spring-observe", "miss, " + mode))
          .isStrictlyBetween(0.0, 16_000.0);
    }
  }

  @Test
  void springMissAndCostBenchmarks_measurePaddockAndEveryBaseline() {
    JsonNode report = measure(EnumSet.of(Benchmark.SPRING_MISS, Benchmark.SPRING_COST));

    for (String label : List.of("miss", "absent row")) {
      // Sixteen threads can't run a 1 ms method more often than this.
      assertThat(paddock(report, "spring-miss", label)).as(label).isStrictlyBetween(0.0, 16_000.0);
      assertThat(baseline(report, "spring-miss", label)).as(label).isStrictlyBetween(0.0, 16_000.0);
      JsonNode minimal = line(report, "spring-cost", label + ", vs minimal writer");
      assertThat(minimal.get("baseline").asDouble()).as(label).isStrictlyBetween(0.0, 16_000.0);
      assertThat(minimal.get("paddock").asDouble())
          .isEqualTo(paddock(report, "spring-miss", label));
    }
    assertThat(paddock(report, "spring-cost", "miss of a 10 ms")).isStrictlyBetween(0.0, 1_600.0);
    for (String write : List.of("eviction", "put")) {
      assertThat(line(report, "spring-cost", write).get("ratio").asDouble())
          .isPositive()
          .isFinite();
    }
    // Waiting five seconds for the marks of 50 evictions to expire would give 10 a second.
    assertThat(paddock(report, "spring-cost", "eviction")).isGreaterThan(15);
    for (String call : List.of("hit", "miss", "absent row", "eviction", "put")) {
      assertThat(baseline(report, "spring-cost", "CPU per " + call)).as(call).isPositive();
      assertThat(baseline(report, "spring-cost", "allocation per " + call))
          .as(call)
          .isGreaterThan(Payload.BYTES);
    }
    assertThat(line(report, "spring-miss", "allEntries, 1,000 keys").get("ratio").asDouble())
        .isPositive()
        .isFinite();
  }

  @Test
  void springNearCacheBenchmark_reportsRatiosForHitsAndACpuBoundWorkload() {
    JsonNode report = measure(EnumSet.of(Benchmark.SPRING_NEAR));

    for (String row :
        List.of(
            "hit, 16 threads",
            "hit, without tracking",
            "hit, 5 kB of JSON",
            "CPU-bound, kept warm")) {
      assertThat(line(report, "spring-near", row).get("ratio").asDouble()).isPositive().isFinite();
    }
  }

  @Tag("full")
  @Test
  void springPageAndVirtualThreadBenchmarks_reportRatios() {
    JsonNode report = measure(EnumSet.of(Benchmark.SPRING_PAGE, Benchmark.SPRING_VIRTUAL));

    assertThat(report.get("lines").values())
        .allSatisfy(line -> assertThat(line.get("ratio").asDouble()).isPositive().isFinite());
  }

  @Test
  void springMixBenchmark_runsOnAWarmCache_andMeasuresEveryWorkload() {
    JsonNode report = measure(EnumSet.of(Benchmark.SPRING_MIX));

    for (Mix mix : Mix.values()) {
      assertThat(line(report, "spring-mix", mix.label()).get("ratio").asDouble())
          .isPositive()
          .isFinite();
      // Few loads prove that the cache was warm. With an empty cache, most calls would load.
      JsonNode loads = line(report, "spring-mix", mix.label() + ", loads");
      assertThat(loads.get("paddock").asDouble()).isStrictlyBetween(0.0, 30.0);
      assertThat(loads.get("baseline").asDouble()).isStrictlyBetween(0.0, 30.0);
    }
    double adoptedCpu = paddock(report, "spring-mix", "CPU-bound, CPU per call");
    double plainCpu = baseline(report, "spring-mix", "CPU-bound, CPU per call");
    assertThat(adoptedCpu).isPositive();
    assertThat(plainCpu).isPositive();
    // This run measures each side only once, so the added CPU is exactly their difference.
    assertThat(paddock(report, "spring-mix", "CPU-bound, added CPU"))
        .isEqualTo(adoptedCpu - plainCpu);
  }

  @Test
  void springClearBenchmark_showsFewerLoadsThanTheBaseline_andAP99OfAWholeLoad() {
    JsonNode report = measure(tiny(1, 800, 1), EnumSet.of(Benchmark.SPRING_CLEAR));

    for (ClearRate rate : ClearRate.values()) {
      assertThat(paddock(report, "spring-clear", rate.label() + ", loads"))
          .isPositive()
          .isLessThan(baseline(report, "spring-clear", rate.label() + ", loads"));
      // The first read after a clear waits for the whole 800 ms load.
      assertThat(paddock(report, "spring-clear", rate.label() + ", p99"))
          .isGreaterThanOrEqualTo(800);
    }
  }

  @Test
  void springDeleteBenchmark_countsStaleKeysForPaddockAndBaseline() {
    JsonNode report = measure(EnumSet.of(Benchmark.SPRING_DELETE));

    assertThat(report.get("lines").values())
        .hasSize(15)
        .allSatisfy(line ->
            assertThat(List.of(line.get("paddock").asInt(), line.get("baseline").asInt()))
                .isSubsetOf(0, 1));
  }

  @Tag("full")
  @Test
  void springWaitBenchmark_showsAStampedeOnAHungRedisOnlyWithoutPaddock() {
    JsonNode report = measure(tiny(1, 800, 1), EnumSet.of(Benchmark.SPRING_WAIT));

    for (String label : List.of("open-in-view", "never-cached")) {
      assertThat(line(report, "spring-wait", label).get("ratio").asDouble())
          .isPositive()
          .isFinite();
    }
    assertThat(paddock(report, "spring-wait", "errors")).isZero();
    // Callers that arrive during the first load share a second, as Redis cannot rule out a write.
    assertThat(paddock(report, "spring-wait", "hung Redis, max")).isBetween(1.0, 2.0);
    assertThat(baseline(report, "spring-wait", "hung Redis, max")).isEqualTo(10);
  }

  @Test
  void recoveryBenchmark_showsThatPlainSpringKeepsFailingCallsAfterADatabaseStall() {
    JsonNode report = measure(tiny(1, 10, 1), EnumSet.of(Benchmark.RECOVERY));

    assertThat(baseline(report, "recovery", "hot keys")).isEqualTo(1);
    // About 400 calls arrive after the database stall, and plain Spring keeps failing them.
    assertThat(baseline(report, "recovery", "failed calls")).isBetween(300.0, 500.0);
    assertThat(paddock(report, "recovery", "max time")).isPositive().isLessThanOrEqualTo(1_000);
  }

  @Test
  void springRefreshBenchmark_showsFewerWaitsAtTheCostOfMoreLoads() {
    JsonNode report = measure(tiny(2, 100, 1), EnumSet.of(Benchmark.SPRING_REFRESH));

    for (String option : List.of("early-refresh, ", "early-refresh-at, ")) {
      assertThat(paddock(report, "spring-refresh", option + "waits"))
          .as(option)
          .isLessThan(baseline(report, "spring-refresh", option + "waits"));
      // Ten seconds at 120 calls a second, with a GET each.
      assertThat(paddock(report, "spring-refresh", option + "commands")).isGreaterThan(1_100);
    }
    assertThat(paddock(report, "spring-refresh", "early-refresh-at, loads"))
        .isGreaterThan(baseline(report, "spring-refresh", "early-refresh-at, loads"));
    assertThat(line(report, "spring-refresh", "hit").get("ratio").asDouble()).isPositive();
  }

  @Test
  void redisCostBenchmark_countsTheLookupsOfTheScriptsAndTheBytesOfTheLease() {
    JsonNode report = measure(EnumSet.of(Benchmark.REDIS_COST));

    assertThat(paddock(report, "redis-cost", "keyspace_misses")).isEqualTo(3);
    assertThat(paddock(report, "redis-cost", "keyspace_hits")).isEqualTo(1);
    assertThat(baseline(report, "redis-cost", "keyspace_misses")).isEqualTo(1);
    assertThat(baseline(report, "redis-cost", "keyspace_hits")).isZero();
    assertThat(baseline(report, "redis-cost", "AOF bytes"))
        .isGreaterThan(200)
        .isLessThan(paddock(report, "redis-cost", "AOF bytes"));
    assertThat(baseline(report, "redis-cost", "CPU per miss of 1 MB")).isPositive();
  }

  @Test
  void outboxBenchmark_isComparedWithEachBaseline() {
    JsonNode report = measure(EnumSet.of(Benchmark.OUTBOX));

    assertThat(report.get("lines").values())
        .hasSize(4)
        .allSatisfy(line -> assertThat(line.get("ratio").asDouble()).isPositive().isFinite());
  }

  private static double loads(JsonNode report, String library) {
    return ofLibrary(report, "max loads", library).get("baseline").asDouble();
  }

  @Test
  void herdBenchmark_twoProcesses_loadsOnceAndCountsPaddockAndBaselineCommands() {
    JsonNode report =
        measureHerd(
            2,
            EnumSet.of(Benchmark.COMMANDS, Benchmark.HERD, Benchmark.HERD_SCALE, Benchmark.CPU),
            run -> baseline(run, "herd", "commands") >= 5 && paddock(run, "herd", "commands") >= 6);

    assertThat(line(report, "commands", "hit").get("paddock").asDouble()).isEqualTo(1);
    assertThat(line(report, "commands", "cold fill").get("paddock").asDouble()).isEqualTo(3);
    assertThat(line(report, "commands", "refresh").get("paddock").asDouble()).isEqualTo(3);

    assertThat(line(report, "herd", "max loads").get("paddock").asDouble()).isEqualTo(1);
    JsonNode commands = line(report, "herd", "commands");
    // Expect two GETs, two attempts to take the lease, and one command to store the value.
    assertThat(commands.get("baseline").asDouble()).isEqualTo(5);
    // Expect GET and GET_OR_ACQUIRE from each process, one FILL, and at least one poll.
    assertThat(commands.get("paddock").asDouble()).isBetween(6.0, 20.0);
    assertThat(baseline(report, "herd-scale", "commands, 4 x")).isGreaterThanOrEqualTo(6);
    assertThat(paddock(report, "herd-scale", "commands, 4 x")).isGreaterThanOrEqualTo(6);
    assertThat(line(report, "herd", "wait p50").get("paddock").asDouble()).isPositive();
    assertThat(line(report, "herd", "wait p50").get("baseline").asDouble()).isPositive();
    assertThat(line(report, "cpu", "JVMs").get("paddock").asDouble()).isPositive();
    assertThat(line(report, "cpu", "Redis").get("paddock").asDouble()).isPositive();
  }

  @Test
  void singleProcessBenchmarks_eachReportPlausibleResults() {
    JsonNode report =
        measure(
            EnumSet.of(
                Benchmark.HIT,
                Benchmark.JEDIS,
                Benchmark.HOT_KEY,
                Benchmark.COLD_FILL,
                Benchmark.FILLS,
                Benchmark.BULK,
                Benchmark.MEMORY,
                Benchmark.JOIN));

    for (String benchmark : List.of("hit", "jedis", "hot-key", "cold-fill", "fills", "join")) {
      assertThat(line(report, benchmark, "").get("paddock").asDouble()).as(benchmark).isPositive();
      assertThat(line(report, benchmark, "").get("ratio").asDouble()).as(benchmark).isPositive();
    }
    assertThat(baseline(report, "fills", "throughput, vs polling lock"))
        .isEqualTo(paddock(report, "fills", "polling lock"));
    assertThat(line(report, "memory", "heap per in-flight load").get("paddock").asDouble())
        .isPositive();
    // An entry adds a 99-byte header, which the allocator rounds.
    double plain = baseline(report, "memory", "Redis");
    assertThat(plain).isBetween(100.0, 200.0);
    assertThat(paddock(report, "memory", "Redis") - plain).isBetween(90.0, 140.0);
    // Expect one delayed round trip for a warm read, and three for a cold one.
    assertThat(paddock(report, "bulk", "warm")).isGreaterThanOrEqualTo(200);
    assertThat(paddock(report, "bulk", "cold")).isGreaterThanOrEqualTo(600);
  }

  @Test
  void lockBenchmark_uncontendedAndContended_isComparedWithAHandWrittenLock() {
    JsonNode report = measure(EnumSet.of(Benchmark.LEASE));

    assertThat(line(report, "lease", "uncontended").get("ratio").asDouble()).isPositive();
    assertThat(line(report, "lease", "uncontended, commands").get("paddock").asDouble())
        .isEqualTo(2);
    for (String label : List.of("throughput", "handover p50", "max wait", "commands")) {
      JsonNode line = line(report, "lease", "contended, " + label);
      assertThat(line.get("paddock").asDouble()).as(label).isPositive();
      assertThat(line.get("baseline").asDouble()).as(label).isPositive();
    }
    // A local handover releases and acquires in one command; the first acquisition is extra.
    assertThat(paddock(report, "lease", "contended, commands")).isGreaterThan(1);
    assertThat(baseline(report, "lease", "contended, commands")).isGreaterThanOrEqualTo(2);
    // Check only that the Redlock results exist. The benchmark itself checks their round trips.
    for (String label :
        List.of(
            "Redlock",
            "Redlock with COMMIT",
            "Redlock, vs scripts alone",
            "Redlock with COMMIT, vs scripts alone")) {
      assertThat(line(report, "lease", label).get("paddock").asDouble()).as(label).isPositive();
      assertThat(line(report, "lease", label).get("ratio").asDouble()).as(label).isPositive();
    }
  }

  @Test
  void multiLockBenchmark_twoAndTenKeys_isComparedWithRedisson() {
    JsonNode report = measure(EnumSet.of(Benchmark.MULTI_LOCK));

    for (String label : List.of("2 keys", "10 keys")) {
      assertThat(line(report, "multi-lock", label).get("ratio").asDouble()).isPositive().isFinite();
    }
  }

  @Test
  void libraryComparison_twoProcesses_showsEachLibrarysExpectedLoadCount() {
    JsonNode report =
        measureHerd(
            2,
            EnumSet.of(Benchmark.LIBRARIES),
            run -> loads(run, "Spring") >= 6 && loads(run, "JetCache") >= 2);

    assertThat(line(report, "libraries", "max loads").get("paddock").asDouble()).isEqualTo(1);
    // These libraries load once per process.
    assertThat(loads(report, "Caffeine")).isEqualTo(2);
    assertThat(loads(report, "JetCache")).isEqualTo(2);
    // These load only once, because Spring locks the whole cache and Redisson locks the key.
    assertThat(loads(report, "Spring locking")).isEqualTo(1);
    assertThat(loads(report, "Redisson")).isEqualTo(1);
    // Plain Spring loads once per caller.
    assertThat(loads(report, "Spring")).isEqualTo(6);

    for (String label : List.of("commands", "cold fill", "fills", "hit, 1 thread", "hit, 16")) {
      for (String library : List.of("Spring", "Spring locking", "Redisson", "JetCache")) {
        JsonNode line = ofLibrary(report, label, library);
        assertThat(line.get("baseline").asDouble()).as("%s, %s", label, library).isPositive();
        assertThat(line.get("paddock").asDouble()).as("%s, %s", label, library).isPositive();
      }
    }
    // An invalidation is lost if a value that was loaded before it is still cached after it.
    assertThat(line(report, "libraries", "lost invalidations").get("paddock").asDouble()).isZero();
    assertThat(ofLibrary(report, "lost invalidations", "Caffeine").get("baseline").asDouble())
        .isZero();
    assertThat(ofLibrary(report, "lost invalidations", "JetCache").get("baseline").asDouble())
        .isEqualTo(10);
    for (String library : List.of("Caffeine", "Redisson", "JetCache")) {
      assertThat(ofLibrary(report, "near hit, 1", library).get("baseline").asDouble())
          .as(library)
          .isPositive();
    }
  }

  @Test
  void outageBenchmark_frozenKilledReadOnlyOrFullRedis_reportsResultsAndNoFailedCalls() {
    JsonNode report = measure(EnumSet.of(Benchmark.OUTAGE));

    for (String kind : List.of("frozen", "killed", "read-only", "out of memory")) {
      for (String label : List.of("latency p99", "max loads per key", "recovery time")) {
        assertThat(line(report, "outage", label + ": " + kind).get("paddock").asDouble())
            .as("%s, %s", kind, label)
            .isPositive();
      }
      assertThat(line(report, "outage", "failed calls: " + kind).get("paddock").asDouble())
          .as(kind)
          .isZero();
    }
  }

  @Test
  void closingTheTestbed_stopsItsWorkerAndRedisProcesses()
      throws IOException, InterruptedException {
    WorkerProcess worker;
    long redis;
    try (Testbed testbed =
        new Testbed(
            tiny(2, LOAD_MILLIS, 1),
            BenchmarkCommand.class,
            new PrintStream(progress, true, UTF_8))) {
      worker = testbed.startWorker();
      redis = testbed.server().pid();
      assertThat(ProcessHandle.of(worker.pid()).filter(ProcessHandle::isAlive)).isPresent();
    }
    assertThat(ProcessHandle.of(worker.pid()).filter(ProcessHandle::isAlive)).isEmpty();
    assertThat(ProcessHandle.of(redis).filter(ProcessHandle::isAlive)).isEmpty();
  }

  @Test
  void failingBenchmark_isReportedAndFailsTheRun() {
    Scale noSamples = tiny(2, LOAD_MILLIS, 0);
    assertThat(run(noSamples, EnumSet.of(Benchmark.JOIN), false)).isEqualTo(1);
    assertThat(out.toString(UTF_8)).contains("NOT MEASURED: join");
  }
}
