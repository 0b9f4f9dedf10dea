/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that a glob pattern matches the same keys in the engine as on a real Redis. */
final class KeyRangeIT {
  private static final String KEY_BYTES = "abc-^]\\[*?.\n\u00e9";
  private static final String PATTERN_BYTES = "abc--^]]\\[[**?.\n";

  private final SplittableRandom random =
      new SplittableRandom(Long.getLong("paddock.glob.seed", 1));

  private KeyRange draw(String from, int longest, boolean isPattern) {
    StringBuilder text = new StringBuilder();
    for (int left = random.nextInt(1, longest + 1); left > 0; left--) {
      text.append(from.charAt(random.nextInt(from.length())));
    }
    return new KeyRange(text.toString(), isPattern);
  }

  @Test
  void matcher_randomGlobPatterns_agreesWithTheRedisKeysCommand() {
    assertAgreement(KEY_BYTES, 3, PATTERN_BYTES, 6);
  }

  @Test
  @Tag("ci")
  void matcher_randomGlobPatternsWithManyStars_agreesWithTheRedisKeysCommand() {
    assertAgreement("aab", 16, "aaabb*****?", 14);
  }

  @Test
  @Timeout(value = 30, threadMode = SEPARATE_THREAD)
  void matcher_patternWithExponentialBacktracking_terminates() {
    Predicate<KeyRange> matcher = new KeyRange("*a".repeat(50) + "*[b]*c", true).matcher();

    assertThat(matcher)
        .accepts(new KeyRange("a".repeat(50) + "b" + "a".repeat(5_000) + "c", false))
        .rejects(new KeyRange("a".repeat(5_000) + "c", false));
  }

  private void assertAgreement(
      String keyBytes, int longestKey, String patternBytes, int longestPattern) {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      RedisConsole redis = server.console();
      Set<KeyRange> keys = new HashSet<>();
      for (int i = 0; i < 400; i++) {
        KeyRange key = draw(keyBytes, longestKey, false);
        keys.add(key);
        redis.command("SET", key.bytes(), "v");
      }
      int matching = 0;
      for (int i = 0; i < 3_000; i++) {
        KeyRange pattern = draw(patternBytes, longestPattern, true);
        Predicate<KeyRange> matcher = pattern.matcher();
        Set<KeyRange> found =
            ((List<?>) redis.command("KEYS", pattern.bytes()))
                .stream().map(key -> KeyRange.key((byte[]) key)).collect(toSet());

        assertThat(keys.stream().filter(matcher).collect(toSet()))
            .as(pattern.text())
            .isEqualTo(found);
        matching += found.isEmpty() ? 0 : 1;
      }
      assertThat(matching).isGreaterThan(500);
    }
  }

  @Test
  void wideningAKeyToAPrefixPattern_acceptsOnlyANonEmptyGlobFreePrefixOfThatKey() {
    KeyRange key = KeyRange.key("a[1]::k".getBytes(ISO_8859_1));

    assertThat(key.widenedTo("a")).isEqualTo(new KeyRange("a*", true));
    assertThat(key.widenedTo("a[1]::")).isNull();
    assertThat(key.widenedTo("b")).isNull();
    assertThat(key.widenedTo("")).isNull();
  }
}
