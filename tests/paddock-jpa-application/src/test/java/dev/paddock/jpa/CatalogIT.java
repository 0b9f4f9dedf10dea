/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adding the starter to an existing application changes nothing but the number of queries. */
@Tag("ci")
final class CatalogIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int CALLERS = 20;

  @AutoClose private static RedisServerProcess redis;
  @AutoClose private static CatalogDatabase database;
  @AutoClose private static CatalogProcess original;
  @AutoClose private static CatalogProcess first;
  @AutoClose private static CatalogProcess second;

  @BeforeAll
  static void start(@TempDir Path logs) throws Exception {
    redis = RedisServerProcess.start();
    database = new CatalogDatabase();
    original = new CatalogProcess(false, redis.port(), database.url(), logs.resolve("original"));
    first = new CatalogProcess(true, redis.port(), database.url(), logs.resolve("first"));
    second = new CatalogProcess(true, redis.port(), database.url(), logs.resolve("second"));
    for (CatalogProcess process : List.of(original, first, second)) {
      process.awaitStart();
      assertThat(process.get("nobody", "/products")).as("%s", process.log()).startsWith("200");
    }
  }

  /** Spring Data Redis 4 writes and evicts in the background. */
  private static void awaitEntries(String tenant, int count) {
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(keys(tenant)).hasSize(count));
  }

  private static List<?> keys(String tenant) {
    return (List<?>) redis.console().command("KEYS", tenant + ":*");
  }

  private static List<String> browse(CatalogProcess process) {
    List<String> responses = new ArrayList<>();
    for (String tenant : List.of("east", "west")) {
      for (String path : List.of("?size=2", "?size=2&page=1", "/1", "/99")) {
        responses.add(process.get(tenant, "/products" + path));
      }
    }
    // Empty pages and missing products are not cached.
    awaitEntries("east", 3);
    awaitEntries("west", 1);
    return responses;
  }

  @Test
  void httpResponses_onMissesAndHits_matchTheApplicationWithoutPaddock() {
    List<String> expected = browse(original);
    assertThat(expected.get(0))
        .startsWith("200")
        .contains("1.50", "\"available\":true", "\"totalElements\":3");
    assertThat(expected.get(3)).startsWith("404");
    assertThat(browse(first)).isEqualTo(expected);

    redis.console().command("FLUSHALL");
    for (CatalogProcess process : List.of(first, second, original)) {
      assertThat(browse(process)).isEqualTo(expected);
    }
  }

  @Test
  void instancesWithAndWithoutPaddock_seeEachOthersCachedValuesAndEvictions() {
    shareAndEvict(original, first, 7);
    shareAndEvict(second, original, 8);
    assertThat(first.get("mixed", "/products"))
        .contains("\"available\":false")
        .doesNotContain("\"available\":true");
  }

  private static void shareAndEvict(CatalogProcess writer, CatalogProcess reader, int product) {
    int before = CatalogDatabase.queries.get();
    String page = writer.get("mixed", "/products");
    awaitEntries("mixed", 1);
    assertThat(reader.get("mixed", "/products")).isEqualTo(page);
    assertThat(CatalogDatabase.queries).hasValue(before + 1);
    assertThat(reader.send("POST", "mixed", "/products/" + product + "/sales").join())
        .startsWith("200");
    awaitEntries("mixed", 0);
  }

  @Test
  void concurrentRequests_onTwoJvms_runOneQuery() throws IOException {
    assertThat(queriesOfHerd("control", 2, original)).isGreaterThan(1);

    long start = System.nanoTime();
    int queries = queriesOfHerd("busy", 1, first, second);
    long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
    // On a slow machine, hedges may add queries: at the earliest after 1, 3, 7... seconds.
    boolean hedged = (first.log() + second.log()).contains("(a hedged load)");
    int hedges = hedged ? Long.SIZE - 1 - Long.numberOfLeadingZeros(seconds + 1) : 0;
    assertThat(queries).isBetween(1, 1 + hedges);
  }

  /**
   * Blocks the database until all requests have arrived and {@code started} queries have begun, and
   * returns the total number of queries.
   */
  private static int queriesOfHerd(String tenant, int started, CatalogProcess... fleet) {
    int before = CatalogDatabase.queries.get();
    List<CompletableFuture<String>> responses = new ArrayList<>();
    CatalogDatabase.gate = new CompletableFuture<>();
    try {
      for (int i = 0; i < CALLERS * fleet.length; i++) {
        responses.add(fleet[i % fleet.length].send("GET", tenant, "/products"));
      }
      for (CatalogProcess process : fleet) {
        await()
            .atMost(PATIENCE)
            .until(() ->
                process.log().lines().filter(line -> line.endsWith("tenant " + tenant)).count()
                    == CALLERS);
      }
      await().atMost(PATIENCE).until(() -> CatalogDatabase.queries.get() >= before + started);
    } finally {
      CatalogDatabase.gate.complete(null);
    }
    assertThat(responses.stream().map(CompletableFuture::join).distinct())
        .singleElement()
        .asString()
        .startsWith("200")
        .contains(tenant);
    return CatalogDatabase.queries.get() - before;
  }
}
