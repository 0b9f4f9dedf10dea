/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.results.FootprintMetric;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.suite.spring.FootprintApplication.Variant;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures what the dependency itself takes, by starting each variant of an application in turn.
 */
public final class Footprint {
  /**
   * The options of a buildpack image with four cores. The heap starts small, so that resident
   * memory follows its use.
   */
  private static final List<String> JVM_OPTIONS =
      List.of("-Xms32m", "-Xmx1g", "-XX:+UseSerialGC", "-XX:ActiveProcessorCount=4");

  /** Enough for a median, because only the CPU time varies much. */
  private static final int MAX_ROUNDS = 5;

  private Footprint() {}

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    Map<Row, Pairs> samples = new LinkedHashMap<>();
    for (int round = 0; round < Math.min(MAX_ROUNDS, testbed.scale().throughputPairs()); round++) {
      Map<FootprintMetric, Double> paddock = run(testbed, Variant.PADDOCK);
      Map<FootprintMetric, Double> plain = run(testbed, Variant.PLAIN);
      Map<FootprintMetric, Double> withMore = run(testbed, Variant.LOCK_AND_NEAR_CACHE);
      plain.forEach((metric, baseline) -> {
        samples
            .computeIfAbsent(metric.row(), row -> new Pairs())
            .add(requireNonNull(paddock.get(metric)), baseline);
        samples
            .computeIfAbsent(metric.rowWithLockAndNearCache(), row -> new Pairs())
            .add(requireNonNull(withMore.get(metric)), baseline);
      });
    }
    // A ratio would mostly show how small this application is.
    List<ResultLine> lines = new ArrayList<>();
    samples.forEach(
        (row, pairs) -> lines.add(row.ofCounts(pairs.paddockMedian(), pairs.baselineMedian())));
    return lines;
  }

  private static Map<FootprintMetric, Double> run(Testbed testbed, Variant variant)
      throws IOException, InterruptedException {
    List<String> options = new ArrayList<>(JVM_OPTIONS);
    options.addAll(testbed.scale().jvmOptions());
    String port = String.valueOf(testbed.server().port());
    Process process =
        ChildJvm.builder(options, FootprintApplication.class.getName(), variant.name(), port)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try {
      if (!process.waitFor(Testbed.TIMEOUT.toSeconds(), SECONDS) || process.exitValue() != 0) {
        throw new BenchmarkException("the application failed as " + variant, null);
      }
      Map<FootprintMetric, Double> values = new EnumMap<>(FootprintMetric.class);
      new String(process.getInputStream().readAllBytes(), UTF_8)
          .lines()
          .map(line -> line.split(" ", 2))
          .forEach(
              words -> values.put(FootprintMetric.valueOf(words[0]), Double.valueOf(words[1])));
      return values;
    } finally {
      process.destroyForcibly();
    }
  }
}
