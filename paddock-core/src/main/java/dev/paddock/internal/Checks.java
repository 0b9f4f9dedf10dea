/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static java.util.Objects.requireNonNull;

import dev.paddock.KeyFormats;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Limits and range checks for options. A failed check throws IllegalArgumentException. */
public final class Checks {
  public static final int MAX_TAG_BYTES = 255;

  /** The most tags that a loader, or a call, can give a value. */
  public static final int MAX_TAGS = 16;

  public static final Duration MAX_DEFAULT_LEASE_CAP = Duration.ofMinutes(5);

  private static final int MAX_EXCERPT_LENGTH = 40;
  private static final Duration ONE_MILLI = Duration.ofMillis(1);
  private static final Duration TEN_YEARS = Duration.ofDays(3650);
  private static final Duration ONE_DAY = Duration.ofDays(1);

  private Checks() {}

  public static Duration defaultLeaseCap(Duration maxWait, Duration floor) {
    if (maxWait.compareTo(floor) <= 0) {
      // A low cap would not help: waiters time out before even the shortest lease expires.
      return MAX_DEFAULT_LEASE_CAP;
    }
    // Use 2/5 of maxWait, so that a waiter still has time to load if the lease holder crashes.
    Duration cap = Collections.max(List.of(maxWait.multipliedBy(2).dividedBy(5), floor));
    return Collections.min(List.of(cap, MAX_DEFAULT_LEASE_CAP));
  }

  public static Duration checkTimeToLive(Duration value, String option) {
    return checkBetween(value, option, ONE_MILLI, TEN_YEARS);
  }

  public static Duration checkUpToTenYears(Duration value, String option) {
    return checkBetween(value, option, Duration.ZERO, TEN_YEARS);
  }

  public static Duration checkMaxWait(Duration value) {
    return checkBetween(value, "maxWait", Duration.ZERO, ONE_DAY);
  }

  public static Duration checkPositiveUpToOneDay(Duration value, String option) {
    return checkBetween(value, option, ONE_MILLI, ONE_DAY);
  }

  public static Duration checkUpToOneDay(Duration value, String option) {
    return checkBetween(value, option, Duration.ZERO, ONE_DAY);
  }

  public static int checkAtLeast(int value, int min, String option) {
    if (value < min) {
      throw new IllegalArgumentException(option + " must be at least " + min + ", is " + value);
    }
    return value;
  }

  public static long checkAtLeast(long value, long min, String option) {
    if (value < min) {
      throw new IllegalArgumentException(option + " must be at least " + min + ", is " + value);
    }
    return value;
  }

  public static Duration checkUpToOneHour(Duration value, String option) {
    return checkBetween(value, option, Duration.ZERO, Duration.ofHours(1));
  }

  public static Duration checkBetween(Duration value, String option, Duration min, Duration max) {
    requireNonNull(value, option);
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw outOfRange(option, min, max, value);
    }
    return value;
  }

  public static int checkBetween(int value, String option, int min, int max) {
    if (value < min || value > max) {
      throw outOfRange(option, min, max, value);
    }
    return value;
  }

  private static IllegalArgumentException outOfRange(
      String option, Object min, Object max, Object value) {
    return new IllegalArgumentException(
        option + " must be between " + min + " and " + max + ", is " + value);
  }

  /** Encodes text as UTF-8. An error message shows the label {@code what}, never the text. */
  public static byte[] encodeUtf8(String what, String text) {
    try {
      return KeyFormats.utf8(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          what + " of " + text.length() + " characters has an unpaired surrogate: not valid UTF-16",
          e);
    }
  }

  /** Returns the start of a refused name for an error message, with control characters escaped. */
  public static String excerpt(String name) {
    return name.length() > MAX_EXCERPT_LENGTH
        ? StoreKey.of(name.substring(0, MAX_EXCERPT_LENGTH)) + "..."
        : StoreKey.of(name).toString();
  }

  public static String checkTag(String tag) {
    int bytes = encodeUtf8("a tag", requireNonNull(tag, "tag")).length;
    if (bytes < 1 || bytes > MAX_TAG_BYTES) {
      throw new IllegalArgumentException(
          "a tag must have 1 to "
              + MAX_TAG_BYTES
              + " bytes of UTF-8, \""
              + excerpt(tag)
              + "\" has "
              + bytes);
    }
    return tag;
  }

  public static List<String> mergeTags(List<String> tags, String... extraTags) {
    Set<String> all = new LinkedHashSet<>(tags);
    for (String tag : extraTags) {
      all.add(checkTag(tag));
    }
    if (all.size() > MAX_TAGS) {
      throw new IllegalArgumentException(
          "a loader or a call can set at most " + MAX_TAGS + " tags, but got " + all.size());
    }
    return List.copyOf(all);
  }

  /** Rounds up to whole milliseconds, so that a positive duration never becomes 0. */
  public static long millisRoundedUp(Duration value) {
    long millis = value.toMillis();
    return value.minusMillis(millis).isZero() ? millis : millis + 1;
  }
}
