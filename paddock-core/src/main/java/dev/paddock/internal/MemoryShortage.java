/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes a command that failed for lack of memory in this JVM, so that Redis is not blamed. */
public final class MemoryShortage {
  private static final String ADVICE =
      ". This JVM has run out of memory, not the store. If the heap has room, raise"
          + " -XX:MaxDirectMemorySize";

  /** Matches the JDK's error and Netty's, for a failure that only quotes its cause. */
  private static final Pattern ERROR_NAME = Pattern.compile("OutOf(Direct)?MemoryError");

  private MemoryShortage() {}

  /** Returns a failure's message, followed by advice if memory has run out. */
  public static String explain(String message, Throwable failure) {
    return explain(message, "", failure);
  }

  /** Like {@link #explain(String, Throwable)}, for a message that quotes the user's own text. */
  public static String explain(String message, String userText, Throwable failure) {
    boolean ranOut =
        (ERROR_NAME.matcher(message).find() && !ERROR_NAME.matcher(userText).find())
            || Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(20)
                .anyMatch(OutOfMemoryError.class::isInstance);
    return ranOut && !isExplained(message) ? message + ADVICE : message;
  }

  public static boolean isExplained(String message) {
    return message.contains(ADVICE);
  }
}
