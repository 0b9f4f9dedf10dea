/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.micrometer.PaddockMetrics;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the property of docs/operations/monitoring.md#fewer-time-series. */
final class FewerSeriesIT {
  private static final String HISTOGRAM = "management.metrics.distribution.percentiles-histogram";

  @Test
  void property_dropsOnlyTheBuckets_whichNoAlertUses() throws IOException {
    try (MonitoredApplication app = new MonitoredApplication(List.of())) {
      // The setting for all meters must leave Paddock's buckets.
      app.set(List.of(HISTOGRAM + ".all=false"));
      app.deploy();
      Set<String> all = app.scrape().keySet();
      app.set(List.of(HISTOGRAM + ".paddock=false"));
      app.deploy();

      assertThat(app.scrape().keySet())
          .hasSizeLessThan(all.size() / 2)
          .containsExactlyElementsOf(
              all.stream().filter(name -> !name.contains("_bucket{")).toList());
    }
    try (InputStream rules = PaddockMetrics.class.getResourceAsStream("prometheus-alerts.yaml")) {
      assertThat(new String(rules.readAllBytes(), UTF_8)).doesNotContain("_bucket");
    }
  }
}
