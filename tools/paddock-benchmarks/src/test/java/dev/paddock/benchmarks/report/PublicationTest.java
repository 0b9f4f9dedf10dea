/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import static dev.paddock.benchmarks.results.Samples.pairs;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Json;
import dev.paddock.benchmarks.results.FootprintMetric;
import dev.paddock.benchmarks.results.LibraryMetric;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.results.Unmeasured;
import dev.paddock.benchmarks.workload.ClearRate;
import dev.paddock.benchmarks.workload.LagSetting;
import dev.paddock.benchmarks.workload.LaggingKey;
import dev.paddock.benchmarks.workload.Outage;
import dev.paddock.benchmarks.workload.RowChange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PublicationTest {
  private static final String PAGE =
      "Before\n" + Publication.BLOCK_BEGIN + "\nobsolete\n" + Publication.BLOCK_END + "\nAfter\n";

  @TempDir private Path docs;
  private final ByteArrayOutputStream messages = new ByteArrayOutputStream();
  private final List<ResultLine> lines = new ArrayList<>();
  private final List<Unmeasured> failed = new ArrayList<>();

  /** Creates the pages and a run in which every result equals its target. */
  @BeforeEach
  void createPagesAndRun() throws IOException {
    Files.createDirectory(docs.resolve("images"));
    for (String page :
        List.of(Publication.PERFORMANCE, Publication.COMPARISON, Publication.SIZING)) {
      Files.createDirectories(docs.resolve(page).getParent());
      Files.writeString(docs.resolve(page), PAGE);
    }
    for (Row row : Rows.all(Scale.quickRun(1))) {
      lines.add(row.of(pairs(1, row.target() == null ? 1 : row.target().limit())));
    }
  }

  @Test
  void publish_writesHeadlineResultsAndMissedTargets_andKeepsTheSurroundingPageText()
      throws IOException {
    set(Rows.HERD_P50, pairs(2, 2.5, 3, 8));
    set(Rows.SPRING_HIT_16, pairs(10_000, 9_481));
    set(LibraryMetric.NEAR_1.row(Contender.CAFFEINE), pairs(1000, 700));
    set(Rows.outage(Outage.KILLED, Scale.quickRun(1).outageMillis()).get(2), pairs(1, 7));
    set(Rows.HIT_16, pairs(100, 90, 93, 110));
    set(Rows.BULK_COLD, pairs(1, 640));
    lines.replaceAll(
        line -> Rows.FILLS_POLLING_LOCK.matches(line) ? Rows.FILLS_POLLING_LOCK.of(8000) : line);

    assertThat(publish()).as("%s", messages).isZero();

    String page = read(Publication.PERFORMANCE);
    assertThat(page.substring(0, page.indexOf("| Missed target")))
        .doesNotContain("Caffeine", "hit, 1 thread");
    assertThat(page)
        .startsWith("Before\n")
        .endsWith("\nAfter\n")
        .doesNotContain("obsolete", "640 ms", "fills", "frozen")
        .containsSubsequence("| Spring: loads", "| Java API:", "| Lock:")
        .contains(
            "2 cores (the machine)",
            "missed 4 of",
            "| Java API: from a load's end to a waiter's answer (`herd`) | 3 ms | 2 ms | 1.50× (1.25-4.00) | ≤1.2× **missed** |",
            "| Spring: hits, 16 threads (`spring`) | 9,481/s | 10,000/s | 0.9481× | ≥0.95× **missed** |",
            "| Lock: acquire and release, uncontended (`lease`) | 1.25 µs | 1 µs | 1.25× | ≤1.25× |",
            "| Java API: hits, against Lettuce's GET (`hit`) | 93/s | 100/s | no measurable difference (0.90-1.10) | unresolved |",
            "For another 1, the samples vary too much to tell whether the target is met.");
    assertThat(read(Publication.COMPARISON))
        .contains(
            "| Metric | Paddock | Caffeine | Spring | Spring locking | Redisson | JetCache |",
            "| near hit, 1 thread | 700/s | 1,000/s<br>0.70×<br>target ≥0.8× **missed** |  |  | 1/s");
    assertThat(stored())
        .contains(Rows.BULK_COLD.of(pairs(1, 640)), Rows.FILLS_POLLING_LOCK.of(8000));
    assertThat(read(Publication.CHART))
        .contains("≤1.2× missed", "≥0.8× missed", "hit: 64 threads")
        .doesNotContain("hit: 16 threads");
  }

  @Test
  void missedTargets_areAllListed_exceptInconclusiveOnes() throws IOException {
    assertThat(publish()).isZero();
    assertThat(read(Publication.PERFORMANCE)).doesNotContain("Missed target");
    set(Rows.HERD_P50, pairs(2, 2.5, 3, 8));
    set(Rows.HIT_16, pairs(100, 90, 93, 110));
    set(row("fills", "throughput, vs polling lock"), pairs(100, 114));
    lines.replaceAll(line -> Rows.BURST_LOADS.matches(line) ? Rows.BURST_LOADS.of(3) : line);

    assertThat(publish()).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .contains(
            "missed 3 of",
            """
            | Missed target | Paddock | Baseline | Ratio (95% interval) | Target |
            |---|---|---|---|---|
            | `burst`: loads | 3 |  |  | ≤0 |
            | `fills`: throughput, vs polling lock | 114/s | 100/s | 1.14× | ≥1.15× |
            | `herd`: wait p50 | 3 ms | 2 ms | 1.50× (1.25-4.00) | ≤1.2× |

            """);
  }

  @Test
  void publishedHeadlineResults_includeEarlyRefreshLoadsAndAddedCpuTime() throws IOException {
    set(Rows.EARLY_REFRESH.loads(), pairs(500, 510));
    Row added = row("spring-mix", "CPU-bound, added CPU per call");
    lines.replaceAll(line -> added.matches(line) ? added.of(28, 30, 35) : line);

    assertThat(publish()).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .contains(
            "| Spring: loads, with early refresh (`spring-refresh`) | 510 | 500 | 1.02× |",
            "| Spring mix: limited by CPU, added CPU per call (`spring-mix`) | 30 µs |");
  }

  @Test
  void resultRowMissingFromTheStoredRun_isListedAsUnpublishedUntilMeasured() throws IOException {
    lines.removeIf(Rows.HIT_64::matches);
    Files.writeString(docs.resolve(Publication.JSON), runAsJson());

    assertThat(publishOnly("second", true, Benchmark.BULK)).as("%s", messages).isZero();
    assertThat(read(Publication.PERFORMANCE))
        .contains("No results are published for `hit: 64 threads`.");

    set(Rows.HIT_1, pairs(1, 2));
    assertThat(publish()).as("a new run without the row").isEqualTo(1);
    assertThat(publishOnly("third", true, Benchmark.HIT)).isZero();
    assertThat(read(Publication.PERFORMANCE)).doesNotContain("No results");
  }

  @Test
  void clearAndDeleteBenchmarks_getTheirOwnTables() throws IOException {
    Row stale = Rows.clears(ClearRate.HIGH).staleReads();
    Row old = Rows.staleKeys(RowChange.TWO_SAVES);
    lines.replaceAll(line -> stale.matches(line) ? stale.ofCounts(0, 1228) : line);
    lines.replaceAll(line -> old.matches(line) ? old.ofCounts(9, 4) : line);

    assertThat(publish()).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .containsSubsequence(
            "(`spring-clear`) | Paddock | Baseline |",
            "| every 100 ms, stale reads | 0 | 1,228 |",
            "(`spring-delete`) | Paddock | Baseline |",
            "| old keys, two saves | 9 | 4 |");
  }

  @Test
  void replicaLag_isPublishedWithAColumnForEachSetting() throws IOException {
    set(Rows.staleKeys(LaggingKey.RARE_SLOW, LagSetting.DEFAULTS), pairs(4, 3));
    set(Rows.staleKeys(LaggingKey.RARE_SLOW, LagSetting.CONFIRM_LOADS), pairs(4, 2));
    set(Rows.staleKeys(LaggingKey.RARE_SLOW, LagSetting.EVICT_AGAIN), pairs(4, 1));

    assertThat(publish()).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .containsOnlyOnce("Rare keys that take 500 ms")
        .containsSubsequence(
            "| Old keys out of 8, with a replica lag of 150 ms",
            "| Paddock | Baseline | `confirm-loads=always` | `evict-again-after=2s` |",
            "| Rare keys that take 500 ms to load | 3 | 4 | 2 | 1 |");
  }

  @Test
  void footprint_isPublishedWithAColumnForEachApplication() throws IOException {
    set(FootprintMetric.THREADS.row(), pairs(10, 15));
    set(FootprintMetric.THREADS.rowWithLockAndNearCache(), pairs(10, 19));

    assertThat(publish()).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .containsSubsequence(
            "(`footprint`) | Paddock | Baseline | With a lock and a near cache |",
            "| Threads | 15 | 10 | 19 |");
  }

  @Test
  void redisCostBenchmark_isPublishedOnlyInTheSizingSection() throws IOException {
    set(Rows.SERVER_COST.miss(), pairs(20, 60));

    assertThat(publish()).isZero();

    assertThat(read(Publication.SIZING)).contains("| CPU per miss | 60 µs | 20 µs | 3.00× |");
    assertThat(read(Publication.PERFORMANCE)).doesNotContain("| CPU per miss |");
  }

  @Test
  void renderingTheStoredJsonResults_reproducesEveryPublishedFile() throws IOException {
    set(Rows.HIT_1, pairs(3, 1, 2));
    assertThat(publish()).isZero();

    assertThat(Publication.render(docs.resolve(Publication.JSON), docs))
        .hasSize(5)
        .allSatisfy((file, text) -> assertThat(file).content(UTF_8).isEqualTo(text));
  }

  @Test
  void benchmarkWithoutResults_isListedAsUnpublished_untilALaterRunAddsThem() throws IOException {
    List<ResultLine> complete = List.copyOf(lines);
    lines.removeIf(line -> line.benchmark().equals("spring-miss"));
    assertThat(publish()).as("%s", messages).isZero();
    assertThat(read(Publication.PERFORMANCE))
        .contains("No results are published for `spring-miss`.");

    assertThat(publishOnly("second", true, Benchmark.SPRING_MISS)).as("%s", messages).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .doesNotContain("No results")
        .contains(
            "The benchmarks ran on 2 cores (the machine)",
            "`spring-miss` ran on 8 cores (another machine)",
            "| Spring: misses of a 1 ms method, 16 threads (`spring-miss`) | 7/s | 14/s | 0.50× |  |",
            "| Lock: acquire and release, uncontended (`lease`) | 1.25 µs | 1 µs | 1.25× | ≤1.25× |");
    assertThat(stored()).hasSameSizeAs(complete);
  }

  @Test
  void publishingAPartialRun_replacesOnlyItsBenchmarks_andNamesTheRunBehindEachResult()
      throws IOException {
    assertThat(publish()).isZero();
    assertThat(publishOnly("second", true, Benchmark.HIT)).isZero();
    // The rows of the memory benchmark are named after the size of the run.
    assertThat(publishOnly("third", false, Benchmark.MEMORY, Benchmark.SPRING)).isZero();
    assertThat(publishOnly("fourth", true, Benchmark.HIT, Benchmark.SPRING)).isZero();

    assertThat(read(Publication.PERFORMANCE))
        .contains("However, `memory`, `hit`, `spring` ran on 8 cores")
        .containsOnlyOnce("(`hit`) | 7/s")
        .doesNotContain("`fourth`", "dusk");
    assertThat(Results.parse(read(Publication.JSON)).updates())
        .extracting(update -> update.command() + update.benchmarks())
        .containsExactly("third[memory]", "fourth[hit, spring]");
    assertThat(stored().stream().map(Table::name))
        .containsOnlyOnce("hit: 1 thread")
        .contains("memory: heap retained after 1,000,000 keys")
        .noneMatch(name -> name.contains("30,000 keys"));
    assertThat(stored().stream().map(ResultLine::benchmark))
        .containsSubsequence("hit", "hot-key", "spring", "memory", "join");
    assertThat(Publication.render(docs.resolve(Publication.JSON), docs))
        .allSatisfy((file, text) -> assertThat(file).content(UTF_8).isEqualTo(text));

    assertThat(publish()).isZero();
    assertThat(read(Publication.PERFORMANCE)).doesNotContain("another machine");
  }

  @Test
  void publishingAFailedOrEmptyRun_exitsWithOneAndKeepsTheStoredResults() throws IOException {
    assertThat(publish()).isZero();
    String stored = read(Publication.JSON);

    assertThat(publishOnly("empty", true)).isEqualTo(1);
    failed.add(new Unmeasured("join", "no JVM"));
    assertThat(publishOnly("failed", true, Benchmark.HIT)).isEqualTo(1);

    assertThat(messages.toString(UTF_8)).contains("has no results", "join failed: no JVM");
    assertThat(read(Publication.JSON)).isEqualTo(stored);
  }

  @Test
  void checkedInDocsPages_matchWhatTheCheckedInJsonResultsRender() throws IOException {
    Path committed = Path.of("../../docs");

    assertThat(Publication.render(committed.resolve(Publication.JSON), committed))
        .allSatisfy((file, text) -> assertThat(file).content(UTF_8).isEqualTo(text));
  }

  @Test
  void incompleteRun_isRefusedWithEveryReason() throws IOException {
    lines.removeIf(line -> Rows.FILLS.matches(line) || Rows.HIT_1.matches(line));
    lines.add(new Row(Benchmark.HIT, "1 thread", "/s", null).of(1));
    lines.add(Rows.HERD_LOADS.of(1));
    failed.add(new Unmeasured("join", "no JVM"));

    assertRefused(
        publish(),
        "fills: throughput is missing",
        "hit: 1 thread has an outdated target",
        "herd: max loads occurs more than once",
        "join failed: no JVM");
  }

  @Test
  void publish_pageLacksTheEndDelimiterOfItsGeneratedBlock_isRefused() throws IOException {
    Files.writeString(docs.resolve(Publication.COMPARISON), Publication.BLOCK_BEGIN);
    assertRefused(publish(), "comparison.md needs one");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "{}", "[]", "{\"lines\": [", "hit: 1 thread"})
  void inputThatIsNotBenchmarkJson_isRejected(String text) throws IOException {
    assertRefused(publish(text), "is not the output of");
  }

  private void assertRefused(int exitCode, String... reasons) throws IOException {
    assertThat(exitCode).isEqualTo(1);
    assertThat(messages.toString(UTF_8)).contains(reasons);
    assertThat(read(Publication.PERFORMANCE)).isEqualTo(PAGE);
    assertThat(docs.resolve(Publication.JSON)).doesNotExist();
  }

  private void set(Row row, Pairs pairs) {
    lines.replaceAll(line -> row.matches(line) ? row.of(pairs) : line);
  }

  private static Row row(String benchmark, String label) {
    return Rows.all(Scale.quickRun(1)).stream()
        .filter(row -> row.benchmark().title().equals(benchmark) && row.label().equals(label))
        .findFirst()
        .orElseThrow();
  }

  private String runAsJson() {
    return Json.write(
        new JsonReport("the command", "noon", 2, "the machine", "17", "7", true, lines, failed));
  }

  private int publish() throws IOException {
    return publish(runAsJson());
  }

  private int publishOnly(String command, boolean quick, Benchmark... benchmarks)
      throws IOException {
    List<ResultLine> measured =
        Rows.all(quick ? Scale.quickRun(1) : Scale.fullRun(1)).stream()
            .filter(row -> List.of(benchmarks).contains(row.benchmark()))
            .map(row -> row.of(pairs(14, 7)))
            .toList();
    return publish(
        Json.write(
            new JsonReport(
                command, "dusk", 8, "another machine", "25", "8", quick, measured, failed)));
  }

  private int publish(String json) throws IOException {
    Path file = Files.writeString(docs.resolve("run.json"), json);
    return Publication.publish(file, docs, new PrintStream(messages, true, UTF_8));
  }

  private List<ResultLine> stored() throws IOException {
    return Json.read(read(Publication.JSON), JsonReport.class).lines();
  }

  private String read(String file) throws IOException {
    return Files.readString(docs.resolve(file));
  }
}
