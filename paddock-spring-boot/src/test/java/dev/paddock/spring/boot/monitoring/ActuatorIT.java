/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Tests the actuator endpoints over HTTP, in a complete application on a real Redis. */
final class ActuatorIT {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String EXPOSED = "management.endpoints.web.exposure.include";
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static @Nullable RedisServerProcess server;
  private static @Nullable ConfigurableApplicationContext context;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {
    @Bean
    Posts posts() {
      return new Posts();
    }
  }

  static class Posts {
    @Cacheable("posts")
    public String find(long id) {
      return "post " + id;
    }

    @Cacheable("routes")
    public String route(String from, String to) {
      return from + " to " + to;
    }
  }

  private record Answer(int status, String body) {
    Map<String, Object> json() {
      return JsonParserFactory.getJsonParser().parseMap(body);
    }

    /** Returns the JSON value at a path of field names and list indexes. */
    @Nullable Object at(String... path) {
      Object found = json();
      for (String step : path) {
        found =
            found instanceof List<?> list
                ? list.get(Integer.parseInt(step))
                : ((Map<?, ?>) requireNonNull(found)).get(step);
      }
      return found;
    }
  }

  private static ConfigurableApplicationContext start(int redisPort, String... more) {
    SpringApplication application = new SpringApplication(Application.class);
    application.setDefaultProperties(Map.of(EXPOSED, "health,paddock"));
    return application.run(
        Stream.concat(
                Stream.of(
                    "--server.port=0",
                    "--spring.data.redis.host=127.0.0.1",
                    "--spring.data.redis.port=" + redisPort,
                    "--management.endpoint.health.show-details=always",
                    "--management.endpoint.health.probes.enabled=true",
                    "--management.health.redis.enabled=false"),
                Stream.of(more))
            .toArray(String[]::new));
  }

  private static Answer ask(ConfigurableApplicationContext of, String method, String path) {
    return ask(of, method, path, "");
  }

