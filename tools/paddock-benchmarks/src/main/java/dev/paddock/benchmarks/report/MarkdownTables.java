/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.results.FootprintMetric;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.results.Target;
import dev.paddock.benchmarks.workload.LagSetting;
import dev.paddock.benchmarks.workload.LaggingKey;
import dev.paddock.benchmarks.workload.RowChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

final class MarkdownTables {

  private MarkdownTables() {}

  static String performance(Results results) {
    List<ResultLine> lines = results.run().lines();
    return headlineResults(lines)
        + valueTable(lines, Benchmark.SPRING_CLEAR, "Spring, with frequent clears")
        + valueTable(
            resultsOf(Stream.of(RowChange.values()).map(Rows::staleKeys), lines),
            Benchmark.SPRING_DELETE,
            "Spring, after deletes by another client")
        + replicaLag(results)
        + footprint(lines)
        + "\n"
        + summary(results)
        + missedTargets(lines);
  }

  /** Lays out the results labeled "metric: library", with a column for each library. */
  static String comparison(JsonReport run) {
    Set<String> columns = new LinkedHashSet<>(List.of("Metric", "Paddock"));
    Map<String, Map<String, String>> rows = new LinkedHashMap<>();
    for (ResultLine line : run.lines()) {
      if (!line.benchmark().equals(Benchmark.LIBRARIES.title())) {
        continue;
      }
      String[] label = line.label().split(": ", 2);
      columns.add(label[1]);
      rows.computeIfAbsent(
              label[0],
              metric -> new HashMap<>(Map.of("Metric", metric, "Paddock", Table.paddockCell(line))))
          .put(label[1], libraryCell(line));
    }
    StringBuilder table = header(List.copyOf(columns));
    for (Map<String, String> cells : rows.values()) {
      table.append(row(columns.stream().map(column -> cells.getOrDefault(column, "")).toList()));
    }
    return table.toString();
  }

  static String sizing(JsonReport run) {
    StringBuilder table =
        header(List.of("Cost to Redis", "Paddock", "Plain Spring", "Ratio (95% interval)"));
    for (ResultLine line : run.lines()) {
      if (line.benchmark().equals(Benchmark.REDIS_COST.title())) {
        table.append(
            row(
                List.of(
                    line.label(), Table.paddockCell(line), Table.baselineCell(line), ratio(line))));
      }
    }
    return table.toString();
  }

  private static String summary(Results results) {
    List<ResultLine> lines = results.run().lines();
    String firstMachine = describeMachine(Results.Update.of(results.run(), List.of()));
    Map<String, List<String>> benchmarksByMachine = new LinkedHashMap<>();
    for (Results.Update update : results.updates()) {
      benchmarksByMachine
          .computeIfAbsent(describeMachine(update), machine -> new ArrayList<>())
          .addAll(update.benchmarks());
    }
    benchmarksByMachine.remove(firstMachine);
    StringBuilder text = new StringBuilder("The benchmarks ran" + firstMachine + ".");
    benchmarksByMachine.forEach((machine, benchmarks) ->
        text.append(" However, " + names(benchmarks) + " ran" + machine + "."));
    text.append("\n\n");
    text.append(
        String.format(
            Locale.ROOT,
            "Over all benchmarks, Paddock **missed %d of %d targets**.",
            lines.stream().filter(ResultLine::missed).count(),
            lines.stream().filter(ResultLine::hasVerdict).count()));
    long unresolved = lines.stream().filter(line -> Boolean.FALSE.equals(line.resolved())).count();
    if (unresolved > 0) {
      text.append(" For another ")
          .append(unresolved)
          .append(", the samples vary too much to tell whether the target is met.");
    }
    List<String> unpublished = new ArrayList<>(Benchmark.titles());
    unpublished.removeAll(results.benchmarks());
    unpublished.addAll(results.missingRows());
    if (!unpublished.isEmpty()) {
      text.append(" No results are published for ").append(names(unpublished)).append('.');
    }
    return text + "\n";
  }

  private static String describeMachine(Results.Update run) {
    return String.format(
        Locale.ROOT,
        " on %d cores (%s) with Java %s and Redis %s",
        run.processors(),
        run.machine(),
        run.java(),
        run.redis());
  }

  private static String names(List<String> benchmarks) {
    return benchmarks.stream().collect(Collectors.joining("`, `", "`", "`"));
  }

  private static String headlineResults(List<ResultLine> lines) {
    StringBuilder table = resultHeader("Benchmark");
    for (HeadlineResult result : HeadlineResult.ALL) {
      String name = result.description() + " (`" + result.row().benchmark().title() + "`)";
      result.findIn(lines).ifPresent(line -> table.append(row(name, line, missedSuffix(line))));
    }
    return table.toString();
  }

