/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.micrometer.PaddockMetrics;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Stretches two scrapes into 40 minutes of samples for {@code promtool}. The first scrape fills the
 * first half, and the second half starts with the second scrape.
 *
 * @param repeats whether counters keep rising each minute as they did between the scrapes
 */
record Timeline(Map<String, Double> before, Map<String, Double> during, boolean repeats) {
  private static final String RULES = "prometheus-alerts.yaml";

  record Alert(String name, String severity) {}

  /** Asserts that the shipped rules fire these alerts at some point, and no others. */
  void assertFires(List<Alert> alerts, Path folder) throws IOException, InterruptedException {
    try (InputStream rules = PaddockMetrics.class.getResourceAsStream(RULES)) {
      Files.copy(rules, folder.resolve(RULES));
    }
    String test =
        """
        rule_files: [%s]
        tests:
          - interval: 1m
            input_series: [%s]
            promql_expr_test:
              - expr: group by (alertname, severity) (max_over_time(ALERTS{alertstate="firing"}[1h]))
                eval_time: 40m
                exp_samples: [%s]
        """
            .formatted(
                RULES,
                during.keySet().stream().map(this::inputSeries).collect(joining(", ")),
                alerts.stream().map(Timeline::expectedSample).collect(joining(", ")));
    runPromtool(Files.writeString(folder.resolve("test.yaml"), test));
  }

  private String inputSeries(String series) {
    double value = during.get(series);
    boolean rises = repeats && series.matches("\\w+_(total|count|sum|bucket)\\b.*");
    return "{series: '%s', values: '%s %s+%sx20'}"
        .formatted(
            series,
            before.containsKey(series) ? before.get(series) + "+0x19" : "_x20",
            value,
            rises ? value - before.getOrDefault(series, 0.0) : 0);
  }

  private static String expectedSample(Alert alert) {
    return "{labels: '{alertname=\"%s\", severity=\"%s\"}', value: 1}"
        .formatted(alert.name(), alert.severity());
  }

  private static void runPromtool(Path test) throws IOException, InterruptedException {
    String named = System.getenv("PADDOCK_PROMTOOL");
    Process process;
    try {
      process =
          new ProcessBuilder(named == null ? "promtool" : named, "test", "rules", test.toString())
              .redirectErrorStream(true)
              .start();
    } catch (IOException e) {
      assumeTrue(named != null, "promtool is not on the PATH: install Prometheus");
      throw e;
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s", output).isZero();
  }
}
