/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.assertHerdLoadsOnce;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.AdoptableCacheWriter;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.cache.shutdown.GracefulShutdown;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.test.util.ReflectionTestUtils;

/** Tests adopted caches from startup to shutdown, and the resources that they hold. */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class AdoptedLifecycleIT {
  private final RedisServerProcess redis = RedisServerProcess.start();

  @AfterEach
  void stop() {
    redis.close();
  }

  /** Records each manager's writer before Paddock could have replaced it. */
  private static Consumer<AnnotationConfigApplicationContext> recording(List<Object> writers) {
    return context ->
        context
            .getBeanFactory()
            .addBeanPostProcessor(
                new BeanPostProcessor() {
                  @Override
                  public Object postProcessBeforeInitialization(Object bean, String name) {
                    if (bean instanceof RedisCacheManager) {
                      writers.add(ReflectionTestUtils.getField(bean, "cacheWriter"));
                    }
                    return bean;
                  }
                });
  }

  private static Consumer<AnnotationConfigApplicationContext> explicit() {
    return Instance.manager(factory ->
        RedisCacheManager.builder(
                AdoptableCacheWriter.of(RedisCacheWriter.nonLockingRedisCacheWriter(factory)))
            .enableStatistics()
            .build());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void applicationsRedisCacheManager_loadsOnce_andKeepsItsOriginalRedisCacheWriter(boolean boots) {
    List<Object> writers = new ArrayList<>();
    try (Instance app =
        new Instance(
            redis.port(),
            boots ? recording(writers) : recording(writers).andThen(explicit()),
            ADOPTED,
            "spring.cache.redis.enable-statistics=true")) {
      assertHerdLoadsOnce(Shape.PLAIN, app);

      assertThat(writers).singleElement().isSameAs(app.cache("books").getNativeCache());
      eventually(() -> ((RedisCache) app.cache("books")).getStatistics().getPuts() == 1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "off"})
  void wrappedCacheWriter_withPaddockInactive_onlyDelegates(String enabled) {
    try (Instance app = new Instance(redis.port(), explicit(), "paddock.enabled=" + enabled)) {
      String keysDuringLoad =
          app.library.find("1", () -> String.valueOf(redis.console().command("DBSIZE")));

      assertThat(keysDuringLoad).isEqualTo("0");
      eventually(() -> app.cache("books").get("1") != null);
    }
  }

  @Test
  void redisThatHangsFromTheStart_doesNotHoldUpTheShutdown() {
    redis.pause();
    try {
      Instance app =
          new Instance(
              redis.port(), ADOPTED, "spring.data.redis.timeout=1h", "paddock.connect-timeout=1s");

      var closing = CompletableFuture.runAsync(app::close);

      eventually(closing::isDone);
    } finally {
      redis.resume();
    }
  }

  @Test
  void clusterWithADeadShardAtStartup_stillProtectsKeysOnOtherShards() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      cluster
          .nodes()
          .forEach(
              node -> node.console().command("CONFIG", "SET", "cluster-node-timeout", "600000"));
      RedisServerProcess healthy = cluster.masterOf("{a}".getBytes(UTF_8));
      cluster.masterOfSlot(0).kill();
      for (String client : List.of("lettuce", "jedis")) {
        try (Instance app =
            new Instance(
                healthy.port(),
                ADOPTED,
                "paddock.require-redis=true",
                "spring.data.redis.client-type=" + client,
                "spring.data.redis.cluster.nodes=127.0.0.1:" + healthy.port())) {
          String leases =
              app.library.find(
                  "{a}" + client,
                  () ->
                      ""
                          + ((List<?>) healthy.console().command("KEYS", "pdk:adopted:*" + client))
                              .size());

          assertThat(leases).as(client).isEqualTo("1");
        }
      }
    }
  }

  private static void useDefaultsForConnecting(AnnotationConfigApplicationContext context) {
    var properties = (MapPropertySource) context.getEnvironment().getPropertySources().get("test");
    assertThat(properties.getSource().remove("paddock.connect-timeout")).isNotNull();
  }

  @Test
  void redisHangingAtStartup_doesNotBlockStartup_andTheFirstLoadTakesALease() {
    redis.pause();
    try (EngineLog log = new EngineLog();
        Instance app =
            new Instance(
                redis.port(),
                AdoptedLifecycleIT::useDefaultsForConnecting,
                ADOPTED,
                "spring.data.redis.timeout=1h")) {
      redis.resume();

      String keysDuringLoad =
          app.library.find("1", () -> String.valueOf(redis.console().command("DBSIZE")));

      assertThat(keysDuringLoad).isEqualTo("1");
      assertThat(ProtectionContext.problems(app.context.getBeanFactory())).isEmpty();
      // If startup had waited for the paused Redis, it would have timed out and logged this.
      assertThat(log.lines()).noneMatch(message -> message.contains("started without the store"));
    } finally {
      redis.resume();
    }
  }

  @ParameterizedTest
  @CsvSource({"redis, lettuce", "redis, jedis", ", lettuce", ", jedis"})
  void shutdown_duringALoad_releasesTheLeaseSoThatAWaiterInAnotherInstanceLoads(
      String cacheType, String client) {
    String[] properties = {
      cacheType == null ? "test.manager=own" : ADOPTED, "spring.data.redis.client-type=" + client
    };
    HeldQuery unfinished = new HeldQuery(() -> "old");
    try (Instance leaving = new Instance(redis.port(), properties);
        Instance staying = new Instance(redis.port(), properties)) {
      var _ = Library.later(() -> leaving.library.find("1", unfinished));
      unfinished.awaitRuns(1);
      var waiter = Library.later(() -> staying.library.find("1", () -> "new"));
      Instance.awaitWaiters(1, staying);

      leaving.context.close();

      // Unless shutdown releases the lease, the waiter is blocked for a minute.
      eventually(waiter::isDone);
      assertThat(waiter).isCompletedWithValue("new");
    } finally {
      unfinished.release();
    }
  }

  @Test
  void shutdown_whileRedisIsDown_doesNotWaitForInFlightLoads() {
    HeldQuery running = new HeldQuery(() -> "Tides");
    try (Instance app = new Instance(redis.port(), ADOPTED, "paddock.command-timeout=1s")) {
      var _ = Library.later(() -> app.library.find("1", running));
      running.awaitRuns(1);
      redis.kill();
      // With a one-hour limit, shutdown returns in time only if it notices that Redis is down.
      var stopping = new GracefulShutdown(app.context.getBeanFactory(), Duration.ofHours(1));

      eventually(CompletableFuture.runAsync(stopping::stop)::isDone);
    } finally {
      running.release();
    }
  }

  @Test
  void manyDynamicCacheNames_keepStateAndMetersBounded_andStayProtected() {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    try (Instance app =
        new Instance(
            redis.port(),
            context -> context.registerBean(PaddockMetrics.class, () -> PaddockMetrics.of(meters)),
            ADOPTED)) {
      IntStream.range(0, 400)
          .forEach(tenant -> app.cache("orders-" + tenant).get(1, () -> "order"));

      assertThat(ProtectionContext.engines(app.context.getBeanFactory()).get(0).caches())
          .hasSize(257);
      // Only a limited number of caches get their own meters. The three annotated ones come first.
      assertThat(meters.getMeters().stream().map(meter -> meter.getId().getTag("cache")))
          .contains("orders-252", "(other)")
          .doesNotContain("orders-253", "orders-399");
      assertHerdLoadsOnce(Shape.PLAIN, app);
    }
  }

  @Test
  void evictionOnAStoppedConnectionFactory_logsNoMisleadingAclAdvice() {
    try (EngineLog log = new EngineLog();
        Instance app = new Instance(redis.port(), ADOPTED)) {
      ((Lifecycle) app.context.getBean(RedisConnectionFactory.class)).stop();

      assertThatIllegalStateException().isThrownBy(() -> app.cache("books").evictIfPresent("1"));

      log.awaitLine("will be replayed");
      assertThat(log.lines()).noneMatch(message -> message.contains("ACL"));
    }
  }

  @Test
  void stoppedConnectionFactory_hasItsPaddockClosed_andLoadsOnceAgainAfterARestart() {
    LettuceConnectionFactory other =
        new LettuceConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", redis.port()));
    other.afterPropertiesSet();
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      var beans = app.context.getBeanFactory();
      Lifecycle own = (Lifecycle) beans.getBean(RedisConnectionFactory.class);
      var first = ProtectionContext.engines(beans).get(0);

      own.stop();
      beans.getBean(ProtectionContext.class).adoption().adopt(RedisCacheManager.create(other));
      assertThat(first.state().open()).isFalse();
      assertThat(ProtectionContext.engines(beans)).hasSize(1);

      own.start();
      assertHerdLoadsOnce(Shape.PLAIN, app);
    } finally {
      other.destroy();
    }
  }

  @Test
  void unreadablePrivateFieldOfSpring_warnsOnceOfTheConsequence(CapturedOutput log) {
    Object stranger =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RedisConnectionFactory.class},
            (proxy, method, args) -> null);

    assertThat(SpringInternals.lettuceConfiguration((RedisConnectionFactory) stranger)).isNull();
    assertThat(SpringInternals.lettuceConfiguration((RedisConnectionFactory) stranger)).isNull();

    assertThat(log.getAll()).containsOnlyOnce("so locks and Paddock's own caches borrow");
  }

  @Test
  void everyReflectivelyReadField_existsInThisVersionOfSpring(CapturedOutput log) {
    LettuceConnectionFactory factory = new LettuceConnectionFactory();
    RedisCacheWriter keys = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
    CacheStatisticsCollector statistics = CacheStatisticsCollector.create();

    assertThat(SpringInternals.writesInBackground(keys))
        .isEqualTo(Contexts.LETTUCE_WRITES_IN_BACKGROUND);
    assertThat(SpringInternals.statistics(keys.withStatisticsCollector(statistics)))
        .isSameAs(statistics);
    assertThat(SpringInternals.scanBatchSize(keys)).isZero();
    assertThat(
            SpringInternals.scanBatchSize(
                RedisCacheWriter.nonLockingRedisCacheWriter(factory, BatchStrategies.scan(7))))
        .isEqualTo(7);
    assertThat(SpringInternals.writerOf(RedisCacheManager.builder(keys))).isSameAs(keys);
    assertThat(
            SpringInternals.lettuceConfiguration(
                new LettuceConnectionFactory(new RedisStandaloneConfiguration())))
        .isNotNull();
    assertThat(SpringInternals.keyParameters(new SimpleKey(1, 2))).containsExactly(1, 2);
    assertThat(log.getAll()).doesNotContain("cannot read");
  }
}
