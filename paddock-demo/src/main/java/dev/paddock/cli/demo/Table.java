/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.cli.common.WordWrap;
import dev.paddock.cli.demo.experiments.ColdStart;
import dev.paddock.cli.demo.experiments.ColdStartStats;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Words;
import dev.paddock.cli.demo.experiments.Workload;
import dev.paddock.cli.demo.measurement.WaitPercentiles;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The text report: one line per experiment, grouped by workload, then a conclusion. */
final class Table {
  private static final int WIDTH = 100;
  private static final String INDENT = "    ";

  private Table() {}

  /** Formats the report; {@code rows} are the results of {@code experiments}, in the same order. */
  static String render(
      Settings settings,
      String redisVersion,
      List<Experiment> experiments,
      List<Row> rows,
      boolean verbose) {
    List<String> lines;
    if (experiments.stream().allMatch(ColdStart.class::isInstance)) {
      lines = new ArrayList<>(List.of("Redis " + redisVersion + "."));
    } else {
      lines =
          experiments.stream().allMatch(Experiment::hasFixedSettings)
              ? wrap(settings.processes() + " processes on Redis " + redisVersion + ".", WIDTH)
              : describeSettings(settings, redisVersion, rows);
      addColumnNames(lines);
    }
    for (Workload workload : Workload.values()) {
      List<String> section = new ArrayList<>();
      for (int i = 0; i < rows.size(); i++) {
        if (experiments.get(i).workload() == workload) {
          addRow(section, experiments.get(i), rows.get(i), verbose);
        }
      }
      if (!section.isEmpty()) {
        lines.add("-- " + workload.title + " " + "-".repeat(WIDTH - 4 - workload.title.length()));
        lines.addAll(wrap(workload.description, WIDTH));
        if (workload == Workload.COLD_START) {
          lines.add(
              coldStartColumns(
                  "experiment",
                  "processes",
                  "loads",
                  "concurrent",
                  "loads/s",
                  "least share",
                  "max ms",
                  "permits back",
                  "expected"));
        }
        lines.addAll(section);
      }
    }
    lines.add("");
    lines.add(
        "Times are waits beyond the load itself." + (verbose ? "" : " Use --verbose for details."));
    addConclusion(lines, rows);
    return String.join("\n", lines) + "\n";
  }

  private static List<String> describeSettings(
      Settings settings, String redisVersion, List<Row> rows) {
    return wrap(
        String.format(
            Locale.ROOT,
            "%d processes x %d callers on Redis %s. A load takes %d ms. Locks and leases"
                + " last %d ms%s.%s",
            settings.processes(),
            settings.callers(),
            redisVersion,
            settings.loadMillis(),
            settings.leaseMillis(),
            find(rows, "recipe") == null
                ? ""
                : " (" + CacheSpec.LONG_LOCK_MILLIS / 1000 + " s in recipe)",
            settings.sourceConnections() == 0
                ? ""
                : " Source connections per process in a cache stampede: "
                    + settings.sourceConnections()
                    + "."),
        WIDTH);
  }

  private static void addColumnNames(List<String> lines) {
    lines.add("");
    lines.add(
        columns(
            "experiment",
            "loads",
            "concurrent",
            "stale",
            "p50 ms",
            "p99 ms",
            "max ms",
            "Redis commands",
            "expected"));
  }

  private static void addRow(List<String> lines, Experiment experiment, Row row, boolean verbose) {
    String met = row.met() ? "yes" : "NO";
    WaitPercentiles waits = row.waitMillis();
    lines.add(
        switch (experiment.workload()) {
          case LEASES -> columns(row.name(), "-", "-", "-", "-", "-", "-", "-", met);
          case COLD_START -> coldStartLine(row, met);
          default ->
              columns(
                  row.name(),
                  row.loads(),
                  row.mostLoadsAtOnce(),
                  row.staleAnswers(),
                  waits.p50(),
                  waits.p99(),
                  waits.max(),
                  row.redisCommands() == null ? "not counted" : row.redisCommands(),
                  met);
        });
    if (verbose || !row.met()) {
      for (String detail :
          List.of(
              experiment.summary(), "expected: " + row.expected(), "observed: " + row.observed())) {
        wrap(detail, WIDTH - INDENT.length()).forEach(line -> lines.add(INDENT + line));
      }
    }
  }

  private static String coldStartLine(Row row, String met) {
    ColdStartStats stats = row.coldStart();
    if (stats == null) {
      return coldStartColumns(row.name(), row.processes(), "-", "-", "-", "-", "-", "-", met);
    }
    ColdStartStats.Permits killed = stats.killed();
    return coldStartColumns(
        row.name(),
        row.processes(),
        row.loads(),
        row.mostLoadsAtOnce(),
        killed == null ? stats.loadsPerSecond() + " (" + stats.throughputPercent() + " %)" : "-",
        stats.leastSharePercent() + " %",
        row.waitMillis().max(),
        killed == null ? "-" : killed.returnMillis() + " ms",
        row.met() && stats.missedTarget() != null ? "slow" : met);
  }

  private static String coldStartColumns(Object... cells) {
    return String.format("%-18s %9s %5s %10s %13s %11s %6s %12s %s", cells);
  }

  private static void addConclusion(List<String> lines, List<Row> rows) {
    List<String> costs = new ArrayList<>();
    for (String name : List.of("unprotected", "recipe", "recipe-short-lock", "paddock-wait")) {
      Row row = find(rows, name);
      if (row != null && row.met()) {
        costs.add(
            Words.count(row.loads(), "load")
                + (row.redisCommands() == null ? "" : " and " + row.redisCommands() + " commands")
                + " ("
                + name
                + ")");
      }
    }
    if (costs.size() > 1) {
      lines.addAll(wrap("One expiry cost " + String.join(", ", costs) + ".", WIDTH));
    }
    int missed = 0;
    for (Row row : rows) {
      ColdStartStats stats = row.coldStart();
      if (stats != null && stats.missedTarget() != null) {
        missed++;
        lines.addAll(
            wrap(
                "MISSED by "
                    + row.name()
                    + " with "
                    + row.processes()
                    + " processes: "
                    + stats.missedTarget()
                    + ".",
                WIDTH));
      }
    }
    long failed = rows.stream().filter(row -> !row.met()).count();
    lines.add(
        failed == 0
            ? "All "
                + rows.size()
                + " came out as expected"
                + (missed == 0 ? "." : ", apart from timing.")
            : failed + " of " + rows.size() + " did NOT come out as expected.");
  }

  private static @Nullable Row find(List<Row> rows, String name) {
    return rows.stream().filter(row -> row.name().equals(name)).findFirst().orElse(null);
  }

  private static String columns(Object... cells) {
    return String.format("%-21s %6s %11s %6s %8s %8s %8s %15s  %s", cells);
  }

  /** Wraps text at spaces, splitting words that exceed the width. Returns at least one line. */
  static List<String> wrap(String text, int width) {
    return WordWrap.lines(text.replaceAll("\\S{" + width + "}(?=\\S)", "$0 "), width);
  }
}
