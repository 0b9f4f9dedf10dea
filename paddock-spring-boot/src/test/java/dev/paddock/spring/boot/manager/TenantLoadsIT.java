/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.TENANT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.TaskDecorator;
import org.springframework.data.redis.cache.CacheKeyPrefix;
import org.springframework.data.redis.cache.RedisCacheConfiguration;

/** Tests a thread-local tenant in caches whose options move blocking loads to the executor. */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class TenantLoadsIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  private static final String LOAD_TIMEOUT = "paddock.defaults.hard-load-timeout=25s";
  private static final String WARNING = "cache \"books\": some loads run on their caller's thread";
  private static final CacheKeyPrefix BY_TENANT = name -> TENANT.get();

  private final String id = UUID.randomUUID().toString();

  private static Instance start(
      CacheKeyPrefix prefix, TaskDecorator decorator, String... properties) {
    return new Instance(
        redis.port(),
        context -> {
          context.registerBean(
              RedisCacheConfiguration.class,
              () -> RedisCacheConfiguration.defaultCacheConfig().computePrefixWith(prefix));
          context.registerBean(TaskDecorator.class, () -> decorator);
        },
        properties);
  }

  private static Instance startLosingTenants(CacheKeyPrefix prefix, String... properties) {
    return start(prefix, task -> task, properties);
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
  void loadThatWouldLoseItsTenant_runsOnItsCallersThread_andIsStored(CapturedOutput log) {
    try (Instance app = startLosingTenants(BY_TENANT, LOAD_TIMEOUT)) {
      for (Library.Shape shape : Library.Shape.values()) {
        if (shape.isBlocking()) {
          String tenant = shape.name();
          assertThat(as(tenant, () -> shape.read(app.library, id, tenantAndThread())))
              .isEqualTo(tenant + " here");
          assertThat(as(tenant, () -> shape.read(app.library, id, () -> "again")))
              .isEqualTo(tenant + " here");
        }
      }
      assertThat(as("direct", () -> app.cache("books").get(id, tenantAndThread()::get)))
          .isEqualTo("direct here");
      // The default tenant loses nothing on the executor, so it keeps its timeout.
      assertThat(app.library.find(id, tenantAndThread())).isEqualTo("none elsewhere");
    }
    assertThat(log.getAll()).containsOnlyOnce(WARNING);
  }

  @Test
  @Tag("ci")
  void prefixThatThrowsWithoutATenant_movesTheLoadToo_andAHerdStillLoadsOnce() {
    CacheKeyPrefix strict =
        name -> {
          if (TENANT.get().equals("none")) {
            throw new IllegalStateException("no tenant");
          }
          return TENANT.get();
        };
    try (Instance app = startLosingTenants(strict, LOAD_TIMEOUT)) {
      HeldQuery query = new HeldQuery(TENANT::get);
      var calls =
          Instance.herd(6, query, library -> as("north", () -> library.find(id, query)), app);
      query.release();

      assertThat(calls).extracting(CompletableFuture::join).containsOnly("north");
      assertThat(query.runs()).isOne();
    }
  }

  @Test
  @SuppressWarnings("unchecked")
  void backgroundRefreshThatWouldLoseItsTenant_isLeftToTheNextCaller(CapturedOutput log) {
    try (Instance app =
        startLosingTenants(
            BY_TENANT,
            "paddock.defaults.serve-stale-for=1h",
            "paddock.defaults.background-refresh=true")) {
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
      // Callers get the stale value until the dropped refresh has released its lease.
      eventually(() -> !read.get().equals("stale"));

      assertThat(as("north", () -> app.cache("books").get(id, String.class)))
          .isEqualTo("north here");
    }
    assertThat(log.getAll()).containsOnlyOnce(WARNING);
  }

  @Test
  void decoratorThatLosesTheTenantOnce_movesOnlyThatLoad() {
    AtomicBoolean carries = new AtomicBoolean(true);
    TaskDecorator decorator =
        task -> {
          String tenant = carries.get() ? TENANT.get() : "none";
          return () ->
              as(
                  tenant,
                  () -> {
                    task.run();
                    return true;
                  });
        };
    try (Instance app = start(BY_TENANT, decorator, LOAD_TIMEOUT)) {
      for (boolean carried : List.of(true, false, true)) {
        carries.set(carried);
        String key = UUID.randomUUID().toString();

        assertThat(as("north", () -> app.library.find(key, tenantAndThread())))
            .isEqualTo(carried ? "north elsewhere" : "north here");
      }
    }
  }

  @Test
  void directCall_withAFixedPrefix_getsItsTenant_andKeepsItsCheckedException() {
    TaskDecorator decorator =
        task -> {
          String tenant = TENANT.get();
          return () -> {
            TENANT.set(tenant);
            task.run();
          };
        };
    try (Instance app =
        new Instance(
            redis.port(),
            context -> context.registerBean(TaskDecorator.class, () -> decorator),
            LOAD_TIMEOUT)) {
      assertThat(as("north", () -> app.cache("books").get(id, tenantAndThread()::get)))
          .isEqualTo("north elsewhere");

      IOException failure = new IOException("down");
      Callable<String> failing =
          () -> {
            throw failure;
          };
      assertThatThrownBy(() -> app.cache("books").get(id + "x", failing)).hasCause(failure);
    }
  }

  @Test
  void decoratorThatCarriesTheTenant_runsOnce_andKeepsTheLoadOnTheExecutor() {
    AtomicInteger runs = new AtomicInteger();
    TaskDecorator decorator =
        task -> {
          String tenant = TENANT.get();
          return () -> {
            runs.incrementAndGet();
            TENANT.set(tenant);
            try {
              task.run();
            } finally {
              TENANT.remove();
            }
          };
        };
    try (Instance app = start(BY_TENANT, decorator, LOAD_TIMEOUT)) {
      // No decorator applies to a direct call, which must not move the methods' loads with it.
      assertThat(as("north", () -> app.cache("books").get(id + "d", tenantAndThread()::get)))
          .isEqualTo("north here");

      assertThat(as("north", () -> app.library.find(id, tenantAndThread())))
          .isEqualTo("north elsewhere");
      assertThat(runs).hasValue(1);
      assertThat(as("north", () -> app.library.twoCaches(id + "t", tenantAndThread())))
          .isEqualTo("north elsewhere");
    }
  }
}
