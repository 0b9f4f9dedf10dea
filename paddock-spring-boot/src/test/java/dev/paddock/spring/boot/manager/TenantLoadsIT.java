/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.TENANT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.core.task.TaskDecorator;
import org.springframework.data.redis.cache.CacheKeyPrefix;
import org.springframework.data.redis.cache.RedisCacheConfiguration;

/** Tests a thread-local tenant in caches whose options move blocking loads to the executor. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class TenantLoadsIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  private static final String LOAD_TIMEOUT = "paddock.defaults.hard-load-timeout=25s";
  private static final CacheKeyPrefix BY_TENANT = name -> TENANT.get();

  private final String id = UUID.randomUUID().toString();
  private final AtomicInteger decoratorRuns = new AtomicInteger();

  private Runnable withTenant(Runnable task) {
    String tenant = TENANT.get();
    return () -> {
      decoratorRuns.incrementAndGet();
      TENANT.set(tenant);
      try {
        task.run();
      } finally {
        TENANT.remove();
      }
    };
  }

  private Instance start(String... properties) {
    return new Instance(
        redis.port(),
        context -> {
          context.registerBean(
              RedisCacheConfiguration.class,
              () -> RedisCacheConfiguration.defaultCacheConfig().computePrefixWith(BY_TENANT));
          context.registerBean(TaskDecorator.class, () -> this::withTenant);
        },
        properties);
  }

  private static <T> T as(String tenant, Supplier<T> task) {
    TENANT.set(tenant);
    try {
      return task.get();
    } finally {
      TENANT.remove();
    }
  }

  /** Returns a query that tells its tenant, and whether it has left the current thread. */
  private static Library.Query tenantAndThread() {
    Thread caller = Thread.currentThread();
    return () -> TENANT.get() + (Thread.currentThread().equals(caller) ? " here" : " elsewhere");
  }

  @Test
  void decorator_carriesTheTenantToEachKindOfLoad_andRunsOnce() {
    try (Instance app = start(LOAD_TIMEOUT)) {
      assertThat(as("north", () -> app.library.find(id, tenantAndThread())))
          .isEqualTo("north elsewhere");
      assertThat(decoratorRuns).hasValue(1);
      assertThat(as("north", () -> app.library.twoCaches(id + "t", tenantAndThread())))
          .isEqualTo("north elsewhere");
      for (Library.Shape shape : Library.Shape.values()) {
        if (shape.isBlocking()) {
          String tenant = shape.name();
          assertThat(as(tenant, () -> shape.read(app.library, id, tenantAndThread())))
              .isEqualTo(tenant + " elsewhere");
          assertThat(as(tenant, () -> shape.read(app.library, id, () -> "again")))
              .isEqualTo(tenant + " elsewhere");
        }
      }
    }
  }

  @Test
  void directCall_getsItsTenant_andKeepsItsCheckedException() {
    try (Instance app = start(LOAD_TIMEOUT)) {
      assertThat(as("north", () -> app.cache("books").get(id, tenantAndThread()::get)))
          .isEqualTo("north elsewhere");

      IOException failure = new IOException("down");
      Callable<String> failing =
          () -> {
            throw failure;
          };
      assertThatThrownBy(() -> app.cache("books").get(id, failing)).hasCause(failure);
    }
  }

  @Test
  @SuppressWarnings("unchecked")
  void backgroundRefresh_getsItsCallersTenant() {
    try (Instance app =
        start("paddock.defaults.serve-stale-for=1h", "paddock.defaults.background-refresh=true")) {
      var engine = (dev.paddock.Cache<Object, Object>) app.cache("books").getNativeCache();
      Supplier<String> read = () -> as("north", () -> app.library.find(id, tenantAndThread()));
      as(
          "north",
          () -> {
            app.library.find(id, () -> "stale");
            engine.expire(id);
            return true;
          });
      app.awaitIdle();

      assertThat(read.get()).isEqualTo("stale");
      eventually(() -> !read.get().equals("stale"));

      assertThat(as("north", () -> app.cache("books").get(id, String.class)))
          .isEqualTo("north elsewhere");
    }
  }
}
