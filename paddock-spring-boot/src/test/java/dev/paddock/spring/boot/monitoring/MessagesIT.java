/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.CacheAside;
import dev.paddock.CacheProblem;
import dev.paddock.Codecs;
import dev.paddock.FillTimeoutException;
import dev.paddock.HotKeys;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.TooManyLoadsException;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockCacheManager;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests that exceptions, warnings and the endpoint describe each kind of cache correctly. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Timeout(120)
final class MessagesIT {
  private static final String BUILDER_NAME = "\\b[a-z]+[A-Z]";
  private static final Duration TTL = Duration.ofMinutes(5);

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private Instance start(CacheKind kind, String... properties) {
    return kind.start(redis.port(), with(properties));
  }

  private static Consumer<AnnotationConfigApplicationContext> with(String... properties) {
    return context -> TestPropertyValues.of(properties).applyTo(context);
  }

  private static CacheAside<String, String> aside(Instance app) {
    return app.context
        .getBean(CacheAsideFactory.class)
        .create("users", app.context.getBean(StringRedisTemplate.class));
  }

  /** Returns the failure of a call that is made while a load of key 1 is running. */
  private static Throwable behindALoad(Instance app, Supplier<String> call) {
    HeldQuery query = new HeldQuery(() -> "Tides");
    CompletableFuture<String> first = Library.later(() -> app.library.find("1", query));
    query.awaitRuns(1);
    Throwable failure = catchThrowable(call::get);
    query.release();
    first.join();
    return NestedExceptionUtils.getMostSpecificCause(requireNonNull(failure));
  }

  private static String outageLine(Instance app) {
    return ProtectionContext.problems(app.context.getBeanFactory()).stream()
        .filter(problem -> problem.kind() == CacheProblem.Kind.STORE_UNAVAILABLE)
        .map(CacheProblem::message)
        .findAny()
        .orElseThrow();
  }

