/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import dev.paddock.cli.common.Numbers;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One line of the Prometheus or OpenMetrics text format, without its timestamp and exemplar. */
record Sample(String name, Map<String, String> labels, double value) {
  private static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"";
  private static final Pattern LINE =
      Pattern.compile(
          "(?<name>[a-zA-Z_:][\\w:]*+)?+\\s*+(?:\\{(?<labels>(?:[^\"}]++|"
              + QUOTED
              + ")*+)}\\s*+)?+(?<value>[^\\s#]++)(?:\\s++-?\\d[\\d.eE+]*+)?(?:\\s*+#.*)?",
          Pattern.DOTALL);
  private static final Pattern LABEL =
      Pattern.compile("\\G\\s*(\\w+|" + QUOTED + ")\\s*(?:=\\s*(" + QUOTED + ")\\s*)?(?:,|$)");
  private static final Pattern ESCAPE = Pattern.compile("\\\\([n\"\\\\])");

  /** Parses a line. The caller prefixes error messages with "line N". */
  static Sample parse(String text) {
    Matcher line = LINE.matcher(text);
    if (!line.matches()) {
      throw malformed();
    }
    String name = line.group("name");
    String list = Objects.requireNonNullElse(line.group("labels"), "").strip();
    Map<String, String> labels = new TreeMap<>();
    Matcher label = LABEL.matcher(list);
    for (int end = 0; end < list.length(); end = label.end()) {
      if (!label.find()) {
        throw malformed();
      }
      if (label.group(2) != null) {
        labels.put(unquote(label.group(1)), unquote(label.group(2)));
      } else if (name == null) {
        // Treat a label without a value as the metric's name. Prometheus writes a name that
        // contains dots inside the braces.
        name = unquote(label.group(1)).replace('.', '_');
      } else {
        throw malformed();
      }
    }
    if (name == null) {
      throw malformed();
    }
    return new Sample(name, labels, parseNumber(line.group("value")));
  }

  static double parseNumber(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "inf", "+inf", "infinity", "+infinity" -> Double.POSITIVE_INFINITY;
      case "-inf", "-infinity" -> Double.NEGATIVE_INFINITY;
      case "nan" -> Double.NaN;
      default -> {
        double value = Numbers.parse(text);
        if (Double.isNaN(value)) {
          throw new IllegalArgumentException("has a value that is not a number such as 1234.5");
        }
        yield value;
      }
    };
  }

  private static String unquote(String text) {
    return text.startsWith("\"")
        ? ESCAPE
            .matcher(text.substring(1, text.length() - 1))
            .replaceAll(escape -> escape.group(1).equals("n") ? "\n" : "$1")
        : text;
  }

  private static IllegalArgumentException malformed() {
    return new IllegalArgumentException(
        "is not a Prometheus or OpenMetrics sample, such as name{label=\"text\"} 1.0");
  }
}
