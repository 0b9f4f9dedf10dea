/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.internal.claim.RawValues;
import dev.paddock.redis.internal.ScriptFiles;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A Lua script that is assembled from its own file and shared ones, with its SHA-1. */
final class ScriptText {
  private static final String RULES_PLACEHOLDER = "-- rules.lua\n";

  private final byte[] text;
  private final String sha1;

  private ScriptText(List<String> preludes, @Nullable List<String> rules, String script) {
    text =
        assemble(
                readLuaFiles(preludes),
                rules == null ? null : readLuaFiles(rules),
                readLuaFile(script.toLowerCase(Locale.ROOT)))
            .getBytes(US_ASCII);
    sha1 = sha1(text);
  }

  /** Reads a script and prepends the shared files in {@code preludes}. Names omit ".lua". */
  static ScriptText of(List<String> preludes, String script) {
    return new ScriptText(preludes, null, script);
  }

  /** Like {@link #of}, but inserts the files in {@code rules} at the line "-- rules.lua". */
  static ScriptText withRules(List<String> preludes, List<String> rules, String script) {
    return new ScriptText(preludes, rules, script);
  }

  static String assemble(String prelude, @Nullable String rules, String body) {
    int line = body.indexOf(RULES_PLACEHOLDER);
    if (rules == null ? line >= 0 : line < 0 || body.indexOf(RULES_PLACEHOLDER, line + 1) >= 0) {
      throw new IllegalStateException(
          "a script needs one rules placeholder if it has rules, and otherwise none");
    }
    return rules == null
        ? prelude + body
        : prelude
            + body.substring(0, line)
            + rules
            + body.substring(line + RULES_PLACEHOLDER.length());
  }

  /** Returns the script without copying it, which would be too expensive for every call. */
  byte[] bytes() {
    return text;
  }

  String sha1() {
    return sha1;
  }

  private static String readLuaFiles(List<String> names) {
    return names.stream().map(ScriptText::readLuaFile).collect(Collectors.joining());
  }

  private static String readLuaFile(String name) {
    return ScriptFiles.read(name + ".lua");
  }

  static String sha1(byte[] bytes) {
    return RawValues.digest(bytes);
  }
}