  private static Map<String, Object> settings(Instance app) {
    var endpoint = new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of);
    @SuppressWarnings("unchecked") // The endpoint returns nested maps.
    var settings = (Map<String, Object>) requireNonNull(endpoint.one("books")).get("settings");
    return requireNonNull(settings);
  }

  @ParameterizedTest
  @CsvSource({
    "LETTUCE, books::1",
    "CUSTOM_WRITER, books::1",
    "COORDINATED, a value of cache books"
  })
  void waitTimeout_onAnExistingCache_errorNamesTheKeyAndTheMaxWaitProperty(
      CacheKind kind, String key) {
    try (Instance app = start(kind, "paddock.defaults.max-wait=50ms")) {
      assertThat(behindALoad(app, () -> app.library.find("1", () -> "own")))
          .isInstanceOf(FillTimeoutException.class)
          .hasMessage(
              "waited PT0.05S for "
                  + key
                  + ", which another caller or process is still loading."
                  + " Try again later, or raise paddock.caches.books.max-wait.");
    }
  }

  @Test
  void waitTimeout_onPaddocksCacheManager_errorAlsoSuggestsStaleValuesAndFallbacks() {
    try (Instance app = start(CacheKind.OWN_MANAGER, "paddock.defaults.max-wait=50ms")) {
      assertThat(behindALoad(app, () -> app.library.find("1", () -> "own")).getMessage())
          .contains(
              " for books:1,",
              "paddock.caches.books.max-wait",
              "paddock.caches.books.fail-safe-for",
              "Otherwise.fallback in a PaddockCacheCustomizer")
          .doesNotContainPattern(BUILDER_NAME);
    }
  }

  @Test
  void fullLoadQueue_errorNamesThePermitAndQueueProperties() {
    try (Instance app =
        start(
            CacheKind.LETTUCE,
            "paddock.load-limits.db.permits=1",
            "paddock.defaults.load-limit=db",
            "paddock.defaults.max-queued-loads=0")) {
      Throwable failure = behindALoad(app, () -> app.library.find("2", () -> "own"));

      assertThat(failure).isInstanceOf(TooManyLoadsException.class);
      assertThat(failure.getMessage())
          .contains(
              "no permit to load books::2 ",
              "raise paddock.load-limits.db.permits or paddock.caches.books.max-queued-loads.")
          .doesNotContain("stale", "fallback", "max-wait", "max-concurrent-loads")
          .doesNotContainPattern(BUILDER_NAME);
    }
  }

  @Test
  void permitTimeout_underTheProcessWideLimit_errorNamesThatProperty() {
    try (Instance app =
        start(
            CacheKind.OWN_MANAGER,
            "paddock.max-concurrent-loads=1",
            "paddock.defaults.max-wait=50ms")) {
      assertThat(behindALoad(app, () -> app.library.find("2", () -> "own")))
          .hasMessageContaining("or raise paddock.max-concurrent-loads.");
    }
  }

  @Test
  void cacheBuiltInCode_errorsNameBuilderOptionsInsteadOfProperties() {
    try (Instance app = start(CacheKind.OWN_MANAGER)) {
      var cache =
          app.context
              .getBean(Paddock.class)
              .cache("notes", Codecs.string())
              .maxValueBytes(1)
              .build();

      assertThatThrownBy(() -> cache.put("1", "too long"))
          .hasMessageContaining("maxValueBytes = 1");
    }
  }

  @Test
  void outageLog_forAnExistingRedisCache_saysThatCallsFail() {
    try (Instance app = start(CacheKind.LETTUCE, "spring.data.redis.timeout=2s")) {
      redis.stop();

      assertThatThrownBy(() -> app.library.find("1", () -> "Tides"))
          .isInstanceOf(DataAccessException.class);
      assertThat(outageLine(app))
          .contains("CacheErrorHandler, which by default fails the call")
          .doesNotContain("independently", "spring.data.redis.timeout");
    }
  }

  @Test
  void outageLog_withALenientErrorHandler_saysThatTheMethodRuns() {
    try (Instance app =
        CacheKind.JEDIS.start(redis.port(), context -> context.register(LenientErrors.class))) {
      redis.stop();

      assertThat(app.library.find("1", () -> "Tides")).isEqualTo("Tides");
      assertThat(outageLine(app)).contains("lets the call run its method");
    }
  }

  @Test
  void outageLog_forACacheAside_saysThatReadsLoadAndWritesThrow() {
    try (Instance app = start(CacheKind.JEDIS)) {
      CacheAside<String, String> users = aside(app);
      redis.stop();

      assertThat(users.get("user:1", TTL, () -> "Ada")).isEqualTo("Ada");
      assertThat(outageLine(app))
          .contains("runs its loader", "puts and deletes throw")
          .doesNotContain("CacheErrorHandler");
      assertThatThrownBy(() -> users.delete("user:1")).isInstanceOf(DataAccessException.class);
      redis.restart();
    }
  }

  @Test
  void outageLog_forACustomCache_saysThatCallsFailIfItsReadsFail(CapturedOutput log) {
    try (Instance app = start(CacheKind.COORDINATED, "spring.data.redis.client-type=jedis")) {
      redis.stop();

      assertThatThrownBy(() -> app.library.find("1", () -> "Tides"))
          .isInstanceOf(DataAccessException.class);
      assertThat(log).contains("calls fail if a cache's own reads do");
    }
  }

  @Test
  void outageLog_forPaddocksCacheManager_saysThatReadsLoadAndWritesFail() {
    try (Instance app = start(CacheKind.OWN_MANAGER, "paddock.command-timeout=1s")) {
      redis.stop();

      assertThat(app.library.find("1", () -> "Tides")).isEqualTo("Tides");
      assertThat(outageLine(app))
          .contains("Calls run their method", "Puts and evictions fail")
          .doesNotContain("commandTimeout");
      assertThatThrownBy(() -> app.library.evict("1")).hasMessageNotContaining("commandTimeout");
      redis.restart();
    }
  }

  @Test
  void outageLog_withLettucesDefaultTimeout_saysHowToSetATimeout() {
    int port = redis.port();
    redis.stop();
    var runner =
        Contexts.runner(port)
            .withPropertyValues(ADOPTED)
            .withUserConfiguration(Instance.Setup.class);

    runner.run(context ->
        assertThat(afterAFailedRead(context.getSourceApplicationContext()))
            .contains("spring.data.redis.timeout=2s"));
    runner
        .withPropertyValues("spring.data.redis.timeout=1m")
        .run(context ->
            assertThat(afterAFailedRead(context.getSourceApplicationContext()))
                .doesNotContain("timeout"));
    runner
        .withBean(
            RedisConnectionFactory.class, () -> new LettuceConnectionFactory("127.0.0.1", port))
        .run(context ->
            assertThat(afterAFailedRead(context.getSourceApplicationContext()))
                .contains("LettuceClientConfiguration")
                .doesNotContain("spring.data.redis.timeout"));
  }

  /** Reports a failed read by hand, because a real one would take a minute. */
  private static String afterAFailedRead(ConfigurableApplicationContext context) {
    var store = ProtectionContext.adoptedStores(context.getBeanFactory()).findAny().orElseThrow();
    var cache = requireNonNull(store.getOrOpenAdopted("books"));
    cache.protector().circuitBreakerFor(new byte[0], 0).recordFailure(new IllegalStateException());
    return store.paddock().problems().stream()
        .filter(problem -> problem.kind() == CacheProblem.Kind.STORE_UNAVAILABLE)
        .findAny()
        .orElseThrow()
        .message();
  }

  @Test
  void lockTimeoutErrors_nameTheSpringTimeoutProperties() {
    try (Instance app = start(CacheKind.OWN_MANAGER, "paddock.command-timeout=1s")) {
      LeaseLock locks = app.context.getBean(LeaseLock.class);
      redis.pause();
      try {
        assertThatThrownBy(() -> locks.inspect("report").join())
            .hasMessageContaining("paddock.command-timeout is too short");
        Contexts.runner(redis.port())
            .withPropertyValues("paddock.connect-timeout=100ms", "paddock.require-redis=true")
            .run(context ->
                assertThat(context.getStartupFailure())
                    .hasMessageContaining("paddock.connect-timeout"));
      } finally {
        redis.resume();
      }
    }
  }

  @Test
  void lockUriWithATimeoutParameter_errorNamesThePropertiesButNoPassword() {
    Contexts.runner(redis.port())
        .withPropertyValues(
            "paddock.leases.uri=redis://:hush@127.0.0.1:" + redis.port() + "?timeout=1s")
        .run(context ->
            assertThatThrownBy(() -> context.getBean(LeaseLock.class))
                .hasMessageContainingAll("paddock.leases.uri", "paddock.command-timeout")
                .hasMessageNotContaining("hush"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"${UNSET}", "redis://:hush@127.0.0.1:${UNSET}"})
  void lockUriWithAnUnresolvedPlaceholder_errorNamesThatButNoPassword(String uri) {
    Contexts.runner(redis.port())
        .withPropertyValues("paddock.leases.uri=" + uri)
        .run(context ->
            assertThatThrownBy(() -> context.getBean(LeaseLock.class))
                .hasMessageContainingAll("paddock.leases.uri", "placeholder")
                .hasMessageNotContaining("hush"));
  }

  @Test
  void starterReplacesAConfiguredRedisCacheManager_warnsWithAWorkingFix(CapturedOutput log) {
    String ttl = "spring.cache.redis.time-to-live=10m";
    try (Instance app = new Instance(redis.port(), ttl, ADOPTED)) {
      Instance.TRANSACTION.executeWithoutResult(status -> app.library.find("1", () -> "Tides"));
      app.awaitIdle();

      assertThat(app.context.getBean(CacheManager.class)).isInstanceOf(RedisCacheManager.class);
      assertThat(exists(app, "books::1")).isTrue();
    }
    new Instance(redis.port()).close();
    assertThat(log).doesNotContain("has replaced");

    try (Instance app = new Instance(redis.port(), ttl)) {
      assertThat(log)
          .contains(
              "has replaced Spring's RedisCacheManager",
              "configures with spring.cache.redis.time-to-live.",
              "protects, set spring.cache.type=redis");
      assertThat(app.library.find("1", () -> "Ebb")).isEqualTo("Ebb");
      Instance.TRANSACTION.executeWithoutResult(status -> app.library.find("2", () -> "Tides"));
      app.awaitIdle();
      assertThat(exists(app, "books:1")).isTrue();
      assertThat(exists(app, "books:2")).isFalse();
    }
  }

  private static boolean exists(Instance app, String key) {
    return app.context.getBean(StringRedisTemplate.class).hasKey(key);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tenantPrefixBean_warnsOfAReplacedManager_onlyWithEnableCaching(
      boolean enablesCaching, CapturedOutput log) {
    RedisCacheConfiguration prefixed =
        RedisCacheConfiguration.defaultCacheConfig().computePrefixWith(name -> "north:" + name);
    Contexts.runner(redis.port())
        .withUserConfiguration(enablesCaching ? Caching.class : Object.class)
        .withBean(RedisCacheConfiguration.class, () -> prefixed)
        .run(context -> {
          assertThat(context).hasSingleBean(PaddockCacheManager.class);
          assertThat(log.getAll().contains("configures with a RedisCacheConfiguration bean."))
              .isEqualTo(enablesCaching);
        });
  }

  @EnableCaching
  static class Caching {}

  @ParameterizedTest
  @CsvSource({
    "LETTUCE, max-load-time=200ms, run-method",
    "COORDINATED, max-load-time=200ms, run-method",
    "LETTUCE, max-wait=200ms, fail"
  })
  void endpoint_showsWhetherATimedOutWaiterFailsOrRunsItsMethod(
      CacheKind kind, String limit, String otherwise) {
    try (Instance app =
        start(kind, "paddock.defaults." + limit, "paddock.defaults.adaptive-waiting=false")) {
      HeldQuery query = new HeldQuery(() -> "Tides");
      CompletableFuture<String> first = Library.later(() -> app.library.find("1", query));
      query.awaitRuns(1);

      Throwable failure = catchThrowable(() -> app.library.find("1", () -> "own"));
      query.release();
      first.join();

      assertThat(failure == null ? "run-method" : "fail").isEqualTo(otherwise);
      assertThat(settings(app))
          .containsEntry("otherwise", otherwise)
          .containsEntry("max-wait", "PT0.2S");
    }
  }

  @ParameterizedTest
  @CsvSource({"LETTUCE, 1, 0.2, auto", "CUSTOM_WRITER, 0, 0.2, auto", "COORDINATED, 0, 0, never"})
  void endpoint_forPropertiesThatACacheIgnores_showsTheEffectiveValues(
      CacheKind kind, double refresh, double jitter, String confirm) {
    try (Instance app =
        start(
            kind,
            "paddock.caches.books.time-to-live=1h",
            "paddock.caches.books.jitter=0.2",
            "paddock.caches.books.early-refresh=1")) {
      app.library.find("1", () -> "Tides");

      assertThat(settings(app))
          .containsEntry("early-refresh", refresh)
          .containsEntry("jitter", jitter)
          .containsEntry("confirm-loads", confirm);
      assertThat(settings(app).containsKey("time-to-live"))
          .isEqualTo(kind != CacheKind.COORDINATED);
    }
  }

  @Test
  void endpoint_showsTheConfirmLoadsPropertyConfiguredForACustomCache() {
    try (Instance app = start(CacheKind.COORDINATED, "paddock.caches.books.confirm-loads=always")) {
      app.library.find("1", () -> "Tides");

      assertThat(settings(app)).containsEntry("confirm-loads", "always");
    }
  }
}
