/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import dev.paddock.cli.common.Durations;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;

/** Parses duration options into seconds, and formats the report's durations, rates and numbers. */
final class Seconds implements ITypeConverter<Double> {

  @Override
  public Double convert(String text) {
    return new Durations().convert(text).toNanos() / 1e9;
  }

  static Duration toDuration(double seconds) {
    return Duration.ofNanos(Math.round(seconds * 1e9));
  }

  static String format(double seconds) {
    if (seconds < 1) {
      return formatNumber(seconds * 1_000) + " ms";
    }
    if (seconds < 120) {
      return formatNumber(seconds) + " s";
    }
    return seconds < 7_200
        ? formatNumber(seconds / 60) + " min"
        : formatNumber(seconds / 3_600) + " h";
  }

  /** Formats a rate without rounding small values to zero. */
  static String formatRate(double value) {
    return value >= 0.1
        ? formatNumber(value)
        : BigDecimal.valueOf(value).round(new MathContext(3)).stripTrailingZeros().toPlainString();
  }

  /** Formats a number with up to two decimals; larger numbers get fewer. */
  static String formatNumber(double value) {
    double size = Math.abs(value);
    String form = size >= 100 || value == Math.rint(value) ? "%.0f" : size >= 10 ? "%.1f" : "%.2f";
    return String.format(Locale.ROOT, form, value);
  }
}
