/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Evaluates the shipped alert rules with Prometheus's own {@code promtool}. */
@Tag("ci")
@Timeout(120)
final class AlertRulesIT {
  private static final String RULES = "prometheus-alerts.yaml";
  private static final String TESTS = "alert-tests.yaml";

  @TempDir private Path folder;

  @Test
  void eachAlertRule_firesOnlyForItsOwnIncident() throws Exception {
    for (String name : List.of(RULES, TESTS)) {
      try (InputStream in = AlertRulesIT.class.getResourceAsStream(name)) {
        Files.copy(in, folder.resolve(name));
      }
    }

    promtool("check", RULES);
    promtool("test", TESTS);
    assertThat(Files.readString(folder.resolve(TESTS)))
        .contains(
            Pattern.compile("alert: (\\w+)")
                .matcher(Files.readString(folder.resolve(RULES)))
                .results()
                .map(rule -> rule.group(1))
                .toList());
  }

  @Test
  void dashboardQueries_areValidPromQl() throws Exception {
    StringBuilder rules = new StringBuilder("groups:\n- name: dashboard\n  rules:\n");
    List<String> queries = ShippedFilesTest.dashboard().findValuesAsString("expr");
    for (int i = 0; i < queries.size(); i++) {
      String query = queries.get(i).replace("$__rate_interval", "1m");
      rules.append("  - {record: query%d, expr: '%s'}\n".formatted(i, query));
    }
    Files.writeString(folder.resolve("dashboard.yaml"), rules);

    promtool("check", "dashboard.yaml");
  }

  private void promtool(String verb, String file) throws IOException, InterruptedException {
    String named = System.getenv("PADDOCK_PROMTOOL");
    Process process;
    try {
      process =
          new ProcessBuilder(named == null ? "promtool" : named, verb, "rules", file)
              .directory(folder.toFile())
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
