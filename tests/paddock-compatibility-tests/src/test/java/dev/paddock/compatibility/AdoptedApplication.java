/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.serializer.SerializationException;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** An application that caches with Spring's own Redis cache manager, which Paddock adopts. */
final class AdoptedApplication implements AdoptedOperations, AutoCloseable {
  @EnableAutoConfiguration
  @EnableCaching
  @Import(Products.class)
  static class Beans implements CachingConfigurer {
    /** Treats an unreadable value as a miss, and hides no other error. */
    @Override
    public CacheErrorHandler errorHandler() {
      return new SimpleCacheErrorHandler() {
        @Override
        public void handleCacheGetError(RuntimeException error, Cache cache, Object key) {
          if (!(error instanceof SerializationException)) {
            throw error;
          }
        }
      };
    }
  }

  private record Load(CompletableFuture<String> source, CompletableFuture<String> call) {}

  final ConfigurableApplicationContext context;
  final Products products;

  /** Replaces {@link #products} if the application uses cache-aside, and is null otherwise. */
  private final AsideProducts aside;

  private final ExecutorService callers = Executors.newCachedThreadPool();
  private final Deque<Load> loads = new ArrayDeque<>();

  AdoptedApplication(SpringApplicationBuilder builder) {
    context = builder.run();
    products = context.getBean(Products.class);
    aside = context.getBeanProvider(AsideProducts.class).getIfAvailable();
  }

  static SpringApplicationBuilder on(String redisUri) {
    return withoutCacheType(redisUri).properties("spring.cache.type=redis");
  }

  /** Configures the application with leases so long that none expires during a test. */
  static SpringApplicationBuilder withoutCacheType(String redisUri) {
    return new SpringApplicationBuilder(Beans.class)
        .properties(
            "spring.data.redis.url=" + redisUri,
            "spring.cache.redis.time-to-live=1h",
            "paddock.defaults.lease-time=5m",
            "paddock.defaults.max-load-time=1h",
            "paddock.caches.cooling.cool-down=1h",
            "paddock.load-limits.database.permits=2",
            "paddock.load-limits.database.lease-time=1m",
            "paddock.caches.limited.load-limit=database",
            "paddock.caches.impatient.load-limit=database",
            "paddock.caches.impatient.max-wait=1s",
            "paddock.caches.queued.load-limit=database",
            "paddock.caches.queued.max-wait=1s",
            "paddock.caches.refreshed.time-to-live=2m",
            "paddock.caches.refreshed.early-refresh-at=0.01");
  }

  /**
   * Turns hedging off for the caches that test what ends a caller's wait for a lease. On a slow
   * machine, a hedge would otherwise end the wait first.
   */
  static SpringApplicationBuilder withPatientWaiters(SpringApplicationBuilder builder) {
    return builder.properties(
        "paddock.caches.products.adaptive-waiting=false",
        "paddock.caches.refreshed.adaptive-waiting=false");
  }

  static SpringApplicationBuilder withOutbox(
      SpringApplicationBuilder builder, DataSource database) {
    return builder
        .properties("paddock.outbox.enabled=true", "spring.application.name=shop")
        .initializers((GenericApplicationContext context) -> {
          context.registerBean(DataSource.class, () -> database);
          context.registerBean(
              JdbcTransactionManager.class, () -> new JdbcTransactionManager(database));
        });
  }

  private String call(String method, String key, Supplier<CompletableFuture<String>> source) {
    if (aside != null) {
      return aside.get(key, source);
    }
    return switch (method) {
      case "blocking" -> products.blocking(key, source);
      case "sync" -> products.sync(key, source);
      case "future" -> products.future(key, source).join();
      case "syncFuture" -> products.syncFuture(key, source).join();
      case "unlessNull" -> products.unlessNull(key, source);
      case "withHedging" -> products.withHedging(key, source);
      case "withHedgingAndLoadLimit" -> products.withHedgingAndLoadLimit(key, source);
      case "withEarlyRefresh" -> products.withEarlyRefresh(key, source);
      case "withCoolDown" -> products.withCoolDown(key, source);
      case "withLoadLimit" -> products.withLoadLimit(key, source);
      case "withLoadLimitAndShortWait" -> products.withLoadLimitAndShortWait(key, source);
      default -> throw new IllegalArgumentException(method);
    };
  }

  @Override
  public String get(String method, String key, String value) {
    return await(getAsync(method, key, value));
  }

  CompletableFuture<String> getAsync(String method, String key, String value) {
    return callAsync(method, key, () -> completedFuture(value));
  }

  CompletableFuture<String> callAsync(
      String method, String key, Supplier<CompletableFuture<String>> source) {
    return CompletableFuture.supplyAsync(() -> call(method, key, source), callers);
  }

  @Override
  public void startLoad(String method, String key) {
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    CompletableFuture<String> source = new CompletableFuture<>();
    Supplier<CompletableFuture<String>> gate =
        () -> {
          started.complete(true);
          return source;
        };
    var call = callAsync(method, key, gate);
    loads.push(new Load(source, call));
    await(CompletableFuture.anyOf(started, call));
    if (!started.isDone()) {
      throw new AssertionError("the call returned " + call.join() + " without running its method");
    }
  }

  @Override
  public String finishLoad(String value) {
    Load load = loads.pop();
    load.source.complete(value);
    return await(load.call);
  }

  @Override
  public void failLoad() {
    failLoad(new IOException("the source is down"));
  }

  void failLoad(Exception failure) {
    Load load = loads.pop();
    load.source.completeExceptionally(failure);
    assertThatThrownBy(() -> await(load.call)).hasRootCause(failure);
  }

  /** Returns the number of misses in the cache "products". */
  double misses() {
    Iterable<Measurement> counts =
        context
            .getBean(MeterRegistry.class)
            .get("cache.gets")
            .tags("cache", "products", "result", "miss")
            .meter()
            .measure();
    return counts.iterator().next().getValue();
  }

  private static <T> T await(CompletableFuture<T> future) {
    return future.orTimeout(Application.TIMEOUT.toSeconds(), SECONDS).join();
  }

  @Override
  public void put(String key, String value) {
    if (aside == null) {
      products.put(key, value);
    } else {
      aside.put(key, value);
    }
  }

  @Override
  public void evict(String key) {
    if (aside == null) {
      products.evict(key);
    } else {
      aside.evict(key);
    }
  }

  @Override
  public void clear() {
    products.clear();
  }

  @Override
  public void close() {
    loads.forEach(load -> load.source.cancel(false));
    callers.shutdownNow();
    context.close();
  }
}
