/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import java.util.regex.Pattern;

/**
 * Refuses text that Spring binds literally, although nobody means it so. A failed check throws an
 * IllegalArgumentException, whose message leaves out the text.
 */
public final class Typos {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[^}]*}");
  private static final Pattern QUOTED = Pattern.compile("([\"']).*\\1");

  private Typos() {}

  /** A mistyped prefix would give an instance other locks or keys than the rest of its fleet. */
  static void checkPrefix(String prefix) {
    checkResolved(prefix);
    if (!prefix.equals(prefix.strip())) {
      throw new IllegalArgumentException(
          "it begins or ends with a space or a line break. Remove that, and check the file's line"
              + " endings");
    }
    if (QUOTED.matcher(prefix).matches()) {
      throw new IllegalArgumentException("its quotes would be part of the prefix. Remove them");
    }
  }

  public static void checkResolved(String text) {
    if (PLACEHOLDER.matcher(text).find()) {
      throw new IllegalArgumentException(
          "it has an unresolved ${...} placeholder. Set the variable or property that it names");
    }
  }
}
