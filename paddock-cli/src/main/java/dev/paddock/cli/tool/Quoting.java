/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;

/** Escapes names in suggested commands and requests, so that they can be pasted. */
public final class Quoting {
  private Quoting() {}

  /** Returns the text as one word of a POSIX shell, in quotes only if it needs them. */
  public static String shellWord(String text) {
    return text.matches("[\\w%+,./:@-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  /** Returns the text as one segment of a URL's path. */
  public static String pathSegment(String text) {
    return URLEncoder.encode(text, UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replace("%3A", ":");
  }
}
