/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads Lua files from the jar and prepares them for the server, in three steps:
 *
 * <ul>
 *   <li>A line {@code --#include rules.lua} is replaced with that file.
 *   <li>Comment lines are emptied, because some scripts are sent in full on every call. The title
 *       line, such as {@code -- FILL: ...}, stays and identifies the script in logs and tests.
 *   <li>The field names that {@code lease_record.lua} defines are replaced with their positions.
 *       For example, {@code sub(text, NOTE.first, NOTE.last)} becomes {@code sub(text, 217, 232)}.
 *       Redis's Lua has no compile-time constants, so it would define the names on every call.
 * </ul>
 */
public final class ScriptFiles {
  private static final Pattern FIELD_DEFINITION =
      Pattern.compile("local ([A-Z_]+) += \\{offset = +(\\d+), length = +(\\d+)}");

  /** Maps each field reference, such as {@code NOTE.first}, to its position as a Lua literal. */
  private static final Map<String, String> FIELD_POSITIONS = parseFieldPositions();

  private static final String INCLUDE = "--#include ";
  private static final Pattern TITLE = Pattern.compile("-- [A-Z_]{3,}: ");

  private ScriptFiles() {}

  /** Returns the text of a file, such as {@code fill.lua}, as the server gets it. */
  public static String read(String file) {
    return prepare(readResource(file));
  }

  /** Returns the given source as the server gets it. */
  public static String prepare(String source) {
    StringBuilder text = new StringBuilder();
    for (String line : source.lines().toList()) {
      if (line.startsWith(INCLUDE)) {
        text.append(read(line.substring(INCLUDE.length())));
      } else if (!line.stripLeading().startsWith("--")) {
        text.append(inlineFieldPositions(line)).append('\n');
      } else {
        text.append(TITLE.matcher(line).lookingAt() ? line : "").append('\n');
      }
    }
    return text.toString();
  }

  /** Replaces field names with positions. Unknown names stay, so the script lint reports them. */
  static String inlineFieldPositions(String source) {
    StringBuilder text = new StringBuilder(source.length());
    int copied = 0;
    // Scan by hand, because a regular expression over all scripts would slow down startup.
    for (int dot = source.indexOf('.'); dot >= 0; dot = source.indexOf('.', dot + 1)) {
      int start = dot;
      while (isIdentifierChar(source, start - 1)) {
        start--;
      }
      int end = dot + 1;
      while (isIdentifierChar(source, end)) {
        end++;
      }
      String literal = FIELD_POSITIONS.get(source.substring(start, end));
      if (literal != null) {
        text.append(source.substring(copied, start)).append(literal);
        copied = end;
      }
    }
    return text.append(source.substring(copied)).toString();
  }

  private static boolean isIdentifierChar(String source, int index) {
    return index >= 0
        && index < source.length()
        && Character.isJavaIdentifierPart(source.charAt(index));
  }

  private static Map<String, String> parseFieldPositions() {
    Map<String, String> positions = new HashMap<>();
    Matcher field = FIELD_DEFINITION.matcher(readResource("lease_record.lua"));
    while (field.find()) {
      String name = field.group(1);
      int offset = Integer.parseInt(field.group(2));
      int length = Integer.parseInt(field.group(3));
      positions.put(name + ".offset", "'" + offset + "'");
      positions.put(name + ".first", Integer.toString(offset + 1));
      positions.put(name + ".last", Integer.toString(offset + length));
    }
    return Map.copyOf(positions);
  }

  private static String readResource(String file) {
    try (InputStream in = ScriptFiles.class.getResourceAsStream("/dev/paddock/redis/" + file)) {
      if (in == null) {
        throw new IllegalStateException("script " + file + " is missing from the jar");
      }
      return new String(in.readAllBytes(), US_ASCII);
    } catch (IOException e) {
      throw new UncheckedIOException("script " + file + " can't be read", e);
    }
  }
}
