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

/** A script as it is sent: with its prelude in front, and with the rules where it wants them. */
final class ScriptText {
  private static final String RULES_HERE = "-- rules.lua\n";

  private final byte[] text;
  private final String sha1;

  private ScriptText(List<String> preludes, @Nullable List<String> rules, String script) {
    text =
        whole(
                resources(preludes),
                rules == null ? null : resources(rules),
                resource(script.toLowerCase(Locale.ROOT)))
            .getBytes(US_ASCII);
    sha1 = sha1(text);
  }

  /**
   * Reads a script.
   *
   * @param preludes the resources that it begins with, without their ending
   * @param script the script's resource in upper case, without its ending
   */
  static ScriptText of(List<String> preludes, String script) {
    return new ScriptText(preludes, null, script);
  }

  /**
   * Reads a script that takes the rules in its middle.
   *
   * @param preludes the resources that it begins with, without their ending
   * @param rules the resources of the rules, without their ending
   * @param script the script's resource in upper case, without its ending
   */
  static ScriptText withRules(List<String> preludes, List<String> rules, String script) {
    return new ScriptText(preludes, rules, script);
  }

  /**
   * Puts a script together.
   *
   * @param prelude what it begins with
   * @param rules what stands in place of the line that names it; null if no line does
   * @param own the script's own text
   * @throws IllegalStateException if there is not one such line, or one without rules
   */
  static String whole(String prelude, @Nullable String rules, String own) {
    int line = own.indexOf(RULES_HERE);
    if (rules == null ? line >= 0 : line < 0 || own.indexOf(RULES_HERE, line + 1) >= 0) {
      throw new IllegalStateException("a script with rules has to say once where they go");
    }
    return rules == null
        ? prelude + own
        : prelude + own.substring(0, line) + rules + own.substring(line + RULES_HERE.length());
  }

  /** Returns the whole script, not a copy: one for each call would cost more than the call. */
  byte[] bytes() {
    return text;
  }

  /** Returns the SHA-1 of the whole script, the name under which the server caches it. */
  String sha1() {
    return sha1;
  }

  private static String resources(List<String> names) {
    return names.stream().map(ScriptText::resource).collect(Collectors.joining());
  }

  private static String resource(String name) {
    return ScriptFiles.read(name + ".lua");
  }

  static String sha1(byte[] bytes) {
    return RawValues.digest(bytes);
  }
}
