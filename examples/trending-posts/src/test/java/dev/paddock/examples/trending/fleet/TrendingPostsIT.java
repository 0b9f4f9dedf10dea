/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two processes of the application, one of them processed ahead of time, with real servers. */
@Tag("any-jdk")
@Tag("ci")
final class TrendingPostsIT {
  private static final int VOTES = 20_000;
  private static final int REQUESTS = 40;

  /** A slow machine must not look like a Redis that does not answer, or a lost lease. */
  private static final String[] PATIENCE = {
    "--spring.cache.redis.time-to-live=1h",
    "--paddock.connect-timeout=3m",
    "--paddock.command-timeout=1m",
    "--paddock.defaults.adaptive-waiting=false",
    "--paddock.caches.trending.lease-time=1m",
    "--paddock.caches.trending.max-load-time=5m",
    "--paddock.caches.trending.max-wait=5m"
  };

  private static final Pattern ACTIVE =
      Pattern.compile("http_server_requests_active_seconds_count\\{[^\\n]* (\\d+)");

  private final HttpClient client = HttpClient.newHttpClient();

  @Test
  @Timeout(600)
  void twoInstances_askedForAColdBoardByMany_computeItOnce() throws Exception {
    try (Fleet fleet = new Fleet(VOTES)) {
      List<Fleet.Instance> instances =
          new ArrayList<>(fleet.start(List.of("a"), Variant.DEPENDENCY, false, PATIENCE));
      instances.addAll(fleet.start(List.of("b"), Variant.EARLY_REFRESH, true, PATIENCE));
      assertThat(instances.get(1).output()).contains("Starting AOT-processed");
      List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();

      // Nobody can read the votes until all requests are there.
      fleet.execute("BEGIN; LOCK TABLE votes");
      for (int i = 0; i < REQUESTS; i++) {
        answers.add(ask(instances.get(i % 2), "/boards/all"));
      }
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> active(instances.get(0)) + active(instances.get(1)) >= REQUESTS + 2);
      fleet.execute("COMMIT");

      CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new)).join();
      assertThat(fleet.aggregations()).isEqualTo(1);
      for (CompletableFuture<HttpResponse<String>> answer : answers) {
        assertThat(answer.join().statusCode()).isEqualTo(200);
        assertThat(answer.join().body()).contains("\"votes\":", "\"stale\":false");
      }
      assertThat(answers)
          .filteredOn(answer -> answer.join().body().contains("\"ranQuery\":true"))
          .hasSize(1);
      assertThat(fleet.millisToLive("trending::all")).isBetween(1L, 3_600_000L);
    }
  }

  private CompletableFuture<HttpResponse<String>> ask(Fleet.Instance instance, String path) {
    return client.sendAsync(
        HttpRequest.newBuilder(instance.uri(path)).build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Returns how many requests an instance is at work on, with the one that asks for this. */
  private int active(Fleet.Instance instance) {
    int sum = 0;
    Matcher count = ACTIVE.matcher(ask(instance, "/actuator/prometheus").join().body());
    while (count.find()) {
      sum += Integer.parseInt(count.group(1));
    }
    return sum;
  }
}
