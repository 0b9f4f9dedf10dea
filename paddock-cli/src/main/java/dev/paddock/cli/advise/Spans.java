/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Durations in seconds, as people write them: 200ms, 1.5s, 10m, 1h, 7d. */
final class Spans implements ITypeConverter<Double> {
  private static final Pattern FORM = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,6})?)(ms|s|m|h|d)");

  @Override
  public Double convert(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw new TypeConversionException(
          "must be a duration such as 200ms, 1.5s, 10m, 1h or 7d, is \"" + text + "\"");
    }
    double number = Double.parseDouble(matcher.group(1));
    return switch (matcher.group(2)) {
      case "ms" -> number / 1_000;
      case "s" -> number;
      case "m" -> number * 60;
      case "h" -> number * 3_600;
      default -> number * 86_400;
    };
  }

  /** Writes one with about three digits. */
  static String text(double seconds) {
    if (seconds < 1) {
      return number(seconds * 1_000) + " ms";
    }
    if (seconds < 120) {
      return number(seconds) + " s";
    }
    return seconds < 7_200 ? number(seconds / 60) + " min" : number(seconds / 3_600) + " h";
  }

  /** Writes a rate, which is never rounded to none. */
  static String rate(double value) {
    return value >= 0.1
        ? number(value)
        : BigDecimal.valueOf(value).round(new MathContext(3)).stripTrailingZeros().toPlainString();
  }

  /** Writes a number with about three digits. */
  static String number(double value) {
    double size = Math.abs(value);
    String form = size >= 100 || value == Math.rint(value) ? "%.0f" : size >= 10 ? "%.1f" : "%.2f";
    return String.format(Locale.ROOT, form, value);
  }
}
