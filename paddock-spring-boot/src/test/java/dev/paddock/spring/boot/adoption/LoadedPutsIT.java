/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.CacheWrapper;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.testkit.RedisServerProcess;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Tests puts of loaded values that fail, go to another key, or take a writer's lock. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class LoadedPutsIT {
  private static final String WITHOUT_NULLS = "spring.cache.redis.cache-null-values=false";

  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  private final String id = UUID.randomUUID().toString();

  static class Searches {
    @Cacheable(cacheNames = "books", key = "#p0")
    public String search(StringBuilder term) {
      return term.append('*').toString();
    }
  }

  static class PlaceholderOnError implements CachingConfigurer {
    @Override
    public CacheErrorHandler errorHandler() {
      return new SimpleCacheErrorHandler() {
        @Override
        public void handleCachePutError(
            RuntimeException error, Cache cache, Object key, @Nullable Object value) {
          cache.put(key, "placeholder");
        }
      };
    }
  }

  private static @Nullable String cached(Instance app, String key) {
    app.awaitIdle();
    return app.cache("books").get(key, String.class);
  }

  private void loadAndPutTwiceInOneTransaction(Instance app, Runnable load) {
    TRANSACTION.executeWithoutResult(status -> {
      load.run();
      app.library.save(id, "first");
      app.cache("books").put(id, "second");
    });
  }

  @Test
  void failedPut_inATransaction_leavesTheKeysNextPutAlone() {
    try (Instance app =
        new Instance(
            redis.port(), beans -> beans.register(LenientErrors.class), ADOPTED, WITHOUT_NULLS)) {
      loadAndPutTwiceInOneTransaction(app, () -> app.library.find(id, () -> null));

      assertThat(cached(app, id)).isEqualTo("second");
    }
  }

  @Test
  void methodThatChangesItsKey_inATransaction_leavesTheOldKeysNextPutAlone() {
    try (Instance app =
        new Instance(redis.port(), beans -> beans.register(Searches.class), ADOPTED)) {
      Searches searches = app.context.getBean(Searches.class);
      loadAndPutTwiceInOneTransaction(app, () -> searches.search(new StringBuilder(id)));

      assertThat(cached(app, id)).isEqualTo("second");
    }
  }

  @Test
  void putThatTheErrorHandlerRepeats_isStored_unlessTheKeyWasEvictedDuringTheLoad() {
    try (Instance app =
        new Instance(
            redis.port(),
            beans -> beans.register(PlaceholderOnError.class),
            ADOPTED,
            WITHOUT_NULLS)) {
      app.library.find(id + "kept", () -> null);
      app.library.find(
          id,
          () -> {
            later(() -> app.cache("books").evictIfPresent(id)).join();
            return null;
          });

      assertThat(cached(app, id + "kept")).isEqualTo("placeholder");
      assertThat(cached(app, id)).isNull();
    }
  }

  private static CacheManager managerThatKeepsCopies(RedisConnectionFactory factory) {
    return new RedisCacheManager(
        RedisCacheWriter.nonLockingRedisCacheWriter(factory),
        RedisCacheConfiguration.defaultCacheConfig()) {
      @Override
      protected Cache decorateCache(Cache target) {
        return new TransactionAwareCacheDecorator(target) {
          @Override
          public void put(Object key, @Nullable Object value) {
            target.put(key + ":copy", value);
            super.put(key, value);
          }
        };
      }
    };
  }

  @Test
  void deferredPut_ofACacheThatWritesACopyImmediately_yieldsToAnEviction() {
    try (Instance app =
        new Instance(redis.port(), Instance.manager(LoadedPutsIT::managerThatKeepsCopies))) {
      TRANSACTION.executeWithoutResult(status -> {
        app.library.find(id, () -> "old");
        later(() -> app.cache("books").evictIfPresent(id)).join();
      });

      assertThat(cached(app, id + ":copy")).isEqualTo("old");
      assertThat(cached(app, id)).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deferredPut_behindAWrapperThatThrowsOrWritesACopy_yieldsToAnEviction(boolean throwing) {
    Function<RedisConnectionFactory, CacheManager> manager =
        factory -> {
          CacheManager aware = RedisCacheManager.builder(factory).transactionAware().build();
          return new HomeMade.Manager(name ->
              new CacheWrapper(aware.getCache(name)) {
                @Override
                public void put(Object key, @Nullable Object value) {
                  super.put(key, value);
                  if (throwing) {
                    throw new IllegalStateException("the broker is down");
                  }
                  ((TransactionAwareCacheDecorator) aware.getCache("spare"))
                      .getTargetCache()
                      .put(key, value);
                }
              });
        };
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(manager).andThen(beans -> beans.register(LenientErrors.class)))) {
      TRANSACTION.executeWithoutResult(status -> {
        app.library.find(id, () -> "old");
        later(() -> app.cache("books").evictIfPresent(id)).join();
      });

      assertThat(cached(app, id)).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void backgroundPut_ofALockingWriter_isNotOvertakenByAnEvictionOrClear(boolean clearing) {
    Instance.assumeBackgroundPuts();
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(factory ->
                RedisCacheManager.builder(RedisCacheWriter.lockingRedisCacheWriter(factory))
                    .build()))) {
      for (int round = 0; round < 20; round++) {
        String key = id + round;
        // A method that also has a @CachePut is not protected, so it puts without a lease. The
        // pause keeps that put from getting its lock before the eviction is on its way.
        app.library.findAndPut(
            key,
            () -> {
              redis.console().command("CLIENT", "PAUSE", 60_000, "WRITE");
              return "old";
            });
        if (clearing) {
          app.cache("books").clear();
        } else {
          app.library.evict(key);
        }
        redis.console().command("CLIENT", "UNPAUSE");
        app.awaitIdle();
        eventually(() -> redis.console().command("EXISTS", "books~lock").equals(0L));

        assertThat(cached(app, key)).isNull();
      }
    }
  }
}
