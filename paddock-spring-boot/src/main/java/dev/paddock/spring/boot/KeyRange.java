/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

/** One Redis key, or all that match a glob pattern. Each character of the text is one byte. */
record KeyRange(String text, boolean isPattern) {
  static final KeyRange ALL = new KeyRange("*", true);

  private static final String SPECIAL = "*?[\\";

  static KeyRange key(byte[] key) {
    return new KeyRange(new String(key, ISO_8859_1), false);
  }

  static KeyRange pattern(byte[] pattern) {
    return new KeyRange(new String(pattern, ISO_8859_1), true);
  }

  byte[] bytes() {
    return text.getBytes(ISO_8859_1);
  }

  /** Returns the pattern of a prefix, or null unless this range starts with that prefix. */
  @Nullable KeyRange widenedTo(String prefix) {
    String start = new String(prefix.getBytes(UTF_8), ISO_8859_1);
    return !start.isEmpty()
            && text.startsWith(start)
            && start.chars().allMatch(c -> SPECIAL.indexOf(c) < 0)
        ? new KeyRange(start + "*", true)
        : null;
  }

  /** Compares a key with this pattern's literal start, so it errs only toward true. */
  boolean mayMatch(KeyRange key) {
    int literal = 0;
    while (literal < text.length() && SPECIAL.indexOf(text.charAt(literal)) < 0) {
      literal++;
    }
    return key.text.regionMatches(0, text, 0, literal);
  }
}
