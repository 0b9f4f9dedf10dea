/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Paddock;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import redis.clients.jedis.Connection;

/**
 * Closes an application while an adopted cache's eviction waits for a new connection to a silent
 * shard. Stopping the Jedis factory does not fail such a command, so it can still succeed.
 */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class JedisShutdownIT {
  private static final String ID = "1";

  @AutoClose
  private static final RedisClusterProcess cluster =
      RedisClusterProcess.start("--cluster-node-timeout", "600000");

  private final PaddockThreads threads = new PaddockThreads();
  private final RedisServerProcess shard =
      cluster.masterOfSlot(ClusterFeature.ADOPTED_CACHE.slotOf(ID));

  /** Leaves the factory and the cache manager to Spring Boot. */
  static class OneFactory {}

  static class TwoFactories {
    @Bean
    @Primary
    JedisConnectionFactory firstFactory() {
      return newFactory();
    }

    @Bean
    JedisConnectionFactory secondFactory() {
      return newFactory();
    }

    @Bean
    @Primary
    CacheManager firstManager(JedisConnectionFactory factory) {
      return RedisCacheManager.create(factory);
    }

    @Bean
    CacheManager secondManager(@Qualifier("secondFactory") JedisConnectionFactory factory) {
      return RedisCacheManager.create(factory);
    }

    private static JedisConnectionFactory newFactory() {
      var pool = new GenericObjectPoolConfig<Connection>();
      pool.setMaxIdle(0);
      return new JedisConnectionFactory(
          new ClusterClient.Seed(cluster.nodes().get(0).port()).nodes(),
          JedisClientConfiguration.builder()
              .readTimeout(Duration.ofMinutes(10))
              .usePooling()
              .poolConfig(pool)
              .build());
    }
  }

  @AfterEach
  void threadsEndOnceTheShardAnswers() {
    shard.resume();
    threads.awaitEnd();
  }

  @Test
  void close_whileTheShardStaysSilent_givesUp() {
    Instance app = start("paddock.command-timeout=1s", OneFactory.class);
    shard.pause();
    Thread caller = startEviction(app.cache("books"));

    CompletableFuture<?> closing = app.closeInBackground();

    eventually(closing::isDone);
    assertThat(closing).isCompleted();
    assertThat(caller.isAlive()).as("the eviction still waits").isTrue();
  }

  @Test
  void close_ifTheShardAnswersInTime_waitsForTheEviction() {
    Instance app = start("paddock.command-timeout=10m", OneFactory.class);
    JedisConnectionFactory factory = app.context.getBean(JedisConnectionFactory.class);
    shard.pause();
    startEviction(app.cache("books"));

    CompletableFuture<?> closing = app.closeInBackground();
    eventually(() -> !factory.isRunning());
    await().during(Duration.ofSeconds(1)).until(() -> !closing.isDone());
    shard.resume();

    closing.join();
    assertThat(shard.console().command("EXISTS", "books::" + ID)).isEqualTo(0L);
  }

  @Test
  void close_withTwoFactories_waitsForBothAtOnce() {
    Instance app = start("paddock.command-timeout=10m", TwoFactories.class);
    List<Paddock> engines = ProtectionContext.engines(app.context.getBeanFactory());
    assertThat(engines).hasSize(2);
    shard.pause();
    app.context
        .getBeansOfType(CacheManager.class)
        .values()
        .forEach(manager -> startEviction(manager.getCache("books")));

    CompletableFuture<?> closing = app.closeInBackground();

    eventually(() -> engines.stream().noneMatch(engine -> engine.state().open()));
    assertThat(closing).isNotDone();
    shard.resume();
    closing.join();
  }

  private Instance start(String commandTimeout, Class<?> beans) {
    Instance app =
        ClusterClient.JEDIS.start(
            shard.port(),
            beans,
            Instance.ADOPTED,
            "spring.data.redis.jedis.pool.max-idle=0",
            commandTimeout);
    app.context
        .getBeansOfType(CacheManager.class)
        .values()
        .forEach(manager -> manager.getCache("books").put(ID, "Tides"));
    return app;
  }

  /** Returns the evicting thread once it is opening its connection. */
  private static Thread startEviction(Cache cache) {
    Thread caller = new Thread(() -> cache.evict(ID));
    caller.start();
    eventually(() ->
        Stream.of(caller.getStackTrace())
            .anyMatch(frame -> frame.getMethodName().equals("makeObject")));
    return caller;
  }
}