  /** Formats a benchmark's results without ratios or targets. Returns "" if it has none. */
  private static String valueTable(List<ResultLine> lines, Benchmark benchmark, String title) {
    String rows =
        lines.stream()
            .filter(line -> line.benchmark().equals(benchmark.title()))
            .map(line ->
                row(List.of(line.label(), Table.paddockCell(line), Table.baselineCell(line))))
            .collect(Collectors.joining());
    List<String> columns = List.of(title + " (`" + benchmark.title() + "`)", "Paddock", "Baseline");
    return rows.isEmpty() ? "" : "\n" + header(columns) + rows;
  }

  /** Formats the old keys with a lagging replica, with a column for each setting. */
  private static String replicaLag(Results results) {
    List<ResultLine> lines = results.run().lines();
    String title =
        String.format(
            Locale.ROOT,
            "Old keys out of %d, with a replica lag of %d ms (`spring-delete`)",
            results.scaleOf(Benchmark.SPRING_DELETE.title()).laggingKeys(),
            LaggingKey.LAG_MILLIS);
    List<String> columns = new ArrayList<>(List.of(title));
    Stream.of(LagSetting.values()).map(LagSetting::columnTitle).forEach(columns::add);
    // As in the other tables, the baseline follows Paddock with its defaults.
    columns.add(2, "Baseline");
    StringBuilder table = header(columns);
    for (LaggingKey key : LaggingKey.values()) {
      List<ResultLine> found =
          resultsOf(Stream.of(LagSetting.values()).map(each -> Rows.staleKeys(key, each)), lines);
      if (found.size() < LagSetting.values().length) {
        return "";
      }
      List<String> cells = new ArrayList<>(List.of(key.description()));
      found.forEach(line -> cells.add(Table.paddockCell(line)));
      cells.add(2, Table.baselineCell(found.get(0)));
      table.append(row(cells));
    }
    return "\n" + table;
  }

  /** Formats the footprint, with a column for each application. */
  private static String footprint(List<ResultLine> lines) {
    StringBuilder table =
        header(
            List.of(
                "Spring, with 30 caches (`footprint`)",
                "Paddock",
                "Baseline",
                "With a lock and a near cache"));
    for (FootprintMetric metric : FootprintMetric.values()) {
      List<ResultLine> found =
          resultsOf(Stream.of(metric.row(), metric.rowWithLockAndNearCache()), lines);
      if (found.size() < 2) {
        return "";
      }
      table.append(
          row(
              List.of(
                  metric.label(),
                  Table.paddockCell(found.get(0)),
                  Table.baselineCell(found.get(0)),
                  Table.paddockCell(found.get(1)))));
    }
    return "\n" + table;
  }

  private static List<ResultLine> resultsOf(Stream<Row> rows, List<ResultLine> lines) {
    return rows.flatMap(row -> lines.stream().filter(row::matches)).toList();
  }

  private static String missedTargets(List<ResultLine> lines) {
    String rows =
        lines.stream()
            .filter(ResultLine::missed)
            .map(line -> row("`" + line.benchmark() + "`: " + line.label(), line, ""))
            .collect(Collectors.joining());
    return rows.isEmpty() ? "" : "\n" + resultHeader("Missed target") + rows;
  }

  private static String libraryCell(ResultLine line) {
    boolean isCount = line.unit().isEmpty();
    return Table.baselineCell(line)
        + (isCount ? "" : "<br>" + ratio(line))
        + (line.target() == null ? "" : "<br>target " + target(line) + missedSuffix(line));
  }

  private static String ratio(ResultLine line) {
    if (line.ratio() == null) {
      return "";
    }
    String interval = Table.interval(line);
    return (line.showsNoDifference() ? Table.NO_DIFFERENCE : Table.ratio(line) + "×")
        + (interval.equals("-") ? "" : " (" + interval + ")");
  }

  private static String target(ResultLine line) {
    Target target = line.target();
    if (target == null) {
      return "";
    }
    return line.hasVerdict() ? target.shortForm() : Table.UNRESOLVED;
  }

  private static String missedSuffix(ResultLine line) {
    return line.missed() ? " **missed**" : "";
  }

  private static StringBuilder header(List<String> titles) {
    return new StringBuilder(row(titles) + "|---".repeat(titles.size()) + "|\n");
  }

  private static StringBuilder resultHeader(String title) {
    return header(List.of(title, "Paddock", "Baseline", "Ratio (95% interval)", "Target"));
  }

  private static String row(String name, ResultLine line, String verdict) {
    return row(
        List.of(
            name,
            Table.paddockCell(line),
            Table.baselineCell(line),
            ratio(line),
            target(line) + verdict));
  }

  private static String row(List<String> cells) {
    return cells.stream()
        .map(cell ->
            cell.equals("-") ? "" : cell.replace(" /s", "/s").replaceAll("(?<=\\d) us", " µs"))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }
}
