/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.KeyIndex;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class KeyPrefixesTest {
  private final KeyPrefixes prefixes = new KeyPrefixes("users");

  private static KeyRange range(String text) {
    return new KeyRange(text, text.contains("*"));
  }

  /** Returns the mark that a load of the key reads. */
  private static KeyRange markOf(String key) {
    return range(key).clearMark("users");
  }

  @ParameterizedTest
  @CsvSource({
    "users::1, users::1",
    "users::*, users::1",
    "us*, users::1",
    "*, users::1",
    "app:users::1*, app:users::1",
    "app:users:*, app:users:1"
  })
  void rangeWithTheCachesName_isRecognizedWithoutAMiss(String range, String key) {
    assertThat(prefixes.clearMarksOf(range(range))).containsExactly(markOf(key));
  }

  @ParameterizedTest
  @ValueSource(strings = {"orders::1", "orders::*", "session:*", "users"})
  void otherKeys_haveNoMark(String range) {
    prefixes.learn(range("app:users::1"));

    assertThat(prefixes.clearMarksOf(range(range))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"u:1, u:2", "u:1, u:*", "app:users::1, app:*", "pdk:adopted:signal:u:1, u:2"})
  void otherPrefix_isRecognizedAfterAMiss(String missed, String range) {
    assertThat(prefixes.clearMarksOf(range(range))).isEmpty();

    prefixes.learn(range(missed));

    assertThat(prefixes.clearMarksOf(range(range))).containsExactly(markOf(missed));
  }

  @ParameterizedTest
  @CsvSource({
    "shop:user:42, shop:user:7",
    "shop:user:42:profile, shop:user:7:profile",
    "shop:user:ann, shop:user:bob",
    "user_42, user_7"
  })
  void keyWithoutTheCachesName_claimsNoOtherKeysOfTheApplication(String missed, String sibling) {
    prefixes.learn(range(missed));

    assertThat(prefixes.clearMarksOf(range(sibling))).containsExactly(markOf(missed));
    assertThat(prefixes.clearMarksOf(range("shop:session:42"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "user:ann:profile, user:bob:profile, user:mary:profile",
    "doc:a1-22, doc:b7-31, doc:f4-58"
  })
  void idsThatAreNotNumbers_areRecognizedAfterTwoMisses(String first, String second, String next) {
    prefixes.learn(range(first));
    prefixes.learn(range(second));

    assertThat(prefixes.clearMarksOf(range(next))).containsExactly(markOf(next));
    assertThat(prefixes.clearMarksOf(range("session:1"))).isEmpty();
  }

  @Test
  void manyPrefixesInOneNamespace_makeOnlyThatNamespaceCount() {
    for (int i = 0; i < 100; i++) {
      prefixes.learn(range("shop:u" + i + ":profile"));
    }

    assertThat(prefixes.clearMarksOf(range("shop:new:profile"))).isNotEmpty();
    assertThat(prefixes.clearMarksOf(range("session:1"))).isEmpty();
  }

  @Test
  void tenants_haveTheirOwnMarks() {
    prefixes.learn(range("a:users::1"));
    prefixes.learn(range("b:users::1"));

    assertThat(prefixes.clearMarksOf(range("a:*"))).containsExactly(markOf("a:users::1"));
    assertThat(prefixes.clearMarksOf(range("*")))
        .containsOnly(markOf("users::1"), markOf("a:users::1"), markOf("b:users::1"));
  }

  @Test
  void index_findsEveryCacheThatHasMarksForAKey() {
    SplittableRandom random = new SplittableRandom(1);
    List<String> parts = List.of("a", "b", "ab", "7", ":", "::", "-", "x".repeat(70));
    Supplier<String> text =
        () ->
            random.ints(random.nextInt(7), 0, parts.size()).mapToObj(parts::get).collect(joining());
    int matches = 0;
    for (int round = 0; round < 200; round++) {
      KeyIndex<KeyPrefixes> index = new KeyIndex<>();
      List<KeyPrefixes> caches = Stream.generate(text).limit(4).map(KeyPrefixes::new).toList();
      caches.forEach(cache -> cache.listIn(index, cache));
      for (int step = 0; step < 20; step++) {
        caches.get(random.nextInt(caches.size())).learn(range(text.get()));
        String key = text.get();
        List<KeyPrefixes> found = new ArrayList<>();
        index.find(key, found);
        for (KeyPrefixes cache : caches) {
          if (!cache.clearMarksOf(range(key)).isEmpty()) {
            assertThat(found).as(key).contains(cache);
            matches++;
          }
        }
      }
    }

    assertThat(matches).isGreaterThan(1_000);
  }

  @ParameterizedTest
  @CsvSource({"session:42, ''", "app:cache7::1, 7", "shop:item7:1, 7", "shop:item7, ''"})
  void index_leavesOutTheOtherCaches(String key, String expected) {
    KeyIndex<String> index = new KeyIndex<>();
    for (int i = 0; i < 100; i++) {
      KeyPrefixes cache = new KeyPrefixes("cache" + i);
      cache.listIn(index, String.valueOf(i));
      cache.learn(range("shop:item" + i + ":1"));
    }
    List<String> found = new ArrayList<>();

    index.find(key, found);

    assertThat(String.join(" ", found)).isEqualTo(expected);
  }

  @Test
  void tooManyPrefixes_makeEveryKeyCount() {
    for (int i = 0; i < 64; i++) {
      assertThat(prefixes.clearMarksOf(range("unknown:1"))).isEmpty();
      prefixes.learn(range("tenant" + i + ":key"));
    }

    assertThat(prefixes.clearMarksOf(range("unknown:1"))).containsExactly(markOf("unknown:1"));
  }
}
