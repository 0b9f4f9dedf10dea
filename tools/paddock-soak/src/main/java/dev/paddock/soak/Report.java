/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The result of a soak test. The components are JSON properties.
 *
 * @param again the command that repeats the run
 * @param bites whether the unfenced database counters lost updates on every topology, which proves
 *     that the faults had an effect
 */
record Report(
    long seed,
    String again,
    List<String> workloads,
    List<TopologyResult> topologies,
    long violations,
    boolean bites,
    boolean interrupted,
    boolean passed) {

  /**
   * The results for one topology. The fields of a workload that did not run are empty.
   *
   * @param servers a description of the topology
   * @param operations the number of completed cache calls and register updates
   * @param faults how often each fault was injected
   * @param leftOut the faults that this machine cannot inject, each with the reason
   * @param violations the first violations found
   */
  record TopologyResult(
      String topology,
      String servers,
      double seconds,
      int workers,
      long operations,
      Map<String, Integer> faults,
      Map<String, String> leftOut,
      Map<String, Long> stampede,
      Map<String, UpdateCounts> register,
      String database,
      Map<String, Long> counts,
      List<ReportedViolation> violations,
      List<String> remarks) {}

  /**
   * Counts the outcomes of the workers' attempts to increment database counters under a lock.
   * Counters that check fencing tokens are reported separately from those that do not.
   *
   * @param rejected updates that were refused because their fencing token was outdated
   * @param unknown updates during which the database failed
   * @param lost acknowledged updates that were overwritten by a writer that had not read them
   */
  record UpdateCounts(long acknowledged, long rejected, long unknown, long lost) {}

  /** A {@link Violation} in the report, timed from the start of its topology's run. */
  record ReportedViolation(
      String check,
      String what,
      double atSeconds,
      String expected,
      String actual,
      List<String> recent) {}

  int exitCode() {
    return passed ? 0 : 1;
  }

  String table() {
    List<String> lines = new ArrayList<>();
    for (TopologyResult part : topologies) {
      lines.add("");
      lines.add(part.topology + ": " + part.servers);
      addRow(lines, "duration", String.format(Locale.ROOT, "%.1f s", part.seconds));
      addRow(lines, "workers", Integer.toString(part.workers));
      addRow(lines, "operations", Long.toString(part.operations));
      addRow(lines, "faults", formatCounts(part.faults));
      part.leftOut.forEach(
          (fault, reason) -> addRow(lines, "left out", fault + " (" + reason + ")"));
      if (!part.stampede.isEmpty()) {
        addRow(lines, "stampede", formatCounts(part.stampede));
        addRow(
            lines,
            "",
            String.format(
                Locale.ROOT,
                "loads for %.1f %% of the calls, %.1f %% of the loads without a lease",
                percent(part.stampede, "loads", "calls"),
                percent(part.stampede, "loadsUnleased", "loads")));
      }
      part.register.forEach((name, updates) ->
          addRow(
              lines,
              name,
              updates.acknowledged
                  + " acknowledged, "
                  + updates.rejected
                  + " rejected, "
                  + updates.unknown
                  + " unknown, "
                  + updates.lost
                  + " LOST"
                  + (updates.acknowledged == 0
                      ? ""
                      : String.format(
                          Locale.ROOT,
                          " (%.1f %%)",
                          100.0 * updates.lost / updates.acknowledged))));
      if (!part.database.isEmpty()) {
        addRow(lines, "database", part.database);
      }
      part.remarks.forEach(remark -> addRow(lines, "remark", remark));
      addRow(lines, "violations", String.valueOf(part.counts.getOrDefault("violations", 0L)));
      for (ReportedViolation found : part.violations) {
        lines.add(
            String.format(
                Locale.ROOT,
                "    %s at %.3f s: %s%n      expected: %s%n      actual:   %s",
                found.check,
                found.atSeconds,
                found.what,
                found.expected,
                found.actual));
        found.recent.forEach(line -> lines.add("      " + line));
      }
    }
    lines.add("");
    lines.add(
        (passed ? "PASSED" : "FAILED")
            + ": "
            + violations
            + " violations; "
            + (hasRegisterWorkload()
                ? bites
                    ? "the unfenced registers lost updates, so the faults were effective"
                    : "an unfenced register lost nothing: the faults had no effect there"
                : "no registers")
            + (interrupted ? "; interrupted" : "")
            + ".\nAgain: "
            + again);
    return String.join("\n", lines) + "\n";
  }

  private boolean hasRegisterWorkload() {
    return workloads.contains("register");
  }

  private static double percent(Map<String, Long> counts, String part, String whole) {
    return 100.0 * counts.getOrDefault(part, 0L) / Math.max(1, counts.getOrDefault(whole, 0L));
  }

  private static void addRow(List<String> lines, String name, String text) {
    lines.add(String.format(Locale.ROOT, "  %-10s  %s", name, text));
  }

  private static String formatCounts(Map<String, ? extends Number> counts) {
    List<String> words = new ArrayList<>();
    counts.forEach((what, n) -> words.add(what + " " + n));
    return String.join(", ", words);
  }
}
