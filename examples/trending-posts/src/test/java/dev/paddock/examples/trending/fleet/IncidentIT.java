/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests the steps of {@link Incident} that do not depend on the machine's speed. */
@Tag("full")
final class IncidentIT {
  private static final Duration LONG = Duration.ofMinutes(2);

  @Test
  @EnabledOnOs(OS.LINUX)
  void incidentSetup_restrictsPostgresBackendsToOneCpuCore() throws Exception {
    try (Fleet fleet = new Fleet(1_000)) {
      new Incident(fleet, List.of("a"));
      try (Connection backend = fleet.connect();
          Statement statement = backend.createStatement();
          ResultSet status = statement.executeQuery("SELECT pg_read_file('/proc/self/status')")) {
        status.next();
        assertThat(status.getString(1)).containsPattern("Cpus_allowed_list:\\s*\\d+\\n");
      }
    }
  }

  @Test
  @Timeout(600)
  void loadsHitStatementTimeouts_logSuggestsALoadLimit_andApplyingItGetsAllPagesCached()
      throws Exception {
    try (Fleet fleet = new Fleet(1_000)) {
      Incident incident = new Incident(fleet, List.of("a"));
      var stalled = incident.restart(Variant.DEPENDENCY, Duration.ofMillis(500), List.of());
      fleet.execute("BEGIN; LOCK TABLE votes");
      fleet.forgetBoards();
      Visitors first = new Visitors(8, 2, stalled);
      List<String> advice =
          await().atMost(LONG).until(() -> Incident.advice(stalled), lines -> !lines.isEmpty());
      first.leave();
      fleet.execute("COMMIT");

      assertThat(advice)
          .contains(
              "paddock.load-limits.loads-trending.permits=4",
              "paddock.caches.trending.max-queued-loads=50");
      assertThat(stalled.get(0).output()).contains("statement timeout").contains(advice);

      var limited = incident.restart(Variant.DEPENDENCY, LONG, advice);
      Rollout report = new Rollout(limited);
      fleet.execute("BEGIN; LOCK TABLE votes");
      Visitors second = new Visitors(20, 20, limited);
      await()
          .atMost(LONG)
          .until(() -> report.reported("calls") > 20 && report.reported("peakLoads") >= 3);
      // Read the peak before any load ends. A load's permit can be reused before its end is
      // reported, which would inflate the peak.
      assertThat(report.reported("peakLoads"))
          .as("four permits, of which one is reserved")
          .isEqualTo(3);
      fleet.execute("COMMIT");
      await().atMost(LONG).until(() -> fleet.cachedBoards() == 20);
      second.leave();
    }
  }
}
