/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.PaddockCacheManager;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.cache.adopt.CacheExpiry;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.testkit.RedisServerProcess;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.objenesis.SpringObjenesis;

/** Tests applications whose own tests replace a part of the cache with a mock that has no stubs. */
final class MockedCachesIT {
  private static RedisServerProcess redis;

  private final List<String> calls = new CopyOnWriteArrayList<>();

  @EnableCaching
  static class Prices {
    @Cacheable("prices")
    public int find(String item) {
      return 100;
    }

    @CacheEvict("prices")
    public void change(String item) {}
  }

  static class EarlyUser {
    EarlyUser(CacheManager manager) {
      manager.getCache("prices");
    }
  }

  static class OneCacheManager implements CacheManager {
    private final Cache cache;

    OneCacheManager(Cache cache) {
      this.cache = cache;
    }

    @Override
    public Cache getCache(String name) {
      return cache;
    }

    @Override
    public Collection<String> getCacheNames() {
      return List.of();
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    redis.close();
  }

  @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
  private <T> T mock(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, args) -> {
              calls.add(method.getName());
              return switch (method.getName()) {
                case "hashCode" -> System.identityHashCode(self);
                case "equals" -> self == args[0];
                default -> method.getReturnType() == boolean.class ? Boolean.FALSE : null;
              };
            }));
  }

  private static void findAndChange(CacheManager manager, String... properties) {
    Contexts.runner(redis.port())
        .withPropertyValues(properties)
        .withBean(CacheManager.class, () -> manager)
        .withBean(EarlyUser.class)
        .withUserConfiguration(Prices.class)
        .run(context -> {
          assertThat(context.getBean(Prices.class).find("tea")).isEqualTo(100);
          context.getBean(Prices.class).change("tea");
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void mockedCache_getsSpringsCalls(boolean coordinate) {
    findAndChange(
        new OneCacheManager(mock(Cache.class)), "paddock.caches.prices.coordinate=" + coordinate);

    assertThat(calls).containsOnlyOnce("get", "put", "evict");
  }

  @Test
  void mockedCache_isInspected_unlessPaddockIsDisabled() {
    findAndChange(new OneCacheManager(mock(Cache.class)), Instance.WITHOUT_PADDOCK);
    assertThat(calls).containsOnly("getName", "get", "put", "evict");

    findAndChange(new OneCacheManager(mock(Cache.class)));
    assertThat(calls).contains("getNativeCache");
  }

  @Test
  void decoratorWithoutATarget_getsSpringsCalls() {
    Cache decorator =
        new TransactionAwareCacheDecorator(mock(Cache.class)) {
          @Override
          public Cache getTargetCache() {
            return null;
          }
        };
    findAndChange(new OneCacheManager(decorator), "paddock.caches.prices.jitter=0.1");

    assertThat(calls).containsOnlyOnce("get", "put", "evict");
  }

  @Test
  void mockedWriter_getsSpringsCalls() {
    findAndChange(RedisCacheManager.builder(mock(RedisCacheWriter.class)).build());

    assertThat(calls).containsOnlyOnce("get", "put");
  }

  @Test
  void mockInPlaceOfPaddocksOwnManager_getsSpringsCalls() {
    CacheManager manager = new OneCacheManager(mock(Cache.class));
    BeanFactoryPostProcessor override =
        beans -> {
          assertThat(beans.getType("cacheManager")).isEqualTo(PaddockCacheManager.class);
          beans.registerSingleton("cacheManager", manager);
        };

    Contexts.runner(redis.port())
        .withBean(BeanFactoryPostProcessor.class, () -> override)
        .withUserConfiguration(Prices.class)
        .run(context -> assertThat(context.getBean(Prices.class).find("tea")).isEqualTo(100));

    assertThat(calls).containsOnlyOnce("get", "put");
  }

  @Test
  void mockedFactory_getsCallsAtStartup_unlessPaddockIsDisabled() {
    ApplicationContextRunner runner =
        Contexts.runner(redis.port())
            .withPropertyValues("spring.cache.type=redis")
            .withBean(RedisConnectionFactory.class, () -> mock(RedisConnectionFactory.class))
            .withUserConfiguration(Prices.class);

    runner
        .withPropertyValues("paddock.enabled=false")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(calls).doesNotContain("getConnection");

    runner.run(context -> {
      assertThat(context).hasNotFailed();
      eventually(() -> calls.contains("getConnection"));
    });
  }

  @Test
  void mockedRedisCache_hasNoExpiryToReport() {
    CacheManager manager = new OneCacheManager(new SpringObjenesis().newInstance(RedisCache.class));

    assertThat(CacheExpiry.configuredExpiries(List.of(new CacheGraph(manager)), name -> name))
        .isEmpty();
  }

  @Test
  void cacheWithoutAName_doesNotStopTheEndpointsEviction() {
    CacheManager mocked = new OneCacheManager(new SpringObjenesis().newInstance(RedisCache.class));
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(RedisCacheManager::create)
                .andThen(context -> addSecondManager(context, mocked)))) {
      app.library.find("1", () -> "wrong");
      app.awaitIdle();

      var response =
          new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of)
              .invalidate("books", "1", null, null);

      assertThat(response.getStatus()).as("%s", response.getBody()).isEqualTo(204);
      assertThat(redis.console().command("EXISTS", "books::1")).isEqualTo(0L);
    }
  }

  /** Adds a manager on Redis that has only mocked caches, so a search by name must visit them. */
  private static void addSecondManager(GenericApplicationContext context, CacheManager mocked) {
    context.getBeanDefinition("cacheManager").setPrimary(true);
    context.registerBean(
        "second",
        CacheManager.class,
        () ->
            new CompositeCacheManager(
                RedisCacheManager.create(context.getBean(RedisConnectionFactory.class)), mocked));
  }
}
