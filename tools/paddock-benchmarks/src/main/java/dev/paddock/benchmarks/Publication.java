/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.core.JacksonException;

/** The documentation files that are generated from the JSON of one complete run. */
final class Publication {
  static final String JSON = "reference/benchmark.json";
  static final String CHART = "images/benchmark.svg";
  static final String PERFORMANCE = "reference/performance.md";
  static final String COMPARISON = "reference/comparison.md";
  static final String BULK = "guides/bulk.md";
  static final String BEGIN = "<!-- benchmark:begin -->";
  static final String END = "<!-- benchmark:end -->";

  private Publication() {}

  /** Updates the docs and returns an exit code. Writes nothing if the run or a page is invalid. */
  static int publish(Path json, Path docs, PrintStream messages) {
    try {
      for (Map.Entry<Path, String> file : render(json, docs).entrySet()) {
        Files.writeString(file.getKey(), file.getValue());
        messages.println("Wrote " + file.getKey());
      }
      return 0;
    } catch (BenchmarkException e) {
      messages.println("--publish: " + e.getMessage());
    } catch (IOException e) {
      messages.println("--publish: cannot read or write a file: " + e);
    }
    return 1;
  }

  /** Returns the content that each file should have. */
  static Map<Path, String> render(Path json, Path docs) throws IOException {
    if (!Files.exists(docs.resolve(PERFORMANCE))) {
      throw new BenchmarkException("run this command in the root of the repository", null);
    }
    JsonReport run = read(json);
    requireComplete(run);
    Map<Path, String> files = new LinkedHashMap<>();
    files.put(docs.resolve(JSON), Json.writeIndented(run));
    files.put(docs.resolve(CHART), Chart.draw(run.lines()));
    fill(files, docs.resolve(PERFORMANCE), MarkdownTables.performance(run));
    fill(files, docs.resolve(COMPARISON), MarkdownTables.comparison(run));
    fill(files, docs.resolve(BULK), MarkdownTables.bulk(run));
    return files;
  }

  private static JsonReport read(Path json) throws IOException {
    String problem = json + " is not the output of this version's benchmark --json";
    try {
      JsonReport run = Json.read(Files.readString(json), JsonReport.class);
      if (run == null) {
        throw new BenchmarkException(problem, null);
      }
      return run;
    } catch (JacksonException e) {
      throw new BenchmarkException(problem + ": " + e.getOriginalMessage(), e);
    }
  }

  private static void requireComplete(JsonReport run) {
    List<String> problems = new ArrayList<>();
    run.unmeasured()
        .forEach(failed -> problems.add(failed.figure() + " failed: " + failed.reason()));
    for (Row row : Rows.all(run.quick() ? Scale.quickRun(1) : Scale.fullRun(1))) {
      List<Line> found = run.lines().stream().filter(row::matches).toList();
      String name = row.figure().title() + ": " + row.label();
      if (found.size() != 1) {
        problems.add(name + (found.isEmpty() ? " is missing" : " occurs more than once"));
      } else if (!Objects.equals(found.get(0).target(), row.target())) {
        problems.add(name + " has an outdated target");
      }
    }
    if (!problems.isEmpty()) {
      throw new BenchmarkException(
          "not a complete, current run:\n  " + String.join("\n  ", problems), null);
    }
  }

  private static void fill(Map<Path, String> files, Path page, String generated)
      throws IOException {
    String text = Files.readString(page);
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin || begin != text.lastIndexOf(BEGIN)) {
      throw new BenchmarkException(page + " needs one " + BEGIN + " followed by " + END, null);
    }
    files.put(
        page, text.substring(0, begin) + BEGIN + "\n\n" + generated + "\n" + text.substring(end));
  }
}
