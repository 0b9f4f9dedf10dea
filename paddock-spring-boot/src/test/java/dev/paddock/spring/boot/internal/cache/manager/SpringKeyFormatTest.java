/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Date;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;

final class SpringKeyFormatTest {
  record Route(String from, String to) {}

  private static String text(Object key) {
    return new String(SpringKeyFormat.INSTANCE.format(key), UTF_8);
  }

  @Test
  void singleValueKeys_useTheirPlainText() {
    assertThat(text(42L)).isEqualTo("42");
    assertThat(text("a,b")).isEqualTo("a,b");
    assertThat(text(LocalDate.of(2026, 1, 2))).isEqualTo("2026-01-02");
    assertThat(text(Locale.GERMANY)).isEqualTo("de-DE");
  }

  @Test
  void multiParameterKeys_haveReadableText() {
    assertThat(text(new SimpleKey("eu", 42L))).isEqualTo("(eu,42)");
    assertThat(text(SimpleKey.EMPTY)).isEqualTo("()");
    assertThat(text(List.of("eu", new Route("a", "b")))).isEqualTo("\\list(eu,\\Route(a,b))");
  }

  @Test
  void setsAndMaps_haveTheSameTextInAnyOrder() {
    assertThat(text(new LinkedHashSet<>(List.of(2, 1)))).isEqualTo("\\set(1,2)");
    assertThat(text(new TreeMap<>(Map.of("a", 1, "b", 2)).descendingMap()))
        .isEqualTo("\\map(a,1,b,2)");
  }

  @Test
  void optional_ofAnEmptyString_differsFromAnEmptyOptional() {
    assertThat(text(Optional.of("a"))).isEqualTo("a");
    assertThat(text(Optional.empty())).isEmpty();
    assertThat(text(Optional.of(""))).isEqualTo("\\optional(\\e)");
    assertThat(text(new SimpleKey(1, Optional.of(""))))
        .isNotEqualTo(text(new SimpleKey(1, Optional.empty())));
  }

  @Test
  void different_keys_haveDifferentText() {
    List<Object> keys =
        Arrays.asList(
            "a,b",
            "(a,b)",
            "\\(a,b)",
            "\\Route(a,b)",
            new SimpleKey("a", "b"),
            new SimpleKey("a,b"),
            new SimpleKey("a", "b", null),
            new SimpleKey("a", "b", "0"),
            new SimpleKey("a", "b", "\\0"),
            new SimpleKey("a", "b", ""),
            new SimpleKey("a", List.of("b")),
            new SimpleKey("a", "(b)"),
            new SimpleKey("a\\", "b"),
            new SimpleKey("a\\,b"),
            new SimpleKey((Object) new byte[] {-1}),
            new SimpleKey((Object) new byte[] {-2}),
            new Route("a", "b"),
            SimpleKey.EMPTY,
            List.of(),
            List.of(""),
            List.of("a", "b"),
            Set.of("a", "b"),
            Map.of("a", "b"),
            Map.of("b", "a"),
            Pageable.unpaged(),
            PageRequest.of(0, 10),
            PageRequest.of(1, 10),
            PageRequest.of(1, 10, Sort.by("a")),
            PageRequest.of(1, 10, Sort.by("a").descending()),
            Date.from(Instant.ofEpochMilli(1)),
            Date.from(Instant.ofEpochMilli(2)),
            "");
    Set<String> texts = new HashSet<>();
    for (Object key : keys) {
      assertThat(texts.add(text(key))).as("%s as %s", key, text(key)).isTrue();
    }
  }

  static final class Query {
    final long page = 7;
    final LocalDate day = LocalDate.of(2026, 1, 2);
    final String author = "ann";
  }

  @Test
  void keyWithoutToString_keepsTheTextUnderWhichItIsStored() {
    assertThat(text(new Query()))
        .isEqualTo(
            "\\\\list(\\list(object,"
                + Query.class.getName()
                + ",\\map(author,ann,day,\\list(LocalDate,2026-01-02),page,\\list(Long,7)),\\0,\\0))");
  }

  @Test
  void keyWithoutAStableToString_isRejectedWithAdvice() {
    assertThatThrownBy(() -> text(new Object()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("key = \"#p0.id\"");
  }
}
