/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Meters of a cron job. In Spring Boot, Paddock registers them for each job that it watches. */
public final class JobMetrics {
  private JobMetrics() {}

  /**
   * Registers the gauges of one job. The suppliers run at each scrape, so they must not block.
   *
   * @param metrics supplies the registry and common tags
   * @param lease the value of the tag {@code lease}, which names the job's lock
   * @param task the value of the tag {@code task}, which distinguishes jobs that share a lock
   * @param problem returns "abandoned", "missed" or "failed", or null if there is no problem
   * @param lastSuccess returns when the last successful run ended, or null if none is known
   */
  public static void monitor(
      PaddockMetrics metrics,
      String lease,
      String task,
      Supplier<@Nullable String> problem,
      Supplier<@Nullable Instant> lastSuccess) {
    requireNonNull(problem, "problem");
    requireNonNull(lastSuccess, "lastSuccess");
    MeterFactory meters = metrics.meterFactory().withTag("lease", lease).withTag("task", task);
    for (String reason : List.of("abandoned", "missed", "failed")) {
      meters
          .withTag("reason", reason)
          .registerGauge(
              "paddock.job.problem",
              "1 from an abandoned, missed or failed run until a run succeeds",
              null,
              () -> reason.equals(problem.get()) ? 1 : 0);
    }
    // Zero would make a new job look decades overdue.
    meters.registerGauge(
        "paddock.job.last.success",
        "When the last successful run on any instance ended, in Unix time",
        "seconds",
        () -> {
          Instant end = lastSuccess.get();
          return end == null ? Double.NaN : (double) end.getEpochSecond();
        });
  }
}
