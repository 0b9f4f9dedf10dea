/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Tests two application processes on real servers. One runs Spring's ahead-of-time code. */
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TrendingPostsIT {
  private static final int VOTES = 50_000;
  private static final int REQUESTS = 40;
  private static final Pattern HEDGES =
      Pattern.compile("paddock_load_extra_total.*cause=\"hedged\".* (\\d+)");

  /**
   * Generous timeouts, so that a slow machine does not look like a Redis outage or a lost lease.
   */
  private static final String[] PATIENCE = {
    "--spring.cache.redis.time-to-live=1h",
    // Run one query at a time per instance, so that the test can release only the first ones.
    "--spring.datasource.hikari.maximum-pool-size=1",
    "--spring.datasource.hikari.connection-timeout=300000",
    Rollout.SWITCHABLE,
    "--paddock.connect-timeout=3m",
    "--paddock.command-timeout=1m",
    "--paddock.caches.trending.lease-time=1m",
    "--paddock.caches.trending.max-load-time=5m",
    "--paddock.caches.trending.max-wait=5m"
  };

  private final HttpClient client = HttpClient.newHttpClient();

  private final List<Fleet.Instance> instances = new ArrayList<>();
  private final Rollout rollout = new Rollout(instances);
  private Fleet fleet;
  private long sent;

  /** The number of hedged loads in the last {@code herd()}. A slow machine can cause some. */
  private long hedges;

  @BeforeAll
  void start() throws Exception {
    fleet = new Fleet(VOTES);
    instances.addAll(fleet.start(List.of("a"), Variant.DEPENDENCY, false, PATIENCE));
    instances.addAll(fleet.start(List.of("b"), Variant.EARLY_REFRESH, true, PATIENCE));
    assertThat(instances.get(1).output()).contains("Starting AOT-processed");
  }

  @AfterAll
  void stop() throws IOException {
    fleet.close();
  }

  /** Sends concurrent requests for uncached trending posts, and returns once they are cached. */
  private List<HttpResponse<String>> herd() throws SQLException {
    fleet.forgetBoards();
    fleet.execute("SELECT pg_stat_statements_reset()");
    List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
    long hedgesBefore = hedgesSinceStart();
    long start = System.nanoTime();
    // The table lock blocks the queries until all requests have arrived.
    fleet.execute("BEGIN; LOCK TABLE votes");
    for (int i = 0; i < REQUESTS; i++) {
      answers.add(ask(instances.get(i % 2), "/boards/all"));
    }
    await().atMost(Duration.ofMinutes(2)).until(() -> rollout.reported("calls") >= sent + REQUESTS);
    sent += REQUESTS;
    releaseQueries();
    List<HttpResponse<String>> responses = answers.stream().map(CompletableFuture::join).toList();
    long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
    hedges = hedgesSinceStart() - hedgesBefore;
    assertThat(seconds)
        .as("seconds for %d hedged loads", hedges)
        .isGreaterThanOrEqualTo((1L << hedges) - 1);
    return responses;
  }

  private long hedgesSinceStart() {
    return instances.stream()
        .flatMap(instance ->
            HEDGES.matcher(ask(instance, "/actuator/prometheus").join().body()).results())
        .mapToLong(count -> Long.parseLong(count.group(1)))
        .sum();
  }

  /**
   * Unblocks the queries that wait for the table lock, and later ones only once Redis has the
   * result. The report counts a load as avoidable only if it ends after the first put has reached
   * Redis.
   */
  private void releaseQueries() throws SQLException {
    await().atMost(Duration.ofMinutes(2)).until(() -> fleet.waitsForLock("AccessShareLock"));
    try (Connection gate = fleet.connect();
        Statement statement = gate.createStatement()) {
      // PostgreSQL grants this lock after the queries that wait now, and before all later ones.
      FutureTask<Boolean> locked =
          new FutureTask<>(() -> statement.execute("BEGIN; LOCK TABLE votes"));
      new Thread(locked, "gate").start();
      await().atMost(Duration.ofMinutes(2)).until(() -> fleet.waitsForLock("AccessExclusiveLock"));
      fleet.execute("COMMIT");
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> locked.isDone() && fleet.millisToLive("trending::all") > 0);
    }
  }

  @Test
  @Timeout(600)
  void concurrentRequestsToTwoInstances_uncachedBoard_queryItOnce() throws Exception {
    List<HttpResponse<String>> answers = herd();

    assertThat(fleet.aggregations()).isEqualTo(1 + hedges);
    for (HttpResponse<String> answer : answers) {
      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.body()).contains("\"votes\":", "\"stale\":false");
    }
    assertThat(answers)
        .filteredOn(answer -> answer.body().contains("\"ranQuery\":true"))
        .hasSize(1 + (int) hedges);
    assertThat(fleet.millisToLive("trending::all")).isBetween(1L, 3_600_000L);
  }

  @Test
  @Timeout(600)
  void observeOnlyMode_predictsHowManyQueriesRemainOnceStampedeProtectionIsOn() throws Exception {
    Rollout.Result result =
        rollout.run(started -> {
          started.run();
          long puts = fleet.puts();
          long avoidable = rollout.reported("loadsAvoidable");
          herd();
          long loads = fleet.aggregations() - hedges;
          // Spring's puts, and Paddock's checks before them, can finish after the HTTP
          // response.
          await()
              .atMost(Duration.ofMinutes(2))
              .untilAsserted(() -> {
                assertThat(fleet.puts() - puts).isGreaterThanOrEqualTo(loads);
                assertThat(rollout.reported("loadsAvoidable") - avoidable)
                    .isGreaterThanOrEqualTo(loads - instances.size());
              });
          return loads;
        });

    assertThat(result.observed().queries()).isEqualTo(REQUESTS);
    assertThat(result.observed().loads()).isEqualTo(REQUESTS);
    assertThat(result.predicted()).isBetween(1L, (long) instances.size());
    assertThat(result.advice()).containsExactly("paddock.caches.trending.protection=on");
    assertThat(result.protectedStep())
        .isEqualTo(new Rollout.Step(1, 1 + hedges, 0, REQUESTS - 1 - hedges));
    assertThat(result).matches(Rollout.Result::isAccurate);
  }

  private CompletableFuture<HttpResponse<String>> ask(Fleet.Instance instance, String path) {
    return client.sendAsync(
        HttpRequest.newBuilder(instance.uri(path)).build(), HttpResponse.BodyHandlers.ofString());
  }
}