  private static Answer ask(
      ConfigurableApplicationContext of, String method, String path, String json) {
    String port = of.getEnvironment().getProperty("local.server.port");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator" + path))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .timeout(LONG)
            .build();
    try {
      HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
      return new Answer(response.statusCode(), response.body());
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Answer ask(String method, String path) {
    return ask(requireNonNull(context), method, path);
  }

  private static <T> T bean(Class<T> type) {
    return requireNonNull(context).getBean(type);
  }

  @SuppressWarnings("unchecked")
  private static Cache<Object, Object> cache(String name) {
    return (Cache<Object, Object>)
        requireNonNull(bean(CacheManager.class).getCache(name)).getNativeCache();
  }

  @BeforeAll
  static void startApplication() {
    server = RedisServerProcess.start();
    context =
        start(
            server.port(),
            "--paddock.command-timeout=1m",
            "--paddock.caches.posts.time-to-live=7m",
            "--paddock.caches.posts.max-load-time=200ms",
            "--paddock.caches.routes.key-prefix=shop:");
  }

  @AfterAll
  static void stopApplication() {
    requireNonNull(context).close();
    requireNonNull(server).close();
  }

  @Test
  void health_ofAHealthyApplication_isUpWithDetails() {
    Answer health = ask("GET", "/health/paddock");
    assertThat(health.status()).isEqualTo(200);
    assertThat(health.at("status")).isEqualTo("UP");
    assertThat(health.at("details", "connected")).isEqualTo(true);
    assertThat(health.at("details", "clockOffset")).isNotNull();
  }

  @Test
  void health_whileALoadHangs_isDegraded() {
    CompletableFuture<Object> source = new CompletableFuture<>();
    // Use a blocking load, because a hung asynchronous load is counted only for a limited time.
    CompletableFuture<Object> answer =
        CompletableFuture.supplyAsync(() -> cache("posts").get(-1L, key -> source.join()));
    await()
        .atMost(LONG)
        .untilAsserted(() ->
            assertThat(ask("GET", "/health/paddock").at("details", "overdueLoads")).isEqualTo(1));
    assertThat(ask("GET", "/health/paddock").at("status")).isEqualTo("DEGRADED");
    assertThat(ask("GET", "/paddock/posts").at("now", "overdueLoads")).isEqualTo(1);
    assertThat(ask("GET", "/paddock/routes").at("now", "overdueLoads")).isEqualTo(0);
    source.complete("late");
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> assertThat(ask("GET", "/health/paddock").at("status")).isEqualTo("UP"));
    assertThat(answer).succeedsWithin(LONG).isEqualTo("late");
  }

  @Test
  @Tag("ci")
  void health_whileRedisIsDown_isDegradedButNotOutOfService() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      redis.stop();
      try (ConfigurableApplicationContext late =
          start(
              redis.port(),
              "--spring.data.redis.password=hush",
              "--management.endpoint.health.group.strict.include=paddock",
              "--management.endpoint.health.group.strict.status.order=down,out-of-service,degraded,up",
              "--management.endpoint.health.group.strict.status.http-mapping.degraded=503",
              "--paddock.command-timeout=300ms")) {
        Answer health = ask(late, "GET", "/health/paddock");
        assertThat(health.status()).isEqualTo(200);
        assertThat(health.at("status")).isEqualTo("DEGRADED");
        assertThat(health.at("details", "reasons", "0")).asString().contains("since the start");
        assertThat(health.body())
            .doesNotContain("hush", "127.0.0.1")
            // Match the port only as a whole number, because its digits can occur in a duration.
            .doesNotContainPattern("(?<![\\d.])" + redis.port() + "(?!\\d)");
        for (String path : List.of("/health", "/health/liveness", "/health/readiness")) {
          assertThat(ask(late, "GET", path).status()).as(path).isEqualTo(200);
          assertThat(ask(late, "GET", path).at("status")).as(path).isEqualTo("UP");
        }
        Answer strict = ask(late, "GET", "/health/strict");
        assertThat(strict.status()).isEqualTo(503);
        assertThat(strict.at("status")).isEqualTo("DEGRADED");
        assertThat(late.getBean(Posts.class).find(1)).isEqualTo("post 1");
      }
      redis.restart();
      try (ConfigurableApplicationContext there =
          start(redis.port(), "--paddock.command-timeout=300ms")) {
        redis.pause();
        await()
            .atMost(LONG)
            .untilAsserted(() -> {
              assertThat(there.getBean(Posts.class).find(1)).isEqualTo("post 1");
              assertThat(ask(there, "GET", "/health/paddock").at("status")).isEqualTo("DEGRADED");
            });
        assertThat(ask(there, "GET", "/health").status()).isEqualTo(200);
        assertThat(ask(there, "DELETE", "/paddock/posts?key=1").status()).isEqualTo(503);
        redis.resume();
        await()
            .atMost(LONG)
            .untilAsserted(() ->
                assertThat(ask(there, "GET", "/health/paddock").at("status")).isEqualTo("UP"));
        redis.stop();
        assertThat(there.getBean(Posts.class).find(2)).isEqualTo("post 2");
        assertThat(ask(there, "GET", "/health/paddock").at("status")).isEqualTo("DEGRADED");
        there.getBean(Paddock.class).close();
        Answer closed = ask(there, "GET", "/health");
        assertThat(closed.status()).isEqualTo(503);
        assertThat(closed.at("status")).isEqualTo("OUT_OF_SERVICE");
      }
    }
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  @Tag("ci")
  void observeMode_startupLogNamesTheActuatorEndpointUnderItsCustomBasePath(CapturedOutput log) {
    start(
            requireNonNull(server).port(),
            "--spring.main.sources=" + Instance.Setup.class.getName(),
            "--" + Instance.ADOPTED,
            "--paddock.caches.posts.protection=observe",
            "--management.endpoints.web.base-path=/manage")
        .close();

    assertThat(log.getAll())
        .contains("protects 1 of 2 cacheable methods and observes 1", "at /manage/paddock.");
  }

  @ParameterizedTest
  @CsvSource({"health, false", "paddock, true"})
  @Tag("ci")
  void wildcardEndpointExposure_masksKeysUnlessPaddockIsListedExplicitly(
      String named, boolean shown) {
    try (var open =
            start(
                requireNonNull(server).port(),
                "--" + EXPOSED + "[0]=*",
                "--" + EXPOSED + "[1]=" + named,
                "--paddock.command-timeout=1m");
        var lease =
            open.getBean(LeaseLock.class)
                .tryAcquire("login:token", LeaseOptions.defaults().leaseTime(LONG))
                .orElseThrow()) {
      open.getBean(Posts.class).route("token", named);

      Answer all = ask(open, "GET", "/paddock");

      assertThat(all.at("leases", "0", "name")).isEqualTo(shown ? lease.name() : "******");
      assertThat(all.at("caches", "routes", "hotKeys", "mostLoaded", "0", "key"))
          .asString()
          .contains(shown ? "token" : "******");
      assertThat(List.of(all, ask(open, "GET", "/paddock/routes")))
          .map(answer -> answer.body().contains("token"))
          .containsOnly(shown);
    }
  }

