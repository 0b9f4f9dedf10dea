/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Tests a cache manager that maps {@code books} to per-tenant names such as {@code books-north}.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class RenamedCachesIT {
  private final RedisServerProcess redis = RedisServerProcess.start();
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private volatile String tenant = "north";
  private Instance app;
  private PaddockEndpoint endpoint;

  enum Kind {
    ADOPTED,
    HIDDEN_BY_A_DECORATOR,
    COORDINATED
  }

  private record Disguise(String name, Cache target) implements InvocationHandler {
    @Override
    public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
      return method.getName().equals("getName")
          ? name
          : AopUtils.invokeJoinpointUsingReflection(target, method, args);
    }
  }

  private CacheManager manager(Kind kind, RedisConnectionFactory factory) {
    if (kind == Kind.COORDINATED) {
      return new HomeMade.Manager(name -> new HomeMade.InHash(name, factory)) {
        @Override
        public Cache getCache(String name) {
          return super.getCache(name + "-" + tenant);
        }
      };
    }
    return new RedisCacheManager(
        RedisCacheWriter.nonLockingRedisCacheWriter(factory),
        RedisCacheConfiguration.defaultCacheConfig().entryTtl(Duration.ofMinutes(7))) {
      @Override
      public Cache getCache(String name) {
        Cache cache = super.getCache(name + "-" + tenant);
        return kind == Kind.ADOPTED
            ? cache
            : (Cache)
                Proxy.newProxyInstance(
                    Cache.class.getClassLoader(),
                    new Class<?>[] {Cache.class},
                    new Disguise(name, cache));
      }
    };
  }

  private void start(Kind kind, String... properties) {
    var common =
        Stream.of(
            "paddock.report-interval=1h",
            "paddock.allow-endpoint-switch=true",
            "paddock.defaults.coordinate=" + (kind == Kind.COORDINATED));
    app =
        new Instance(
            redis.port(),
            Instance.manager(factory -> manager(kind, factory))
                .andThen(context -> context.registerBean(MeterRegistry.class, () -> meters)),
            Stream.concat(common, Stream.of(properties)).toArray(String[]::new));
    endpoint =
        new PaddockEndpoint(
            app.context.getBeanFactory(), app.context.getBean(HotKeys.class), List::of);
  }

  @AfterEach
  void stop() {
    app.close();
    redis.close();
  }

  /** Loads a new key, and returns whether that load had a lease. */
  private boolean isProtected(String name) {
    tenant = name;
    app.awaitIdle();
    redis.console().command("FLUSHALL");
    String id = UUID.randomUUID().toString();
    return !app.library.find(id, () -> "" + redis.console().command("KEYS", "pdk:*")).equals("[]");
  }

  private Object shown(String cache, String part, String field) {
    return ((Map<?, ?>) endpoint.one(cache).get(part)).get(field);
  }

  @ParameterizedTest
  @EnumSource(names = {"ADOPTED", "COORDINATED"})
  @ExtendWith(OutputCaptureExtension.class)
  void manyTenantsWithMeters_getOneWarning_whosePropertyMergesTheMeters(
      Kind kind, CapturedOutput log) {
    String remedy = "paddock.caches.books.adopt=true";
    start(kind);
    serveTenants(20);
    await().atMost(Duration.ofSeconds(30)).until(() -> log.getAll().contains(remedy));
    app.close();
    meters.clear();

    start(kind, remedy);
    serveTenants(20);

    assertThat(meters.get("paddock.read").counters())
        .noneMatch(reads -> reads.getId().getTag("cache").startsWith("books-"));
    assertThat(log.getAll()).containsOnlyOnce("time series").contains("16 renamed caches");
  }

  private void serveTenants(int count) {
    for (int i = 0; i < count; i++) {
      tenant = "tenant" + i;
      assertThat(app.library.find("1", () -> tenant)).isEqualTo(tenant);
    }
  }

  @Test
  void externalDeleteInTenantCache_endpointSuggestsConfirmLoadsSettingWithoutTheTenantSuffix() {
    start(Kind.ADOPTED);
    for (String each : List.of("east", "south", "north")) {
      tenant = each;
      app.library.find("1", () -> "Tides");
    }
    app.awaitIdle();

    redis.console().command("DEL", "books-north::1");
    app.library.find("1", () -> "Tides");

    assertThat(shown("books", "report", "unseenDeleteNote"))
        .asString()
        .endsWith(" paddock.caches.books.confirm-loads=always");
  }

  @ParameterizedTest
  @EnumSource
  void switchingProtectionByAnnotationCacheName_coversExistingAndNewTenants(Kind kind) {
    start(kind, "paddock.caches[books-east].max-load-time=1m");
    assertThat(List.of("north", "east")).allMatch(this::isProtected);

    assertThat(endpoint.switchOne("books", "off").getStatus()).isEqualTo(204);
    assertThat(List.of("north", "east", "south")).noneMatch(this::isProtected);

    endpoint.switchOne("books", "on");
    assertThat(List.of("north", "east", "south")).allMatch(this::isProtected);
  }

  @Test
  void switchingProtectionOffByAnnotationCacheName_releasesWaiters() {
    start(Kind.ADOPTED);
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = Instance.herd(4, query, library -> library.find("1", query), app);

    endpoint.switchOne("books", "off");

    query.awaitRuns(4);
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
  }

  @Test
  void protectionSwitchedOnForOneTenant_staysOnUntilTheWholeCacheIsSwitchedOff() {
    start(Kind.ADOPTED);
    assertThat(List.of("north", "south")).allMatch(this::isProtected);

    endpoint.switchOne("books", "off");
    assertThat(endpoint.switchOne("books-north", "on").getStatus()).isEqualTo(204);
    assertThat(List.of("north", "south")).map(this::isProtected).containsExactly(true, false);

    endpoint.switchOne("books", "off");
    assertThat(isProtected("north")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lists", "books"})
  void moreTenantsThanTheCacheLimit_areSummedInTheReportAndSwitchedTogether(String configured) {
    start(Kind.ADOPTED, "paddock.caches." + configured + ".max-load-time=1m");
    List<String> tenants = IntStream.range(0, 270).mapToObj(i -> "t" + i).toList();

    assertThat(tenants).allMatch(this::isProtected);

    assertThat(shown("books", "report", "calls")).isEqualTo(270L);
    assertThat(shown("books", "settings", "time-to-live")).isEqualTo("PT7M");
    assertThat(((Map<?, ?>) endpoint.all().get("caches")).keySet())
        .asString()
        .doesNotContain("books-", "(other)");
    endpoint.switchOne("books", "off");
    assertThat(tenants).noneMatch(this::isProtected);
  }

  @Test
  void overloadOfOneTenant_advisesALoadLimitForAllTenants() {
    start(Kind.ADOPTED);

    String warning = app.overload(new TimeoutException());
    String advice = (String) ((Map<?, ?>) shown("books", "report", "advice")).get("property");

    assertThat(warning).endsWith(advice);
    assertThat(shown("books-north", "report", "advice")).asString().contains(advice);
    app.close();
    start(Kind.ADOPTED, advice.lines().toArray(String[]::new));
    tenant = "south";
    assertThat(app.library.find("1", () -> "" + endpoint.all().get("loadLimits")))
        .contains("permits=4", "running=1");
  }

  @Test
  void endpointKeyDelete_onAPerTenantCache_gets400WithTheReason() {
    start(Kind.ADOPTED);
    app.library.find("1", () -> "Tides");

    for (String name : List.of("books", "books-north")) {
      var response = endpoint.invalidate(name, "1", null, null);

      assertThat(response.getStatus()).isEqualTo(400);
      assertThat(response.getBody()).asString().contains("tenant");
    }
    assertThat(app.library.find("1", () -> "reloaded")).isEqualTo("Tides");
  }
}
