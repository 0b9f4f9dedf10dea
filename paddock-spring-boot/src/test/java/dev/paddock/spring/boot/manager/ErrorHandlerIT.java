/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;
import org.springframework.context.annotation.Configuration;

/**
 * Tests which errors reach the application's error handler, and direct cache calls from several
 * instances.
 */
final class ErrorHandlerIT {
  static class Posts {
    private final AtomicInteger loads = new AtomicInteger();

    public AtomicInteger loads() {
      return loads;
    }

    @Cacheable("posts")
    public String find(long id) {
      loads.incrementAndGet();
      if (id < 0) {
        throw new IllegalStateException("no post " + id);
      }
      return "post " + id;
    }

    @CachePut(cacheNames = "posts", key = "#p0")
    public String save(long id) {
      return "saved " + id;
    }

    @CacheEvict("posts")
    public void delete(long id) {}

    @CacheEvict(cacheNames = "posts", allEntries = true)
    public void deleteAll() {}
  }

  /** An error handler that records and swallows every error. */
  @Configuration(proxyBeanMethods = false)
  static class Lenient implements CachingConfigurer {
    static final List<String> ASKED = new CopyOnWriteArrayList<>();

    @Override
    public CacheErrorHandler errorHandler() {
      return new SimpleCacheErrorHandler() {
        @Override
        public void handleCacheGetError(RuntimeException error, Cache cache, Object key) {
          ASKED.add("get");
        }

        @Override
        public void handleCachePutError(
            RuntimeException error, Cache cache, Object key, @Nullable Object value) {
          ASKED.add("put");
        }

        @Override
        public void handleCacheEvictError(RuntimeException error, Cache cache, Object key) {
          ASKED.add("evict");
        }

        @Override
        public void handleCacheClearError(RuntimeException error, Cache cache) {
          ASKED.add("clear");
        }
      };
    }
  }

  @Test
  void errorHandler_getsFailedWrites_butNotFailedReadsOrMethodExceptions() {
    RedisServerProcess redis = RedisServerProcess.start();
    Contexts.runner(redis.port())
        .withBean(Posts.class)
        .withUserConfiguration(Lenient.class)
        .run(context -> {
          Posts posts = context.getBean(Posts.class);
          assertThatThrownBy(() -> posts.find(-1)).hasMessage("no post -1");
          assertThat(posts.loads()).as("calls of a method that fails").hasValue(1);
          redis.close();
          assertThat(posts.find(1)).isEqualTo("post 1");
          assertThat(Lenient.ASKED).isEmpty();
          assertThat(posts.save(1)).isEqualTo("saved 1");
          posts.delete(1);
          posts.deleteAll();
          assertThat(Lenient.ASKED).containsExactly("put", "evict", "clear");
        });
  }

  @Test
  void getWithCallable_inTwoApplications_loadsOnce() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Contexts.runner(redis.port())
          .run(here ->
              Contexts.runner(redis.port())
                  .run(there ->
                      loadTogether(
                          List.of(
                              here.getBean(CacheManager.class),
                              there.getBean(CacheManager.class)))));
    }
  }

  private static void loadTogether(List<CacheManager> managers) throws Exception {
    AtomicInteger loads = new AtomicInteger();
    CompletableFuture<Boolean> gate = new CompletableFuture<>();
    Callable<String> loader =
        () -> {
          loads.incrementAndGet();
          gate.get(60, TimeUnit.SECONDS);
          return "loaded";
        };
    int callers = 10;
    ExecutorService pool = Executors.newFixedThreadPool(callers);
    try {
      CountDownLatch asking = new CountDownLatch(callers);
      List<Future<@Nullable String>> answers = new ArrayList<>();
      for (int i = 0; i < callers; i++) {
        Cache cache = requireNonNull(managers.get(i % 2).getCache("byHand"));
        answers.add(
            pool.submit(() -> {
              asking.countDown();
              return cache.get("k", loader);
            }));
      }
      assertThat(asking.await(60, TimeUnit.SECONDS)).isTrue();
      gate.complete(true);
      for (Future<@Nullable String> answer : answers) {
        assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo("loaded");
      }
      assertThat(loads).hasValue(1);
    } finally {
      pool.shutdownNow();
    }
  }
}
