/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses every duration option (200ms, 5 min, 1h30m, PT1M) and formats durations. */
public final class Durations implements ITypeConverter<Duration> {
  private static final Pattern AMOUNT_AND_UNIT =
      Pattern.compile("\\G *(\\d+(?:\\.\\d+)?|\\.\\d+) *(\\p{L}+)");
  private static final long SECOND = 1_000;
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;

  @Override
  public Duration convert(String text) {
    Duration duration = parse(text);
    if (duration == null) {
      throw new TypeConversionException(
          "must be a duration with a unit, such as 200ms, 1.5s, 10m, 1h or 7d, is \""
              + text
              + "\"");
    }
    return duration;
  }

  /** Parses a duration; returns null if it is malformed, negative or too long for nanoseconds. */
  public static @Nullable Duration parse(String text) {
    String plain = text.replaceAll("\\h", " ").strip().toLowerCase(Locale.ROOT);
    if (plain.equals("0")) {
      return Duration.ZERO;
    }
    try {
      return plain.startsWith("p") && !plain.contains("-")
          ? Duration.ofNanos(Duration.parse(plain).toNanos())
          : sumOfParts(plain);
    } catch (DateTimeParseException | ArithmeticException e) {
      return null;
    }
  }

  private static @Nullable Duration sumOfParts(String text) {
    BigDecimal nanos = BigDecimal.ZERO;
    TimeUnit previous = null;
    int end = 0;
    Matcher part = AMOUNT_AND_UNIT.matcher(text);
    while (part.find()) {
      TimeUnit unit = unit(part.group(2));
      if (unit == null || (previous != null && unit.compareTo(previous) >= 0)) {
        return null;
      }
      nanos =
          nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit.toNanos(1))));
      previous = unit;
      end = part.end();
    }
    return end > 0 && end == text.length()
        ? Duration.ofNanos(nanos.toBigInteger().longValueExact())
        : null;
  }

  static @Nullable TimeUnit unit(String name) {
    return switch (name) {
      case "ns" -> TimeUnit.NANOSECONDS;
      case "us", "µs", "μs" -> TimeUnit.MICROSECONDS;
      case "ms", "msec", "millis", "millisecond", "milliseconds" -> TimeUnit.MILLISECONDS;
      case "s", "sec", "secs", "second", "seconds" -> TimeUnit.SECONDS;
      case "m", "min", "mins", "minute", "minutes" -> TimeUnit.MINUTES;
      case "h", "hr", "hrs", "hour", "hours" -> TimeUnit.HOURS;
      case "d", "day", "days" -> TimeUnit.DAYS;
      default -> null;
    };
  }

  /** Formats the absolute value of a duration, such as {@code 850 ms} or {@code 5 min 20 s}. */
  public static String format(Duration duration) {
    long millis = Math.abs(duration.toMillis());
    if (millis < SECOND) {
      return millis + " ms";
    }
    if (millis < MINUTE) {
      return String.format(Locale.ROOT, "%.1f s", Math.floor(millis / 100.0) / 10);
    }
    if (millis < HOUR) {
      return formatTwoUnits(millis, MINUTE, "min", SECOND, "s");
    }
    return millis < DAY
        ? formatTwoUnits(millis, HOUR, "h", MINUTE, "min")
        : formatTwoUnits(millis, DAY, "d", HOUR, "h");
  }

  private static String formatTwoUnits(
      long millis, long big, String bigName, long small, String smallName) {
    long rest = millis % big / small;
    return millis / big + " " + bigName + (rest == 0 ? "" : " " + rest + " " + smallName);
  }

  public static String formatNanos(long nanos) {
    return String.format(Locale.ROOT, "%.2f ms", nanos / 1e6);
  }
}
