/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.upgrade;

import java.util.List;
import java.util.regex.Pattern;

/** Searches in pages and sources. */
final class Text {
  private Text() {}

  /** Returns the first group of each match. */
  static List<String> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }

  /**
   * Returns the text after {@code start} and before the next {@code end}, or "" without a start.
   */
  static String between(String text, String start, String end) {
    int from = text.indexOf(start);
    return from < 0 ? "" : text.substring(from + start.length()).split(Pattern.quote(end), 2)[0];
  }
}
