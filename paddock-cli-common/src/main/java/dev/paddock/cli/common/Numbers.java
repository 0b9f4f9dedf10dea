/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses numeric options. Unlike {@link Double#parseDouble}, it does not read "5d" as 5. */
public final class Numbers {
  private static final String NUMBER =
      "[+-]?(?:\\d+(?:_\\d{3})*(?:\\.\\d*)?|\\.\\d+)(?:[eE][+-]?\\d+)?";
  private static final Pattern DECIMAL = Pattern.compile(NUMBER);

  /** Matches a rate. The suffix "m" is rejected because it could mean milli, million or minutes. */
  private static final Pattern RATE =
      Pattern.compile(
          "("
              + NUMBER
              + ")\\h*([kKM]?)\\h*(?i:[rq]ps|(?:r|req|requests|ops)?\\h*(?:/|per\\h)\\h*([a-z]+))?");

  private Numbers() {}

  /** Parses a decimal number; returns NaN for anything else. */
  public static double parse(String text) {
    return DECIMAL.matcher(text.strip()).matches()
        ? Double.parseDouble(text.strip().replace("_", ""))
        : Double.NaN;
  }

  /** Converts a decimal number or a percentage. */
  public static final class DecimalConverter implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      String plain = text.strip();
      double value =
          plain.endsWith("%") ? parse(plain.substring(0, plain.length() - 1)) / 100 : parse(plain);
      if (Double.isNaN(value)) {
        throw new TypeConversionException("must be a number such as 0.5, is \"" + text + "\"");
      }
      return value;
    }
  }

  /** Converts a rate such as 10k, 100/s or 600/min to events per second. */
  public static final class RateConverter implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      Matcher rate = RATE.matcher(text.strip());
      TimeUnit per =
          rate.matches()
              ? Durations.unit(
                  Objects.requireNonNullElse(rate.group(3), "s").toLowerCase(Locale.ROOT))
              : null;
      if (per == null) {
        throw new TypeConversionException(
            "must be a rate without commas, such as 1500, 1.5k, 100/s or 600/min, is \""
                + text
                + "\"");
      }
      double factor =
          switch (rate.group(2)) {
            case "" -> 1;
            case "M" -> 1e6;
            default -> 1e3;
          };
      return parse(rate.group(1)) * factor / (per.toNanos(1) / 1e9);
    }
  }
}