  @Test
  void endpoint_showsEffectiveSettingsHotKeysAndLeases() {
    bean(Posts.class).find(42);
    LeaseOptions options = LeaseOptions.defaults().leaseTime(Duration.ofMinutes(1));
    var lease = bean(LeaseLock.class).tryAcquire("report", options).orElseThrow();
    Answer all = ask("GET", "/paddock");
    assertThat(all.status()).isEqualTo(200);
    assertThat(all.at("store", "connected")).isEqualTo(true);
    assertThat(all.at("leases", "0", "name")).isEqualTo("report");
    assertThat(all.at("leases", "0", "holder"))
        .asString()
        .endsWith(":" + ProcessHandle.current().pid());
    assertThat(all.at("leases", "0", "fencingToken"))
        .asString()
        .isEqualTo("" + lease.fencingToken());
    assertThat(all.at("caches", "posts", "enabled")).isEqualTo(true);
    assertThat(all.at("caches", "posts", "settings", "time-to-live")).isEqualTo("PT7M");
    assertThat(all.at("caches", "posts", "settings", "tag-lag")).isEqualTo("PT1S");
    assertThat(all.at("caches", "posts", "settings", "otherwise")).isEqualTo("fail");
    assertThat(all.at("caches", "posts", "hotKeys", "mostLoaded"))
        .asString()
        .contains("key=42, loads=1");
    assertThat(all.at("caches", "routes", "hotKeys", "mostLoaded")).asString().doesNotContain("42");
    lease.close();
    assertThat(ask("GET", "/paddock").at("leases")).isEqualTo(List.of());
    assertThat(ask("GET", "/paddock/posts").at("settings", "time-to-live")).isEqualTo("PT7M");
  }

  @Test
  void httpDelete_byKeyByTagOrForAll_removesTheMatchingCacheEntries() {
    Posts posts = bean(Posts.class);
    Cache<Object, Object> routes = cache("routes");
    posts.route("a", "b");
    String key =
        requireNonNull(ask("GET", "/paddock/routes").at("hotKeys", "mostLoaded", "0", "key"))
            .toString();
    assertThat(key).isEqualTo("(a,b)");
    assertThat(requireNonNull(server).console().command("EXISTS", "shop:routes:(a,b)"))
        .isEqualTo(1L);
    assertThat(ask("DELETE", "/paddock/routes?key=(a,b)").status()).isEqualTo(204);
    assertThat(requireNonNull(server).console().command("EXISTS", "shop:routes:(a,b)"))
        .isEqualTo(0L);

    routes.put("x", "tagged", routes.options().tags("eu"));
    routes.put("y", "other", routes.options().tags("us"));
    assertThat(ask("DELETE", "/paddock/routes?tag=eu").status()).isEqualTo(204);
    assertThat(routes.getIfPresent("x")).isNull();
    assertThat(routes.getIfPresent("y")).isEqualTo("other");

    assertThat(ask("DELETE", "/paddock/routes?all=true").status()).isEqualTo(204);
    assertThat(routes.getIfPresent("y")).isNull();
  }

  @Test
  void postToSwitchProtectionOff_withoutAllowEndpointSwitch_gets403() {
    for (String path : List.of("/paddock", "/paddock/posts")) {
      Answer refused = ask(requireNonNull(context), "POST", path, "{\"protection\": \"off\"}");

      assertThat(refused.status()).isEqualTo(403);
      assertThat(refused.body()).contains("paddock.allow-endpoint-switch");
    }
    assertThat(bean(PaddockSwitch.class).get("posts")).isEqualTo(ProtectionMode.ON);
  }

  @Test
  void unknownCache_is404_andAMalformedRequest400() {
    assertThat(ask("GET", "/paddock/nothing").status()).isEqualTo(404);
    assertThat(ask("DELETE", "/paddock/nothing?key=1").status()).isEqualTo(404);
    assertThat(ask("DELETE", "/paddock/nothing?all=true").status()).isEqualTo(404);
    cache("posts").put("kept", "here");
    for (String query :
        List.of("", "?all=false", "?all=perhaps", "?kye=1", "?key=1&tag=eu", "?key=1&all=true")) {
      assertThat(ask("DELETE", "/paddock/posts" + query).status()).as(query).isEqualTo(400);
    }
    assertThat(ask("DELETE", "/paddock/posts?tag=" + "t".repeat(5000)).status()).isEqualTo(400);
    assertThat(cache("posts").getIfPresent("kept")).isEqualTo("here");
    assertThat(bean(CacheManager.class).getCacheNames()).doesNotContain("nothing");
  }
}
