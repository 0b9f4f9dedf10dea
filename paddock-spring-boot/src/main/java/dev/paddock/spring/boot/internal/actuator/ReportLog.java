/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.internal.async.DaemonThreads;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Logs the report as a table, every {@code paddock.report-interval}. Notes and advice follow below
 * the table.
 */
final class ReportLog implements SmartInitializingSingleton, DisposableBean {
  private static final Log log = Logs.named("Report");
  private static final List<String> COLUMNS =
      List.of(
          "cache",
          "protection",
          "calls",
          "hitRatio",
          "loads",
          "loadsAvoided",
          "loadsAvoidable",
          "waits",
          "waitsInVain",
          "waitTime",
          "refreshes",
          "confirmingLoads",
          "peakLoads",
          "meanLoadTime",
          "time-to-live",
          "nearHits",
          "near-tracking");

  private final Supplier<Map<String, CacheReport>> reports;
  private final @Nullable Duration interval;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("paddock-report"));

  ReportLog(Supplier<Map<String, CacheReport>> reports, @Nullable Duration interval) {
    this.reports = reports;
    this.interval = interval;
  }

  @Override
  public void afterSingletonsInstantiated() {
    CacheOptions.applyIfSet("report-interval", interval, this::schedule);
  }

  private void schedule(Duration period) {
    long millis = TimeUnit.MILLISECONDS.convert(period);
    if (millis < 1_000) {
      throw new IllegalArgumentException("it must be at least 1s; give a unit, as in 5m");
    }
    var _ = timer.scheduleWithFixedDelay(this::logReport, millis, millis, TimeUnit.MILLISECONDS);
  }

  private void logReport() {
    try {
      Map<String, CacheReport> all = reports.get();
      if (!all.isEmpty()) {
        log.info("Caches of this instance since its start:" + formatTable(new TreeMap<>(all)));
      }
    } catch (RuntimeException e) {
      // Only log the exception, because throwing it would cancel all later reports.
      log.warn("Cannot create the cache report", e);
    }
  }

  private static String formatTable(Map<String, CacheReport> reports) {
    List<List<String>> rows = new ArrayList<>(List.of(COLUMNS));
    StringBuilder advice = new StringBuilder();
    reports.forEach((name, report) -> {
      Map<String, Object> cells = new LinkedHashMap<>(report.settings());
      cells.putAll(report.toJsonMap());
      cells.put("cache", Logs.escape(name));
      cells.put("protection", report.protectionName());
      rows.add(COLUMNS.stream().map(column -> cells.getOrDefault(column, "-").toString()).toList());
      for (String note : report.notes().values()) {
        advice.append("\n# " + Logs.escape(name) + ": " + note);
      }
      if (report.advice() != null) {
        advice.append("\n# " + report.advice().reason() + "\n" + report.advice().property());
      }
    });
    int[] widths = new int[COLUMNS.size()];
    for (List<String> row : rows) {
      for (int i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    StringBuilder text = new StringBuilder();
    for (List<String> row : rows) {
      text.append(String.format("\n%-" + widths[0] + "s", row.get(0)));
      for (int i = 1; i < widths.length; i++) {
        text.append(" ".repeat(2 + widths[i] - row.get(i).length())).append(row.get(i));
      }
    }
    return text.append(advice).toString();
  }

  @Override
  public void destroy() {
    timer.shutdownNow();
  }
}
