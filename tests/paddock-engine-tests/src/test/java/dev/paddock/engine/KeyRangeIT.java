/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.claim.KeyRange;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** A pattern matches the same keys in the engine as on a server. */
final class KeyRangeIT {
  private static final String KEY_BYTES = "abc-^]\\[*?.\n\u00e9";
  private static final String PATTERN_BYTES = "abc--^]]\\[[**?.\n";

  private final SplittableRandom random = new SplittableRandom(1);

  private KeyRange draw(String from, int longest, boolean isPattern) {
    StringBuilder text = new StringBuilder();
    for (int left = random.nextInt(1, longest + 1); left > 0; left--) {
      text.append(from.charAt(random.nextInt(from.length())));
    }
    return new KeyRange(text.toString(), isPattern);
  }

  @Test
  void matcher_ofRandomPatterns_agreesWithKeys() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      RedisConsole redis = server.console();
      Set<KeyRange> keys = new HashSet<>();
      for (int i = 0; i < 400; i++) {
        KeyRange key = draw(KEY_BYTES, 3, false);
        keys.add(key);
        redis.command("SET", key.bytes(), "v");
      }
      int matching = 0;
      for (int i = 0; i < 3_000; i++) {
        KeyRange pattern = draw(PATTERN_BYTES, 6, true);
        Predicate<KeyRange> matcher = pattern.matcher();
        List<KeyRange> found =
            ((List<?>) redis.command("KEYS", pattern.bytes()))
                .stream().map(key -> KeyRange.key((byte[]) key)).toList();

        assertThat(keys.stream().filter(matcher))
            .as(pattern.text())
            .containsExactlyInAnyOrderElementsOf(found);
        matching += found.isEmpty() ? 0 : 1;
      }
      assertThat(matching).isGreaterThan(500);
    }
  }

  @Test
  void widenedTo_acceptsOnlyALiteralPrefixOfTheRange() {
    KeyRange key = KeyRange.key("a[1]::k".getBytes(ISO_8859_1));

    assertThat(key.widenedTo("a")).isEqualTo(new KeyRange("a*", true));
    assertThat(key.widenedTo("a[1]::")).isNull();
    assertThat(key.widenedTo("b")).isNull();
    assertThat(key.widenedTo("")).isNull();
  }
}
