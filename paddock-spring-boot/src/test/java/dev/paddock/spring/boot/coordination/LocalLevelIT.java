/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.coordination;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.Caching;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** A method with a local cache in front of a shared one. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LocalLevelIT {
  private final Map<Object, Object> values = new ConcurrentHashMap<>();
  private volatile Runnable beforeLocalPut = () -> {};

  static class Layered {
    @Caching(
        cacheable = {
          @Cacheable(cacheManager = "local", cacheNames = "near", key = "#p0"),
          @Cacheable(cacheNames = "books", key = "#p0")
        })
    public String find(String id, Library.Query query) {
      return query.get();
    }

    @Caching(
        cacheable = {
          @Cacheable(cacheManager = "local", cacheNames = "near", key = "#p0"),
          @Cacheable(cacheNames = "books", key = "#p0")
        })
    public CompletableFuture<String> future(String id, Library.Query query) {
      return later(query);
    }
  }

  private Instance start(int port, boolean coordinated, CacheManager local) {
    return new Instance(
        port,
        context -> {
          context.register(Layered.class);
          context.registerBean("local", CacheManager.class, () -> local);
          context.registerBean(
              "cacheManager",
              CacheManager.class,
              () ->
                  coordinated
                      ? new HomeMade.Manager(name -> new HomeMade.InMap(name, values))
                      : RedisCacheManager.create(context.getBean(RedisConnectionFactory.class)),
              definition -> definition.setPrimary(true));
        },
        "paddock.caches.books.coordinate=" + coordinated);
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "future", "coordinated"})
  void waiter_fillsItsLocalCache_unlessTheKeyHasChanged(String mode) {
    boolean coordinated = mode.equals("coordinated");
    ConcurrentMapCache near =
        new ConcurrentMapCache("near") {
          @Override
          public void put(Object key, Object value) {
            beforeLocalPut.run();
            super.put(key, value);
          }
        };
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance here = start(redis.port(), coordinated, new ConcurrentMapCacheManager());
        Instance there = start(redis.port(), coordinated, new HomeMade.Manager(name -> near))) {
      BiFunction<String, Runnable, String> localAfterWaiting =
          (id, change) -> {
            beforeLocalPut =
                () -> {
                  beforeLocalPut = () -> {};
                  change.run();
                };
            HeldQuery query = new HeldQuery(() -> "old");
            var load = later(() -> read(mode, here, id, query));
            query.awaitRuns(1);
            var waiter = later(() -> read(mode, there, id, query));
            Instance.awaitWaiters(1, there);
            query.release();
            assertThat(waiter.join()).isEqualTo(load.join());
            return near.get(id, String.class);
          };
      String id = UUID.randomUUID().toString();

      assertThat(localAfterWaiting.apply(id, () -> {})).isEqualTo("old");
      assertThat(localAfterWaiting.apply(id + 1, () -> there.cache("books").evictIfPresent(id + 1)))
          .isNull();
      Runnable replace =
          () -> {
            there.cache("books").evictIfPresent(id + 2);
            there.cache("books").putIfAbsent(id + 2, "new");
          };
      assertThat(localAfterWaiting.apply(id + 2, replace)).isEqualTo("new");
    }
  }

  private static String read(String mode, Instance instance, String id, Library.Query query) {
    Layered layered = instance.context.getBean(Layered.class);
    return mode.equals("future") ? layered.future(id, query).join() : layered.find(id, query);
  }
}
