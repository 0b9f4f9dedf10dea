/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.redis.FactoryAddress;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.Lifecycle;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A connection factory whose database the application changes while it runs. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class RepointedFactoryIT {
  private final RedisServerProcess redis = RedisServerProcess.start();

  @AfterEach
  void stop() {
    redis.close();
  }

  private void repoint(Instance app, int database) {
    repoint(app, redis.port(), database);
  }

  private static void repoint(Instance app, int port, int database) {
    var factory = app.context.getBean(RedisConnectionFactory.class);
    ((Lifecycle) factory).stop();
    FactoryAddress.standaloneOrDefault(factory).setPort(port);
    FactoryAddress.standaloneOrDefault(factory).setDatabase(database);
    if (factory instanceof JedisConnectionFactory jedis) {
      // Without this call, a restarted Jedis factory keeps its old database.
      jedis.afterPropertiesSet();
    }
    ((Lifecycle) factory).start();
  }

  @Test
  void factorySwitchedToAnotherDatabase_newCallersDoNotWaitForLoadsInTheOldOne() {
    try (Instance app = new Instance(redis.port(), Instance.ADOPTED)) {
      var aside =
          app.context
              .getBean(CacheAsideFactory.class)
              .create("users", app.context.getBean(StringRedisTemplate.class));
      List<Function<Library.Query, String>> reads =
          List.of(
              query -> app.library.find("1", query),
              query -> app.cache("books").get("2", query::get),
              query -> aside.get("menu", Duration.ofMinutes(1), query::get));
      HeldQuery old = new HeldQuery(() -> "old");
      var loads = reads.stream().map(read -> later(() -> read.apply(old))).toList();
      old.awaitRuns(3);
      var waiters = reads.stream().map(read -> later(() -> read.apply(old))).toList();
      Instance.awaitWaiters(3, app);

      repoint(app, 1);
      for (var read : reads) {
        assertThat(later(() -> read.apply(() -> "new")))
            .succeedsWithin(Duration.ofSeconds(20))
            .isEqualTo("new");
      }
      old.release();
      loads.forEach(load -> assertThat(load.join()).isEqualTo("old"));
      waiters.forEach(waiter -> assertThat(waiter.join()).isEqualTo("old"));
      Instance.assertHerdLoadsOnce(Shape.PLAIN, app);

      // A second database change within a minute must not create another Paddock object.
      List<Paddock> engines = ProtectionContext.engines(app.context.getBeanFactory());
      repoint(app, 2);
      for (var read : reads) {
        assertThat(read.apply(() -> "third")).isEqualTo("third");
      }
      assertThat(ProtectionContext.engines(app.context.getBeanFactory())).isEqualTo(engines);
    }
  }

  @Test
  void databaseChangedWithoutARestart_withTheOutbox_sharesNoLoadOfTheOldOne() throws SQLException {
    var database =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    try (Instance app =
        new Instance(
            redis.port(),
            beans -> beans.registerBean(DataSource.class, () -> database),
            Instance.ADOPTED,
            "spring.data.redis.client-type=jedis",
            "paddock.outbox.enabled=true")) {
      HeldQuery old = new HeldQuery(() -> "old");
      var load = later(() -> app.library.find("1", old));
      old.awaitRuns(1);

      app.context.getBean(JedisConnectionFactory.class).getStandaloneConfiguration().setDatabase(1);
      assertThat(later(() -> app.library.find("1", () -> "new")))
          .succeedsWithin(Duration.ofSeconds(20))
          .isEqualTo("new");
      assertThat(app.library.find("1", () -> "miss")).isEqualTo("new");
      app.cache("books").evict("1");
      assertThat(app.library.find("1", () -> "evicted")).isEqualTo("evicted");
      old.release();
      assertThat(load.join()).isEqualTo("old");
    }
  }

  @ParameterizedTest
  @CsvSource({"lettuce,false", "lettuce,true", "jedis,false"})
  @ExtendWith(OutputCaptureExtension.class)
  void paddocksCacheManager_factoryRepointed_stopsCachingAndWritesToTheNewTarget(
      String client, boolean otherServer, CapturedOutput log) {
    try (RedisServerProcess other = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(),
                "spring.data.redis.client-type=" + client,
                "paddock.defaults.near-max-entries=10",
                "paddock.defaults.near-time-to-live=1m");
        Instance north = new Instance(redis.port());
        Instance south =
            otherServer
                ? new Instance(other.port())
                : new Instance(redis.port(), "spring.data.redis.database=1")) {
      for (String id : List.of("read", "put", "evicted")) {
        app.library.find(id, () -> "north");
        assertThat(app.library.find(id, () -> "miss")).isEqualTo("north");
        south.library.find(id, () -> "south");
      }
      HeldQuery old = new HeldQuery(() -> "north");
      var load = later(() -> app.library.find("loading", old));
      old.awaitRuns(1);

      repoint(app, otherServer ? other.port() : redis.port(), otherServer ? 0 : 1);

      assertThat(app.cache("books").get("read")).isNull();
      for (Shape shape : Shape.values()) {
        assertThat(shape.read(app.library, "read", () -> "own")).isEqualTo("own");
      }
      assertThat(app.library.find("loading", () -> "own")).isEqualTo("own");
      assertThat(log).containsOnlyOnce("another server or database now");
      old.release();
      assertThat(load.join()).isEqualTo("north");
      assertThat(south.cache("books").get("loading")).isNull();

      app.library.save("put", "saved");
      app.library.evict("evicted");
      assertThat(south.library.find("put", () -> "saved")).isEqualTo("saved");
      assertThat(south.cache("books").get("evicted")).isNull();
      assertThat(south.cache("books").get("read")).isNotNull();
      app.library.evictAll();
      Instance.eventually(() -> south.cache("books").get("read") == null);
      for (String id : List.of("read", "put", "evicted")) {
        assertThat(north.library.find(id, () -> "miss")).isEqualTo("north");
      }
    }
  }

  @Test
  void paddocksCacheManager_oldServerDown_retriesAFailedClearOnTheNewServer() {
    try (RedisServerProcess other = RedisServerProcess.start();
        Instance app = new Instance(redis.port());
        Instance south = new Instance(other.port())) {
      south.library.find("1", () -> "south");
      other.console().command("ACL", "SETUSER", "default", "-eval", "-evalsha");
      repoint(app, other.port(), 0);
      redis.close();

      assertThatThrownBy(() -> app.cache("books").clear()).isInstanceOf(StoreException.class);
      other.console().command("ACL", "SETUSER", "default", "+@all");

      Instance.eventually(() ->
          south.library.find("1", () -> "cleared").equals("cleared")
              && ((Cache<?, ?>) app.cache("books").getNativeCache()).queuedInvalidations() == 0);
    }
  }

  @Test
  void failedEviction_isNotRetriedOnTheNewServer() {
    try (RedisServerProcess other = RedisServerProcess.start();
        Instance app =
            new Instance(redis.port(), Instance.ADOPTED, "spring.data.redis.client-type=jedis")) {
      other.console().command("SET", "books::1", "theirs");
      redis.console().command("ACL", "SETUSER", "default", "-del", "-unlink");
      assertThatThrownBy(() -> app.cache("books").evict("1"))
          .isInstanceOf(DataAccessException.class);

      var factory = app.context.getBean(JedisConnectionFactory.class);
      factory.stop();
      factory.getStandaloneConfiguration().setPort(other.port());
      factory.start();
      // Shutdown retries the pending eviction.
      app.context.close();
      assertThat(other.console().command("EXISTS", "books::1")).isEqualTo(1L);
    }
  }
}
