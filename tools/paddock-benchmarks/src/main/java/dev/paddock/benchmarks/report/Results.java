/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Json;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The published results: a base run, merged with later runs of individual benchmarks.
 *
 * @param run the base run's metadata, with the latest results of every benchmark
 * @param updates the later runs that some of those results come from
 */
record Results(
    @JsonUnwrapped JsonReport run,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Update> updates) {

  /** A later run's metadata, as in {@link JsonReport}, and the benchmarks taken from it. */
  record Update(
      String command,
      String began,
      int processors,
      String machine,
      String java,
      String redis,
      boolean quick,
      List<String> benchmarks) {

    static Update of(JsonReport run, List<String> benchmarks) {
      return new Update(
          run.command(),
          run.began(),
          run.processors(),
          run.machine(),
          run.java(),
          run.redis(),
          run.quick(),
          benchmarks);
    }

    private Update without(List<String> replaced) {
      List<String> rest =
          benchmarks.stream().filter(benchmark -> !replaced.contains(benchmark)).toList();
      return new Update(command, began, processors, machine, java, redis, quick, rest);
    }
  }

  /** Parses published results or a run's output. Returns null if the text is "null". */
  static @Nullable Results parse(String json) {
    JsonReport run = Json.read(json, JsonReport.class);
    if (run == null) {
      return null;
    }
    JsonNode updates = Json.read(json, JsonNode.class).get("updates");
    return new Results(
        run, updates == null ? List.of() : List.of(Json.read(updates.toString(), Update[].class)));
  }

  List<String> benchmarks() {
    return run.lines().stream().map(ResultLine::benchmark).distinct().toList();
  }

  /** Adds a later run's benchmarks, in place of their earlier results. */
  Results mergedWith(Results later) {
    List<String> replaced = later.benchmarks();
    if (replaced.containsAll(benchmarks())) {
      return later;
    }
    List<ResultLine> lines = new ArrayList<>(run.lines());
    lines.removeIf(line -> replaced.contains(line.benchmark()));
    lines.addAll(later.run.lines());
    lines.sort(Comparator.comparingInt(line -> Benchmark.titles().indexOf(line.benchmark())));

    List<Update> sources = new ArrayList<>();
    updates.forEach(update -> sources.add(update.without(replaced)));
    replaced.stream().map(later::runThatMeasured).distinct().forEach(sources::add);
    sources.removeIf(update -> update.benchmarks.isEmpty());
    return new Results(
        new JsonReport(
            run.command(),
            run.began(),
            run.processors(),
            run.machine(),
            run.java(),
            run.redis(),
            run.quick(),
            lines,
            later.run.unmeasured()),
        sources);
  }

  private Update runThatMeasured(String benchmark) {
    Update first = Update.of(run, benchmarks());
    for (Update update : updates) {
      if (update.benchmarks.contains(benchmark)) {
        return update;
      }
      first = first.without(update.benchmarks);
    }
    return first;
  }

  /**
   * Lists failed benchmarks, and rows that are missing, duplicated or have an outdated target. A
   * benchmark that is already published may lack rows that were defined after it ran.
   */
  List<String> problems(@Nullable Results published) {
    List<String> problems = new ArrayList<>();
    run.unmeasured()
        .forEach(failed -> problems.add(failed.benchmark() + " failed: " + failed.reason()));
    for (String benchmark : benchmarks()) {
      boolean isNew = published == null || !published.linesOf(benchmark).equals(linesOf(benchmark));
      for (Row row : expectedRows(benchmark)) {
        List<ResultLine> found = run.lines().stream().filter(row::matches).toList();
        if (found.isEmpty() && isNew) {
          problems.add(row.fullName() + " is missing");
        } else if (found.size() > 1) {
          problems.add(row.fullName() + " occurs more than once");
        } else if (found.size() == 1 && !Objects.equals(found.get(0).target(), row.target())) {
          problems.add(row.fullName() + " has an outdated target");
        }
      }
    }
    return problems;
  }

  /** Returns the names of the rows that have no result although their benchmark has run. */
  List<String> missingRows() {
    return benchmarks().stream()
        .flatMap(benchmark -> expectedRows(benchmark).stream())
        .filter(row -> run.lines().stream().noneMatch(row::matches))
        .map(Row::fullName)
        .toList();
  }

  private List<ResultLine> linesOf(String benchmark) {
    return run.lines().stream().filter(line -> line.benchmark().equals(benchmark)).toList();
  }

  /** Returns the sizes of the run that a benchmark's results come from. */
  Scale scaleOf(String benchmark) {
    return runThatMeasured(benchmark).quick ? Scale.quickRun(1) : Scale.fullRun(1);
  }

  private List<Row> expectedRows(String benchmark) {
    return Rows.all(scaleOf(benchmark)).stream()
        .filter(row -> row.benchmark().title().equals(benchmark))
        .toList();
  }
}
