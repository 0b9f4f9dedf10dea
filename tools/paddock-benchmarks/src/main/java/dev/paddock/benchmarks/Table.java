/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Draws lines as text. */
final class Table {
  private static final String LAYOUT = "%-48s %14s %14s %6s %15s  %-13s %s";

  private Table() {}

  static String draw(List<Line> lines) {
    List<String> text = new ArrayList<>();
    text.add(
        String.format(
                LAYOUT, "benchmark", "Paddock", "baseline", "ratio", "min-max", "target", "met")
            .stripTrailing());
    String figure = "";
    for (Line line : lines) {
      if (!line.figure().equals(figure)) {
        text.add("-".repeat(120));
        figure = line.figure();
      }
      Boolean reached = line.reached();
      text.add(
          String.format(
                  LAYOUT,
                  name(line),
                  paddock(line),
                  baseline(line),
                  ratio(line),
                  range(line),
                  line.target() == null ? "-" : line.target().toString(),
                  reached == null ? "-" : reached ? "yes" : "NO")
              .stripTrailing());
    }
    return String.join("\n", text) + "\n";
  }

  static String name(Line line) {
    return line.figure() + ": " + line.label();
  }

  static String paddock(Line line) {
    return Rows.isBaselineOnly(line) ? "-" : value(line.paddock(), line.unit());
  }

  static String baseline(Line line) {
    return Rows.isBaselineOnly(line)
        ? value(line.paddock(), line.unit())
        : value(line.bound(), line.unit());
  }

  static String range(Line line) {
    Double min = line.min();
    Double max = line.max();
    if (min == null || max == null) {
      return "-";
    }
    return line.ratio() == null ? number(min) + "-" + number(max) : ratio(min) + "-" + ratio(max);
  }

  /** Adds digits where rounding would make a missed target look met. */
  static String ratio(Line line) {
    String rounded = ratio(line.ratio());
    Target target = line.target();
    boolean hidesMiss =
        line.missed()
            && target != null
            && target.of() == Target.Of.RATIO
            && target.isReached(Double.parseDouble(rounded));
    return hidesMiss ? String.format(Locale.ROOT, "%.4f", line.ratio()) : rounded;
  }

  private static String ratio(@Nullable Double ratio) {
    return ratio == null ? "-" : String.format(Locale.ROOT, ratio < 0.1 ? "%.4f" : "%.2f", ratio);
  }

  private static String value(@Nullable Double value, String unit) {
    return value == null ? "-" : number(value) + (unit.isEmpty() ? "" : " " + unit);
  }

  /** Three digits of it at least; more where they are whole. */
  static String number(double value) {
    double size = Math.abs(value);
    if (value == Math.rint(value) && size < 1000) {
      return String.format(Locale.ROOT, "%.0f", value);
    }
    if (size >= 100) {
      return String.format(Locale.ROOT, "%,.0f", value);
    }
    return String.format(Locale.ROOT, size >= 10 ? "%.1f" : "%.2f", value);
  }
}
