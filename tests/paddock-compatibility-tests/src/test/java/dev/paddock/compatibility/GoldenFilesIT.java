/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Recorder.HIGH_TOKEN;
import static dev.paddock.compatibility.Recorder.OWNER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.FillTimeoutException;
import dev.paddock.compatibility.Catalog.Book;
import dev.paddock.compatibility.Catalog.Offer;
import dev.paddock.jdbc.FenceTable;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks this version against the names and data recorded from older Paddock releases ({@link
 * Recorder}).
 */
@ParameterizedClass
@EnumSource(Release.class)
final class GoldenFilesIT {
  private static final String OTHER_OWNER = "b".repeat(32);
  private static final Book OLD_BOOK = Book.titled("old");

  private static Deployment deployment;
  private static Application application;

  private final Release release;

  GoldenFilesIT(Release release) {
    this.release = release;
  }

  @BeforeParameterizedClassInvocation
  static void restore(Release release) {
    deployment = new Deployment();
    application = deployment.application;
    release.snapshot("redis.json").restore(deployment.redis.console());
    deployment.redlock.forEach(node -> release.snapshot("redlock.json").restore(node.console()));
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    deployment.close();
  }

  @Test
  void releasedSpringProperties_stillExist() throws IOException {
    release.assertNamesKept("spring-properties.txt", PublicNames.springProperties());
  }

  @Test
  void releasedMeterNames_stillExist() throws IOException {
    release.assertNamesKept("meters.txt", PublicNames.meters(application));
  }

  @Test
  void releasedCliOptions_stillExist() throws IOException {
    release.assertNamesKept("cli-options.txt", PublicNames.cliOptions());
  }

  @Test
  void releasedJsonFields_stillExist() throws Exception {
    release.assertNamesKept("json-fields.txt", PublicNames.jsonFields(deployment));
    release.assertNamesKept("report-fields.txt", PublicNames.reportFields());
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
    if (release != Release.FIRST) {
      assertMarkerVersionRevealsALostMarker();
    }
  }

  private static void assertMarkerVersionRevealsALostMarker() {
    assertThat(application.getIfPresent("marker lost")).isEqualTo("old");
    assertThat(deployment.redis.console().command("DEL", "pdk:tag:texts:marker lost"))
        .isEqualTo(1L);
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
    if (release != Release.FIRST) {
      assertValueStoredByFieldsIsAHit();
    }
    if (release.compareTo(Release.THIRTEENTH) >= 0) {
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

  @Test
  void locksOfAnOlderRelease_areStillHeld() {
    assertThat(application.tryLock(deployment.redis.uri(), "held")).isNull();
    assertThat(application.tryLock(deployment.redlockUri, "held")).isNull();
  }

  @Test
  void fencingTokens_continueAboveThoseOfAnOlderRelease() {
    for (String uri : List.of(deployment.redis.uri(), deployment.redlockUri)) {
      assertThat(application.tryLock(uri, "counted")).as(uri).asLong().isGreaterThan(HIGH_TOKEN);
    }
  }

  @Test
  void fencedKeyOfAnOlderRelease_rejectsOlderFencingTokens() {
    assertThat(deployment.writeFenced(6, OWNER).accepted()).isFalse();
    assertThat(deployment.writeFenced(7, OTHER_OWNER).accepted()).isFalse();
    assertThat(deployment.writeFenced(7, OWNER).accepted()).isTrue();
  }

  @Test
  void fenceTableOfAnOlderRelease_rejectsOlderFencingTokens() throws Exception {
    FenceTable table = FenceTable.create();
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
        Statement statement = connection.createStatement()) {
      statement.execute(Files.readString(release.file("fence-table.sql")));
      connection.setAutoCommit(false);
      assertThat(table.pass(connection, "Report", 6, OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "Report", 7, OTHER_OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "Report", 7, OWNER).accepted()).isTrue();
      assertThat(table.pass(connection, "floor", 7, OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "floor", 8, OWNER).accepted()).isTrue();
      assertThat(table.pass(connection, "new", 1, OWNER).accepted()).isTrue();
    }
  }
}
