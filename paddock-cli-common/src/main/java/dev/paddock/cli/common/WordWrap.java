/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import java.util.ArrayList;
import java.util.List;

/** Breaks text into lines. */
public final class WordWrap {
  private WordWrap() {}

  /**
   * Wraps text at spaces, and returns at least one line. A word that exceeds the width stays whole,
   * because it may be a URI that the user copies.
   */
  public static List<String> lines(String text, int width) {
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    for (String word : text.strip().split("\\s+", -1)) {
      if (!line.isEmpty() && line.length() + 1 + word.length() > width) {
        lines.add(line.toString());
        line.setLength(0);
      }
      line.append(line.isEmpty() ? "" : " ").append(word);
    }
    lines.add(line.toString());
    return lines;
  }
}
