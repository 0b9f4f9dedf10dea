/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.manager;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** Tests the startup summary, and the properties that it reports. */
@ExtendWith(OutputCaptureExtension.class)
final class SummaryIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  private static List<String> warnings(CapturedOutput log) {
    return log.getAll()
        .lines()
        .filter(line -> line.matches(".*WARN.*(Summary|AutoConf).*"))
        .toList();
  }

  private static Map<String, Object> summary(Instance instance) {
    return instance.context.getBean(ProtectionContext.class).summary().describe();
  }

  static class Notes {
    @Cacheable(cacheResolver = "local")
    public String plain(int id) {
      return "note";
    }

    @Cacheable(cacheResolver = "local", sync = true)
    public String sync(int id) {
      return "note";
    }
  }

  @Test
  void unprotectableCacheBehindAResolver_getsOneWarning(CapturedOutput log) {
    Cache local = new ConcurrentMapCache("notes") {};
    Supplier<Cache> hidden = () -> local;
    Consumer<AnnotationConfigApplicationContext> beans =
        context -> {
          context.register(Notes.class);
          context.registerBean("local", CacheResolver.class, () -> call -> List.of(hidden.get()));
        };
    try (Instance instance = new Instance(REDIS.port(), beans, ADOPTED)) {
      Notes notes = instance.context.getBean(Notes.class);
      assertThat(warnings(log)).isEmpty();
      notes.sync(1);
      assertThat(warnings(log)).hasSize(1);
      notes.plain(2);
      assertThat(warnings(log))
          .singleElement()
          .asString()
          .contains("cache notes", local.getClass().getName());
      assertThat(summary(instance).get("unprotectedMethods"))
          .asString()
          .contains("Notes.plain(int)=cache notes is not on");
    }
  }

  @Test
  void compositeCacheManager_listsItsRedisCacheAsProtectedAndItsLocalCacheAsNot(
      CapturedOutput log) {
    var composite =
        manager(factory ->
            new CompositeCacheManager(
                new ConcurrentMapCacheManager("lists"), RedisCacheManager.create(factory)));
    try (Instance instance =
        new Instance(REDIS.port(), composite, "paddock.caches.lists.max-wait=1s")) {
      assertThat(log.getAll())
          .contains(
              "books=adopted", "lists=unprotected", "list(String, Query): cache lists is in this")
          .contains("paddock.caches.lists.max-wait has no effect: cache lists is in this");
      assertThat(summary(instance).get("protectedMethods"))
          .asString()
          .doesNotContain("Library.list(");
    }
  }

  @Test
  void asyncMethodsOnJedis_areNotListedAsProtected() {
    try (Instance instance =
        new Instance(REDIS.port(), ADOPTED, "spring.data.redis.client-type=jedis")) {
      assertThat(summary(instance).get("protectedMethods"))
          .asString()
          .contains("Library.sync(")
          .doesNotContain("Library.future(", "Library.syncMono(");
    }
  }

  @ParameterizedTest
  @CsvSource({"'', set paddock.report-interval", "1h, logged to dev.paddock.spring.boot.Report"})
  void observeMode_logsTheObservedMethodsAndWhereToFindTheReport(
      String interval, String where, CapturedOutput log) {
    new Instance(
            REDIS.port(),
            ADOPTED,
            "paddock.defaults.protection=observe",
            "paddock.report-interval=" + interval)
        .close();

    assertThat(log.getAll())
        .contains("Paddock observes 13 of 14 cacheable methods", where)
        .containsPattern("observed: .*Library.find\\(")
        .containsPattern("not protected: .*Library.findAndPut\\(")
        .doesNotContain("Paddock protects");
  }

  @Test
  void perTenantCacheNames_inheritThePropertiesOfTheAnnotationsCacheName() {
    AtomicReference<String> tenant = new AtomicReference<>();
    var tenants =
        manager(factory ->
            new RedisCacheManager(
                RedisCacheWriter.nonLockingRedisCacheWriter(factory),
                RedisCacheConfiguration.defaultCacheConfig()) {
              @Override
              public Cache getCache(String name) {
                return super.getCache(tenant.get() + "-" + name);
              }
            });
    try (Instance instance =
        new Instance(
            REDIS.port(),
            tenants,
            "paddock.caches.books.adopt=false",
            "paddock.caches.west-books.adopt=true",
            "paddock.caches.lists.lease-time=4m")) {
      for (String name : List.of("east", "north", "west")) {
        tenant.set(name);
        assertThat(instance.library.find("1", () -> "" + leases(name + "-books").size()))
            .as(name)
            .isEqualTo(name.equals("west") ? "1" : "0");
        var left =
            instance.library.list(
                "1", () -> "" + REDIS.console().command("TTL", leases(name + "-lists").get(0)));
        assertThat(Long.parseLong(left.get(0))).isGreaterThan(120);
      }
    }
  }

  private static List<?> leases(String cache) {
    return (List<?>) REDIS.console().command("KEYS", "pdk:*" + cache + "::*");
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.WITHOUT_PADDOCK, ADOPTED, "paddock.enabled=true"})
  void cachingConfigurer_isNotCreatedBeforeThePostProcessors(String mode, CapturedOutput log) {
    new Instance(REDIS.port(), context -> context.registerBean(LenientErrors.class), mode).close();
    assertThat(log.getAll()).doesNotContain("not eligible");
  }

  @Test
  void ineffectiveOrUnknownCacheProperties_areReportedInOneWarning(CapturedOutput log) {
    new Instance(
            REDIS.port(),
            ADOPTED,
            "paddock.defaults.serve-stale-for=1m",
            "paddock.caches.books.fail-safe-for=1m",
            "paddock.caches.books.max-wait=1m",
            "paddock.caches.boks.max-wait=1m")
        .close();
    assertThat(warnings(log)).hasSize(1);
    assertThat(log.getAll())
        .contains(
            "paddock.defaults.serve-stale-for has no effect",
            "paddock.caches.books.fail-safe-for has no effect",
            "paddock.caches.boks.* names no cache")
        .doesNotContain("books.max-wait", "defaults.lease-time");
  }
}
