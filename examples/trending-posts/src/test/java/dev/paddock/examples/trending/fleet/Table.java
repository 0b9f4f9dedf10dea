/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;

/** Formats the comparison as Markdown that is also readable in a terminal. */
final class Table {
  private static final String BEGIN = "<!-- comparison:begin -->";
  private static final String END = "<!-- comparison:end -->";
  private static final String LAYOUT = "| %-25s | %7s | %6s | %6s | %6s | %6s | %-21s |";

  private Table() {}

  static String header() {
    return String.format(
            LAYOUT,
            "Variant",
            "Queries",
            "p50 ms",
            "p99 ms",
            "Max ms",
            "Errors",
            "Refreshing requests")
        + "\n"
        + String.format(LAYOUT, "", "", "", "", "", "", "").replace(' ', '-');
  }

  static String row(Measurement measurement) {
    LongSummaryStatistics refreshing =
        measurement.refreshing().stream().mapToLong(Answer::tookMillis).summaryStatistics();
    return String.format(
        LAYOUT,
        measurement.variant().title(),
        number(measurement.queries()),
        number(measurement.percentile(50)),
        number(measurement.percentile(99)),
        number(measurement.percentile(100)),
        number(measurement.errors()),
        refreshing.getCount() == 0
            ? "0"
            : refreshing.getCount() + " (up to " + number(refreshing.getMax()) + " ms)");
  }

  static String number(long value) {
    return String.format(Locale.ROOT, "%,d", value);
  }

  /** Replaces the table between the markers of a page, and the sentence below it. */
  static void publish(List<Measurement> measurements, String origin, Path page) throws IOException {
    String text = Files.readString(page);
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IOException(page + " needs " + BEGIN + " followed by " + END);
    }
    StringBuilder table = new StringBuilder(BEGIN + "\n\n" + header() + "\n");
    measurements.forEach(measurement -> table.append(row(measurement)).append('\n'));
    Files.writeString(
        page, text.substring(0, begin) + table + "\n" + origin + "\n\n" + text.substring(end));
  }
}
