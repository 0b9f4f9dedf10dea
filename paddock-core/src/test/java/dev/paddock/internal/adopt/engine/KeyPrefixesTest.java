/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.adopt.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.adopt.KeyRange;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class KeyPrefixesTest {
  private final KeyPrefixes prefixes = new KeyPrefixes("users");
  private final AtomicInteger lookups = new AtomicInteger();

  private static KeyRange range(String text) {
    return new KeyRange(text, text.contains("*"));
  }

  /** Returns the mark that a load of the key reads. */
  private static KeyRange markOf(String key) {
    return range(key).clearMark("users");
  }

  private void use(String key, String prefix) {
    prefixes.learn(
        range(key).bytes(),
        () -> {
          lookups.incrementAndGet();
          return prefix;
        });
  }

  @ParameterizedTest
  @CsvSource({
    "users::1, users::1",
    "users::*, users::1",
    "us*, users::1",
    "*, users::1",
    "app:users::1*, app:users::1"
  })
  void unknownPrefix_isTakenToEndInSpringsUsualOne(String range, String key) {
    assertThat(prefixes.clearMarksOf(range(range))).containsExactly(markOf(key));
    assertThat(prefixes.clearMarksOf(range("lock:users:7"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"u:, u:2", "u:, u:*", "app:users::, app:*", "users::, users::2", "users:, users:2"})
  void configuredPrefix_isRecognizedBeforeAnyKeyIsUsed(String prefix, String range) {
    prefixes.learn(null, () -> prefix);

    assertThat(prefixes.clearMarksOf(range(range))).containsExactly(markOf(prefix + 1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"orders::*", "users", "users:7", "lock:users:7", "lock:users::7", "superusers::7"})
  void keysWithoutTheConfiguredPrefix_haveNoMark(String range) {
    use("users::1", "users::");

    assertThat(prefixes.clearMarksOf(range(range))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "rate:1", "rate:*", "*", "users::1", "shop:user:7"})
  void emptyPrefix_claimsNoKey(String range) {
    use("1", "");
    use("shop:user:42", "");

    assertThat(prefixes.clearMarksOf(range(range))).isEmpty();
  }

  @Test
  void tenants_haveTheirOwnMarks_evenIfThisProcessHasNotServedThem() {
    use("a:users::1", "a:users::");
    use("b:users::1", "b:users::");

    assertThat(prefixes.clearMarksOf(range("a:*"))).containsExactly(markOf("a:users::1"));
    assertThat(prefixes.clearMarksOf(range("c:users::1"))).containsExactly(markOf("c:users::1"));
    assertThat(prefixes.clearMarksOf(range("*")))
        .containsOnly(markOf("a:users::1"), markOf("b:users::1"));
  }

  @Test
  void keyWithTextBeforeTheConfiguredPrefix_countsAsATenants() {
    use("a:users::1", "users::");

    assertThat(prefixes.clearMarksOf(range("a:users::2"))).containsExactly(markOf("a:users::2"));
  }

  @Test
  void knownPrefix_isNotLookedUpAgain() {
    use("users::1", "users::");
    use("users::2", "users::");

    assertThat(lookups).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lookups_whetherOrNotTheyFindAPrefix_endAtTheLimitAndClaimNoOtherKey(boolean found) {
    for (int i = 0; i < 100; i++) {
      use("tenant" + i + ":key", found ? "tenant" + i + ":" : null);
    }

    assertThat(lookups).hasValue(64);
    assertThat(prefixes.clearMarksOf(range("session:1"))).isEmpty();
  }
}
