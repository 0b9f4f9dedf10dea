/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.regex.Pattern;

/** Escapes names and other text, so that it is safe to print and can be pasted. */
public final class Quoting {
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
  private static final Pattern CONTROL_EXCEPT_LAYOUT = Pattern.compile("(?!\r?\n|\t)\\p{Cc}");

  private Quoting() {}

  /**
   * Replaces each control character with an escape that a terminal does not interpret. A line of
   * JSON keeps its meaning, because the escapes are those of JSON.
   */
  public static String printable(String text) {
    return escape(CONTROL, text);
  }

  /** Like {@link #printable}, but keeps line breaks and tabs. */
  public static String printableLines(String text) {
    return escape(CONTROL_EXCEPT_LAYOUT, text);
  }

  private static String escape(Pattern characters, String text) {
    return characters
        .matcher(text)
        .replaceAll(found -> String.format("\\\\u%04x", (int) found.group().charAt(0)));
  }

  /**
   * Returns the text as one word of a shell, in quotes only if it needs them. Control characters
   * need the {@code $'...'} quotes of Bash and zsh.
   */
  public static String shellWord(String text) {
    if (text.matches("[\\w%+,./:@-]+")) {
      return text;
    }
    if (!CONTROL.matcher(text).find()) {
      return "'" + text.replace("'", "'\\''") + "'";
    }
    StringBuilder word = new StringBuilder("$'");
    for (byte each : text.getBytes(UTF_8)) {
      if (each >= ' ' && each <= '~' && each != '\'' && each != '\\') {
        word.append((char) each);
      } else {
        word.append(String.format("\\x%02x", each));
      }
    }
    return word + "'";
  }

  /** Returns the text as one segment of a URL's path. */
  public static String pathSegment(String text) {
    return URLEncoder.encode(text, UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replace("%3A", ":");
  }
}
