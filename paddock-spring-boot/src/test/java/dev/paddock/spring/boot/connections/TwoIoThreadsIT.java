/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.resource.ClientResources;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Tests Lettuce with only two I/O threads, as on a two-core machine. Without Paddock, the
 * application's two connections get one thread each, so it can send a blocking command from the
 * thread of a reactive reply. Paddock's connections must not break that.
 *
 * <p>Only Spring Boot 3.5 opens the reactive connection late enough for Paddock's subscription to
 * be opened between the two.
 */
@Tag("ci")
final class TwoIoThreadsIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  @AutoClose("shutdown")
  private final ClientResources resources = ClientResources.builder().ioThreadPoolSize(2).build();

  private Instance start(String... properties) {
    return new Instance(
        redis.port(),
        context -> context.registerBean(ClientResources.class, () -> resources),
        properties);
  }

  private static String ping(Instance app) {
    try (RedisConnection connection =
        app.context.getBean(RedisConnectionFactory.class).getConnection()) {
      return connection.ping();
    }
  }

  private static <T> T afterReactiveReply(Instance app, Supplier<T> blockingCall) {
    return app.context
        .getBean(ReactiveRedisConnectionFactory.class)
        .getReactiveConnection()
        .ping()
        .map(pong -> blockingCall.get())
        .block(Duration.ofSeconds(30));
  }

  private static String lockAndRelease(Instance app) {
    try (Lease lease =
        app.context
            .getBean(LeaseLock.class)
            .tryAcquire("job", LeaseOptions.defaults())
            .orElseThrow()) {
      return lease.name();
    }
  }

  @Test
  void blockingCommand_afterAWaitForAnotherInstance_returns() {
    try (Instance app = start(ADOPTED);
        Instance other = new Instance(redis.port(), ADOPTED)) {
      HeldQuery query = new HeldQuery(() -> "Tides");
      var load = Library.later(() -> other.library.find("1", query));
      query.awaitRuns(1);
      var wait = Library.later(() -> app.library.find("1", query));
      Instance.awaitSubscribers(1, redis);
      query.release();

      assertThat(wait.join()).isEqualTo(load.join());
      assertThat(afterReactiveReply(app, () -> ping(app))).isEqualTo("PONG");
    }
  }

  @Test
  void blockingCommand_withANearCache_returns() {
    try (Instance app = start(ADOPTED, "paddock.caches.books.near-max-entries=10");
        Instance other = new Instance(redis.port(), ADOPTED)) {
      other.library.find("1", () -> "Tides");
      other.awaitIdle();
      ping(app);
      eventually(() -> {
        app.library.find("1", () -> "unused");
        return redis.console().text("INFO", "clients").contains("tracking_clients:1");
      });

      assertThat(afterReactiveReply(app, () -> ping(app))).isEqualTo("PONG");
    }
  }

  /**
   * On Spring Boot 4, lease commands normally share the reactive connection with background puts.
   */
  @Test
  void blockingMissAndWait_onTheThreadOfAReactiveReply_return() {
    try (Instance app = start(ADOPTED);
        Instance other = new Instance(redis.port(), ADOPTED)) {
      afterReactiveReply(app, () -> "opened");
      ping(app);
      assertThat(afterReactiveReply(app, () -> app.library.find("1", () -> "Dunes")))
          .isEqualTo("Dunes");

      HeldQuery query = new HeldQuery(() -> "Tides");
      var load = Library.later(() -> other.library.find("2", query));
      query.awaitRuns(1);
      var wait = Library.later(() -> afterReactiveReply(app, () -> app.library.find("2", query)));
      Instance.awaitSubscribers(1, redis);
      query.release();

      assertThat(wait.join()).isEqualTo(load.join());
      assertThat(query.runs()).isOne();
    }
  }

  @Test
  void commitOfAnEviction_onTheThreadOfAReactiveReply_returns() {
    try (Instance app = start(ADOPTED, "paddock.command-timeout=10m")) {
      afterReactiveReply(app, () -> "opened");
      ping(app);
      app.library.find("1", () -> "old");
      app.awaitIdle();

      afterReactiveReply(
          app,
          () -> {
            Instance.TRANSACTION.executeWithoutResult(status -> app.library.evict("1"));
            return "committed";
          });

      assertThat(app.library.find("1", () -> "new")).isEqualTo("new");
    }
  }

  @Test
  void loadOnTheThreadOfAReactiveReply_stillNoticesAListing() {
    try (Instance app = start(ADOPTED);
        Instance other = new Instance(redis.port(), ADOPTED)) {
      afterReactiveReply(app, () -> "opened");
      ping(app);
      HeldQuery old = new HeldQuery(() -> "old");
      var load = Library.later(() -> afterReactiveReply(app, () -> app.library.sync("1", old)));
      old.awaitRuns(1);
      var late = Library.later(() -> other.library.sync("1", () -> "new"));
      Instance.awaitSubscribers(1, redis);
      redis.console().command("SET", "pdk:adopted:{}:books::pdk:cleared", "E");
      old.release();

      assertThat(load.join()).isEqualTo("old");
      assertThat(late.join()).isEqualTo("new");
    }
  }

  @Test
  void lockAndOwnManager_neverNeedTheThreadOfAReactiveReply() {
    try (Instance app = start()) {
      assertThat(afterReactiveReply(app, () -> "opened")).isEqualTo("opened");
      ping(app);
      lockAndRelease(app);
      app.library.find("1", () -> "Tides");

      assertThat(afterReactiveReply(app, () -> lockAndRelease(app))).isEqualTo("job");
      assertThat(afterReactiveReply(app, () -> app.library.find("1", () -> "lost")))
          .isEqualTo("Tides");
    }
  }
}
