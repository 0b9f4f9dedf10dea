/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.internal.ScriptFiles;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ScriptLintTest {
  private static final String COMMON = "--#include common.lua\n";
  private static final String RULES = "--#include rules.lua\n";
  private static final String LEASE_START = "--#include lease_start.lua\n";
  private static final String LEASE_COMMON = "--#include lease_common.lua\n";
  private static final String REDLOCK =
      "--#include redlock_start.lua\n--#include redlock_common.lua\n";

  /** A script that includes shared files, and the text that the client sends for it. */
  record Sample(String name, ScriptText sent) {
    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Sample> scripts() {
    return Stream.of(
            Arrays.stream(CacheScript.values())
                .map(script -> new Sample(script.name(), script.text())),
            Arrays.stream(LeaseScript.values())
                .filter(script -> script != LeaseScript.LEASE_RELEASE)
                .map(script -> new Sample(script.name(), script.text())),
            Arrays.stream(RedlockScript.values())
                .map(script -> new Sample(script.name(), script.text())),
            Stream.of(
                new Sample("KEEP_MARKER", RedisMarkerStore.CREATE_OR_EXTEND_SCRIPT),
                new Sample("READ_MARKER", RedisMarkerStore.READ_SCRIPT),
                new Sample("PERMITS", RedisFillStore.PERMITS_SCRIPT),
                new Sample("CHANGE_LOG", ChangeLogCalls.SCRIPT)))
        .flatMap(each -> each);
  }

  @ParameterizedTest
  @ValueSource(strings = {COMMON + RULES, LEASE_COMMON, LEASE_START + LEASE_COMMON, REDLOCK})
  void luaIncludeFiles_checkedOnTheirOwn_passTheLintRules(String includes) {
    assertThat(ScriptLint.check(includes)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void eachScript_passesTheLintRules(Sample script) throws IOException {
    assertThat(ScriptLint.check(source(script.name()))).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void eachScript_startsWithACommentDocumentingKeysArgumentsReplyAndInvariant(Sample script)
      throws IOException {
    assertContract(script.name(), source(script.name()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ADOPTED_DELETE", "ADOPTED_REVOKE", "LEASE_RELEASE"})
  void scriptWithoutIncludes_passesLint_andStartsWithACommentOnItsKeysAndReply(String name)
      throws IOException {
    assertThat(ScriptLint.checkAlone(source(name))).isEmpty();
    assertContract(name, source(name));
  }

  /** The lint rules cannot follow a script that takes any number of keys. */
  @ParameterizedTest
  @ValueSource(strings = {"ADOPTED_EVICT", "ADOPTED_MARK"})
  void scriptWithManyKeys_startsWithACommentOnItsKeysAndReply(String name) throws IOException {
    assertContract(name, source(name));
  }

  private static void assertContract(String name, String source) {
    String header = source.substring(0, source.indexOf("\n\n"));
    String code = source.substring(header.length());

    assertThat(header.lines()).allMatch(line -> line.startsWith("--"));
    assertThat(header).contains("-- KEYS[", "-- Reply ", "-- Invariant ");
    assertThat(header.contains("-- ARGV[")).isEqualTo(code.contains("ARGV["));
    assertThat(header).contains("-- " + name + ": ");
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void eachScript_isSentWithItsIncludesExpanded_andHasTheSha1OfThatText(Sample script)
      throws Exception {
    byte[] all = ScriptFiles.prepare(source(script.name())).getBytes(US_ASCII);

    assertThat(script.sent().bytes()).isEqualTo(all);
    assertThat(script.sent().sha1())
        .isEqualTo(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(all)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "#!lua name=x",
        "return tostring(now)",
        "return string.format('%d', now)",
        "return string['format']('%d', now)",
        "return format('%08d%08d', 1, 2)",
        "local f = string.format return f('%d', now)",
        "return ('x'):rep(3)",
        "for key, value in pairs({}) do return key end",
        "for i, value in ipairs({}) do return i end",
        "return next({})",
        "return 'a' .. now",
        "return 'a' .. 1",
        "return 'a' .. (now + 1)",
        "local left = now return 'a' .. left",
        "local left = '1' left = now return left .. 'ms'",
        "local a, b = '1', now return b .. a",
        "for i = 1, 3 do error('a' .. i) end",
        "return 'a' .. floor(now)",
        "return status_reply(now)",
        "return format_record(NO_OWNER, now, NO_MILLIS, NO_MILLIS, '0')",
        "return redis.call('HSET', value_key, 'f', 'x')",
        "counter = 1",
        "function helper() return 1 end",
        "return unknown",
        "return redis.call('GET', 'x')",
        "return redis.call('GET', ARGV[1])",
        "return redis.call('GET', lease_key .. 'x')",
        "return redis.call('KEYS', value_key)",
        "return redis.call(ARGV[1], value_key)",
        "return redis.call('MGET')",
        "return write('SET', value_key, 'x', 'PX', now)",
        "return write('SET', value_key, 'x', 'PX', 100)",
        "return read(...)",
        "local call = redis.call return call('GET', value_key)",
        "return redis['call']('GET', value_key)",
        "return redis.setresp(3)",
        "return KEYS[3]",
        "goto done ::done:: return 1",
        "return math.random(3)",
        "return os.time()",
      })
  void check_scriptThatBreaksARule_isReported(String script) {
    if (script.startsWith("#!")) {
      assertThat(check("-- " + script + "\nreturn 1")).isNotEmpty();
    } else {
      assertThat(check(script)).isNotEmpty();
    }
  }

  @Test
  void check_helperUsedBeforeItsInclude_isReported() {
    assertThat(ScriptLint.check(COMMON + "local n = parse_number('1')\n" + RULES)).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "return redis.call('INFO')",
        "return redis.call('INFO', 'all')",
        "return redis.call('INFO', ARGV[1])",
        "return read('HGET', voter_key, 1)",
        "return write('HSET', counter_key, ARGV[1], now)",
      })
  void check_redlockScriptThatBreaksARule_isReported(String script) {
    assertThat(ScriptLint.check(REDLOCK + script)).isNotEmpty();
  }

  @Test
  void check_validScript_reportsNothing() {
    assertThat(
            check(
                """
                local left = zero_pad(now, 16)
                write('SET', lease_key, left .. '-' .. ARGV[1] .. clock[1], 'PX', to_digits(now))
                return status_reply('OK') .. left
                """))
        .isEmpty();
  }

  private static List<String> check(String script) {
    return ScriptLint.check(COMMON + RULES + script);
  }

  private static String source(String name) throws IOException {
    return LuaScripts.source(name.toLowerCase(Locale.ROOT) + ".lua");
  }
}
