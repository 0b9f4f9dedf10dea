/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The results to publish: one run, in which later runs may have added or replaced benchmarks.
 *
 * @param run the first run, with the latest lines of every benchmark
 * @param updates the later runs that some of those lines come from
 */
record Results(
    @JsonUnwrapped JsonReport run,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Update> updates) {

  /** A later run, described as in {@link JsonReport}, and the benchmarks that come from it. */
  record Update(
      String command,
      String began,
      int processors,
      String machine,
      String java,
      String redis,
      boolean quick,
      List<String> figures) {

    static Update of(JsonReport run, List<String> figures) {
      return new Update(
          run.command(),
          run.began(),
          run.processors(),
          run.machine(),
          run.java(),
          run.redis(),
          run.quick(),
          figures);
    }

    private Update without(List<String> replaced) {
      List<String> rest = figures.stream().filter(figure -> !replaced.contains(figure)).toList();
      return new Update(command, began, processors, machine, java, redis, quick, rest);
    }
  }

  /** Reads stored results or the output of a run. Returns null for JSON's null. */
  static @Nullable Results parse(String json) {
    JsonReport run = Json.read(json, JsonReport.class);
    if (run == null) {
      return null;
    }
    JsonNode updates = Json.read(json, JsonNode.class).get("updates");
    return new Results(
        run, updates == null ? List.of() : List.of(Json.read(updates.toString(), Update[].class)));
  }

  /** Returns the names of the benchmarks that have results. */
  List<String> figures() {
    return run.lines().stream().map(Line::figure).distinct().toList();
  }

  /** Adds a later run's benchmarks, in place of their earlier results. */
  Results with(Results later) {
    List<String> replaced = later.figures();
    if (replaced.containsAll(figures())) {
      return later;
    }
    List<Line> lines = new ArrayList<>(run.lines());
    lines.removeIf(line -> replaced.contains(line.figure()));
    lines.addAll(later.run.lines());
    lines.sort(Comparator.comparingInt(line -> Figure.titles().indexOf(line.figure())));

    List<Update> sources = new ArrayList<>();
    updates.forEach(update -> sources.add(update.without(replaced)));
    replaced.stream().map(later::source).distinct().forEach(sources::add);
    sources.removeIf(update -> update.figures.isEmpty());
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

  /** Returns the run that measured a benchmark. */
  private Update source(String figure) {
    Update first = Update.of(run, figures());
    for (Update update : updates) {
      if (update.figures.contains(figure)) {
        return update;
      }
      first = first.without(update.figures);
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
        .forEach(failed -> problems.add(failed.figure() + " failed: " + failed.reason()));
    for (String figure : figures()) {
      boolean isNew = published == null || !published.linesOf(figure).equals(linesOf(figure));
      for (Row row : expectedRows(figure)) {
        List<Line> found = run.lines().stream().filter(row::matches).toList();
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
    return figures().stream()
        .flatMap(figure -> expectedRows(figure).stream())
        .filter(row -> run.lines().stream().noneMatch(row::matches))
        .map(Row::fullName)
        .toList();
  }

  private List<Line> linesOf(String figure) {
    return run.lines().stream().filter(line -> line.figure().equals(figure)).toList();
  }

  private List<Row> expectedRows(String figure) {
    Scale scale = source(figure).quick ? Scale.quickRun(1) : Scale.fullRun(1);
    return Rows.all(scale).stream().filter(row -> row.figure().title().equals(figure)).toList();
  }
}
