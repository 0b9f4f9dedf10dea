/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.connections.GuardedRedis.Topology;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.Redisson;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.cache.adopt.watch.ClientWatcher;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.Lifecycle;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.ClassUtils;

/** Tests that running loads learn of the deletes and listings of the application's template. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Timeout(120)
final class WatchedClientsIT {
  private static final String UNWATCHED = "so confirm-loads defaults to always";

  /** A hedged load would repair the key, even if Paddock had missed the command. */
  private static final String NO_HEDGES = "paddock.defaults.adaptive-waiting=false";

  /** Before Spring Data Redis 4.1, Jedis may have no pool. */
  private static final boolean HAS_CLASSIC_JEDIS =
      !ClassUtils.hasMethod(JedisConnectionFactory.class, "isUseUnifiedJedis");

  @ParameterizedTest
  @EnumSource(
      names = {
        "LETTUCE_PROPERTIES",
        "LETTUCE_PROPERTIES_CLUSTER",
        "LETTUCE_PROPERTIES_SENTINEL",
        "LETTUCE_SENTINEL_READ_FROM",
        "JEDIS_PROPERTIES",
        "JEDIS_PROPERTIES_CLUSTER",
        "JEDIS_PROPERTIES_SENTINEL",
        "JEDIS_SENTINEL_POOL"
      })
  void templateDeleteListingAndExists_duringALoad_leaveNoOldRow(
      FactoryRecipe recipe, CapturedOutput log) {
    try (GuardedRedis redis = new GuardedRedis(recipe.topology);
        Instance app = start(recipe, redis)) {
      StringRedisTemplate template = Templates.plain(app);

      assertDeleteStopsLoad(app, "1", template::delete);
      assertDeleteStopsLoad(app, "2", key -> template.unlink(List.of("visits", key, "orders")));
      assertDeleteStopsLoad(app, "4", key -> template.expire(key, Duration.ZERO));
      assertDeleteStopsLoad(app, "5", key -> template.expireAt(key, Instant.EPOCH));
      assertLateCallerLoadsAgain(app, redis, Shape.PLAIN, "books", () -> template.keys("books::*"));
      assertLateCallerLoadsAgain(
          app, redis, Shape.LIST, "lists", () -> template.hasKey("lists::3"));

      assertThat(confirmLoads(app, "books")).isEqualTo("auto");
      assertThat(log).doesNotContain(UNWATCHED);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE_PROPERTIES", "JEDIS_PROPERTIES"})
  void pipelinedDelete_afterTheContextRestarts_stopsTheLoad(FactoryRecipe recipe) {
    try (GuardedRedis redis = new GuardedRedis(Topology.SINGLE);
        Instance app = start(recipe, redis)) {
      StringRedisTemplate template = Templates.plain(app);
      app.context.stop();
      app.context.start();

      assertDeleteStopsLoad(
          app, "1", key -> Templates.inPipeline(template, () -> template.delete(key)));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE_PROPERTIES", "JEDIS_PROPERTIES", "JEDIS_PROPERTIES_CLUSTER"})
  void delete_afterOnlyTheFactoryRestarts_stopsTheLoad(FactoryRecipe recipe) {
    try (GuardedRedis redis = new GuardedRedis(recipe.topology);
        Instance app = start(recipe, redis)) {
      StringRedisTemplate template = Templates.plain(app);
      app.library.find("0", () -> "Tides");
      app.awaitIdle();
      var factory = (Lifecycle) app.context.getBean(RedisConnectionFactory.class);
      factory.stop();
      factory.start();
      // This opens a connection before Paddock can notice the restart.
      template.hasKey("visits");

      assertDeleteStopsLoad(app, "1", template::delete);
    }
  }

  @Test
  void hit_afterOnlyTheFactoryRestarts_guardsTheNewConnectionsAgainstLostReplies() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        LettuceApp lettuce =
            new LettuceApp(
                new RedisStandaloneConfiguration("127.0.0.1", redis.port()), false, true)) {
      Instance app = lettuce.instance;
      app.library.find("1", () -> "Tides");
      app.awaitIdle();
      var factory = app.context.getBean(LettuceConnectionFactory.class);
      factory.stop();
      factory.start();
      factory.initConnection();

      assertThat(app.library.find("1", () -> "missed")).isEqualTo("Tides");

      eventually(lettuce::guardsEveryConnection);
    }
  }

  @Test
  void jedisWithSentinel_beforeAndAfterAFailover_loadsAHerdOnceAndIsWatched() {
    try (SentinelGroup group = SentinelGroup.start(Duration.ofMinutes(1));
        Instance app =
            new Instance(
                group.primary().port(),
                Instance.ADOPTED,
                NO_HEDGES,
                "spring.data.redis.client-type=jedis",
                "spring.data.redis.sentinel.master=" + SentinelGroup.NAME,
                "spring.data.redis.sentinel.nodes=" + group.addresses())) {
      StringRedisTemplate template = Templates.plain(app);
      assertLateHerdLoadsOnce(app, "1");

      String port = String.valueOf(group.awaitNewPrimary(group.failover()).port());
      RedisCallback<String> serverPort =
          redis -> redis.serverCommands().info().getProperty("tcp_port");
      eventually(() -> {
        try {
          return port.equals(template.execute(serverPort));
        } catch (DataAccessException e) {
          return false; // Sentinel closes the connections of the servers that change roles.
        }
      });

      assertLateHerdLoadsOnce(app, "2");
      assertDeleteStopsLoad(app, "3", template::delete);
    }
  }

  private static void assertLateHerdLoadsOnce(Instance app, String id) {
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = app.lateHerd(4, query, library -> library.find(id, query));
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(1);
    app.awaitIdle();
  }

  @Test
  void delete_onAConnectionThatIsOlderThanTheWatcher_stopsTheLoad() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      var factory = new LettuceConnectionFactory("127.0.0.1", redis.port());
      factory.start();
      factory.initConnection();
      try (Instance app = start(redis.port(), () -> factory)) {
        assertDeleteStopsLoad(app, "1", Templates.plain(app)::delete);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Redisson", "Jedis"})
  void unwatchableClient_confirmsEveryLoadUnlessToldOtherwise(String client, CapturedOutput log) {
    boolean redisson = client.equals("Redisson");
    assumeTrue(redisson ? ClassUtils.isPresent("org.redisson.Redisson", null) : HAS_CLASSIC_JEDIS);
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Supplier<RedisConnectionFactory> factory =
          () ->
              redisson
                  ? Redisson.factory(redis.port())
                  : new JedisConnectionFactory(
                      new RedisStandaloneConfiguration("127.0.0.1", redis.port()),
                      JedisClientConfiguration.defaultConfiguration());
      try (Instance app = start(redis.port(), factory, "paddock.defaults.confirm-loads=auto")) {
        Instance.assertHerdLoadsOnce(Shape.PLAIN, app);
        assertThat(log).doesNotContain(UNWATCHED);
      }
      try (Instance app =
          start(redis.port(), factory, "paddock.caches.lists.confirm-loads=never")) {
        assertThat(log).contains("sends through " + client);
        HeldQuery query = new HeldQuery(() -> "Tides");
        var first = Library.later(() -> app.library.find("1", query));
        query.awaitRuns(1);
        var late = Library.later(() -> app.library.find("1", query));
        Instance.awaitWaiters(1, app);
        query.release();

        assertThat(List.of(first.join(), late.join())).containsOnly("Tides");
        assertThat(query.runs()).isEqualTo(2);
        assertThat(confirmLoads(app, "books")).isEqualTo("always");
        assertThat(confirmLoads(app, "lists")).isEqualTo("never");
        assertThat(log.getAll()).containsOnlyOnce(UNWATCHED);
      }
    }
  }

  @Test
  void disabledPaddock_watchesNoClient() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app = new Instance(redis.port(), Instance.ADOPTED, Instance.WITHOUT_PADDOCK)) {
      assertThat(app.context.getBeansOfType(ClientWatcher.class)).isEmpty();
    }
  }

  private static Instance start(FactoryRecipe recipe, GuardedRedis redis) {
    redis.rotateLogin(() -> {});
    return recipe.constructor == null
        ? new Instance(
            redis.port(),
            context -> recipe.configureBoot(redis, context),
            Instance.ADOPTED,
            NO_HEDGES)
        : start(redis.port(), () -> recipe.constructor.apply(redis));
  }

  private static Instance start(
      int port, Supplier<RedisConnectionFactory> factory, String... properties) {
    return new Instance(
        port,
        context -> {
          TestPropertyValues.of(properties).applyTo(context);
          context.registerBean(RedisConnectionFactory.class, factory);
        },
        Instance.ADOPTED,
        NO_HEDGES);
  }

  private static void assertDeleteStopsLoad(Instance app, String id, Consumer<String> delete) {
    HeldQuery old = new HeldQuery(() -> "old");
    var load = Library.later(() -> app.library.find(id, old));
    old.awaitRuns(1);
    try {
      delete.accept("books::" + id);
      // Without the delete, this call would wait for the held load.
      var later = Library.later(() -> app.library.find(id, () -> "new"));
      eventually(later::isDone);
      assertThat(later.join()).isEqualTo("new");
    } finally {
      old.release();
    }
    assertThat(load.join()).isEqualTo("old");
    app.awaitIdle();
    assertThat(app.library.find(id, () -> "missed")).isEqualTo("new");
  }

  private static void assertLateCallerLoadsAgain(
      Instance app, GuardedRedis redis, Shape shape, String cache, Runnable lookUp) {
    HeldQuery old = new HeldQuery(() -> "old");
    var load = Library.later(() -> shape.read(app.library, "3", old));
    old.awaitRuns(1);
    try {
      lookUp.run();
      eventually(() -> redis.hasKey("pdk:adopted:{}:" + cache + "::*"));
      var late = Library.later(() -> shape.read(app.library, "3", () -> "new"));
      Instance.awaitWaiters(1, app);
      old.release();
      assertThat(late.join()).isEqualTo("new");
    } finally {
      old.release();
    }
    assertThat(load.join()).isEqualTo("old");
    app.awaitIdle();
    assertThat(shape.read(app.library, "3", () -> "missed")).isEqualTo("new");
  }

  private static Object confirmLoads(Instance app, String cache) {
    var endpoint = new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of);
    return ((Map<?, ?>) requireNonNull(endpoint.one(cache)).get("settings")).get("confirm-loads");
  }
}
