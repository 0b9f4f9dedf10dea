/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.FillTimeoutException;
import dev.paddock.compatibility.Catalog.Book;
import dev.paddock.compatibility.Catalog.Offer;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that this version reads the values and tag markers of each {@link Format}. */
@ParameterizedClass
@EnumSource(names = {"VALUES_AND_LOCKS", "FIELDS_AND_MARKER_VERSIONS", "OMITTED_NULLS"})
final class GoldenFilesIT {
  private static final Book OLD_BOOK = Book.titled("old");

  private static RedisServerProcess redis;
  private static Application application;

  private final Format format;

  GoldenFilesIT(Format format) {
    this.format = format;
  }

  @BeforeParameterizedClassInvocation
  static void restore(Format format) {
    redis = RedisServerProcess.start();
    application = new Application(redis.uri());
    format.snapshot("redis.json").restore(redis.console());
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    application.close();
    redis.close();
  }

  @Test
  void valuesStoredByAnOlderRelease_areHits() {
    assertThat(application.get("loaded", "new")).isEqualTo("old");
    assertThat(application.get("grüße {1}", "new")).isEqualTo("old");
    assertThat(application.get("put", "new")).isEqualTo("old");
    assertThat(application.get("absent", "new")).isNull();
    assertThat(application.get("compressed", "new")).isEqualTo(Recorder.LONG_TEXT);
    assertThat(application.jackson3.getIfPresent("key")).isEqualTo(OLD_BOOK);
    assertThat(application.jackson2.getIfPresent("key")).isEqualTo(OLD_BOOK);
  }

  @Test
  void expiredValueStoredByAnOlderRelease_isReturnedAndFlaggedAsStale() {
    assertThat(application.texts.lookup("stale").stale()).isTrue();
    assertThat(application.texts.lookup("stale").value()).isEqualTo("old");
    assertThat(application.texts.lookup("put").stale()).isFalse();
  }

  @Test
  void tagInvalidationsOfAnOlderRelease_stillApply() {
    assertThat(application.getIfPresent("outdated")).isNull();
    assertThat(application.cleared.getIfPresent("key")).isNull();
    if (format != Format.VALUES_AND_LOCKS) {
      assertMarkerVersionRevealsALostMarker();
    }
  }

  private static void assertMarkerVersionRevealsALostMarker() {
    assertThat(application.getIfPresent("marker lost")).isEqualTo("old");
    assertThat(redis.console().command("DEL", "pdk:tag:texts:marker lost")).isEqualTo(1L);
    await()
        .atMost(Application.TIMEOUT)
        .until(() -> application.getIfPresent("marker lost") == null);
  }

  @Test
  void invalidateTag_removesAValueTaggedByAnOlderRelease() {
    assertThat(application.getIfPresent("tagged")).isEqualTo("old");
    application.invalidateTag("tagged");
    assertThat(application.getIfPresent("tagged")).isNull();
  }

  @Test
  void springValuesStoredByAnOlderRelease_areHits() {
    Catalog catalog = application.catalog;
    assertThat(catalog.book("1", "new")).isEqualTo(OLD_BOOK);
    assertThat(catalog.book("put", "new")).isEqualTo(OLD_BOOK);
    assertThat(catalog.book("absent", "new")).isNull();
    assertThat(catalog.list(1, "new")).containsExactly(OLD_BOOK);
    assertThat(catalog.map("eu", 2, "new")).isEqualTo(Map.of(1L, OLD_BOOK));
    assertThat(catalog.optional(1, "new")).contains(OLD_BOOK);
    assertThat(catalog.future(1, "new").join()).isEqualTo("old");
    assertThat(catalog.shelf(1, "new").getLabel()).isEqualTo("old");
    if (format != Format.VALUES_AND_LOCKS) {
      assertValueStoredByFieldsIsAHit();
    }
    if (format.compareTo(Format.OMITTED_NULLS) >= 0) {
      assertThat(catalog.offers(1, "new"))
          .containsExactly(new Offer("old", 5L), new Offer("old", null));
    }
  }

  private static void assertValueStoredByFieldsIsAHit() {
    FieldValues value = application.catalog.fields(1, "new");
    FieldValues expected = FieldValues.sample("old");
    assertThat(value).usingRecursiveComparison().isEqualTo(expected);
    assertThat(value.scalars().toArray()).isEqualTo(expected.scalars().toArray());
    assertThat(value.descending()).containsExactly("b", "a");
    assertThat(value.sameBook()).isSameAs(value.book());
  }

  @Test
  void loadLeaseOfAnOlderRelease_preventsASecondLoad() {
    Cache<String, String> texts = application.texts;
    var impatient = texts.options().maxWait(Duration.ofMillis(100));
    assertThatThrownBy(() -> texts.get("loading", key -> "new", impatient))
        .isInstanceOf(FillTimeoutException.class);
  }
}
