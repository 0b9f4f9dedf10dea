/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.adoption.StaleReaders.properties;
import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.PooledJedis;
import dev.paddock.spring.boot.fixture.Redisson;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import io.lettuce.core.ReadFrom;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tests stale values with each client and topology. */
@Tag("ci")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class StaleSetupsIT {
  private static final String CLIENT = "spring.data.redis.client-type=";

  @AutoClose private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @ParameterizedTest
  @ValueSource(strings = {"test.pooled-jedis=false", PooledJedis.PROPERTY})
  void staleValue_onJedis_followsTheRule(String pool) {
    try (Instance app = new Instance(REDIS.port(), properties(ADOPTED, CLIENT + "jedis", pool))) {
      StaleReaders readers = new StaleReaders(app, REDIS.console());
      readers.assertRuleHolds(false);

      REDIS.console().command("HSET", "hash", "field", "value");
      assertThatThrownBy(() -> readers.template().get("hash", () -> "row"))
          .hasMessageContaining("WRONGTYPE");
    }
  }

  @Test
  void staleValue_withTheOutbox_followsTheRule() throws SQLException {
    DataSource database = new DriverManagerDataSource("jdbc:h2:mem:stale;DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    try (Instance app =
        new Instance(
            REDIS.port(),
            context -> {
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(
                  DataSourceTransactionManager.class,
                  () -> new DataSourceTransactionManager(database));
            },
            properties(ADOPTED, "paddock.outbox.enabled=true"))) {
      new StaleReaders(app, REDIS.console()).assertRuleHolds(true);
    }
  }

  @Tag("full")
  @Test
  void staleValue_onRedisson_followsTheRule() {
    try (Instance app =
        new Instance(
            REDIS.port(),
            context ->
                context.registerBean(
                    RedisConnectionFactory.class, () -> Redisson.factory(REDIS.port())),
            properties(ADOPTED, "paddock.defaults.confirm-loads=auto"))) {
      new StaleReaders(app, REDIS.console()).assertRuleHolds(true);
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void staleValue_onACluster_followsTheRule(String client) {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      int port = cluster.masters().getFirst().port();
      String nodes = "spring.data.redis.cluster.nodes=127.0.0.1:" + port;
      try (Instance app = new Instance(port, properties(ADOPTED, CLIENT + client, nodes))) {
        StaleReaders readers = new StaleReaders(app, cluster.console());
        readers.assertRuleHolds(client.equals("lettuce"));

        String id = readers.newStaleKey(readers.all(false).getFirst());
        assertThat(app.cache("books").putIfAbsent(id, "first")).isNull();
      }
    }
  }

  @Tag("full")
  @Test
  void staleValue_readFromAnyServerBehindSentinel_followsTheRule() {
    try (SentinelGroup group = SentinelGroup.start()) {
      var sentinels = new RedisSentinelConfiguration().master(SentinelGroup.NAME);
      group.sentinels().forEach(each -> sentinels.sentinel("127.0.0.1", each.port()));
      var client = LettuceClientConfiguration.builder().readFrom(ReadFrom.ANY).build();
      RedisServerProcess primary = group.primary();
      try (Instance app =
          new Instance(
              primary.port(),
              context ->
                  context.registerBean(
                      LettuceConnectionFactory.class,
                      () -> new LettuceConnectionFactory(sentinels, client)),
              properties(ADOPTED))) {
        new StaleReaders(app, primary.console(), group::awaitSync).assertRuleHolds(true);
      }
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void read_whileRedisHangs_failsAsUsual_andWorksAgainAfterwards(String client) {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app =
            new Instance(
                server.port(),
                properties(ADOPTED, CLIENT + client, "spring.data.redis.timeout=2s"))) {
      StaleReaders readers = new StaleReaders(app, server.console());
      for (String id : List.of("a", "b")) {
        assertThat(app.library.find(id, () -> id)).isEqualTo(id);
      }
      app.awaitIdle();

      server.pause();
      try {
        assertThatThrownBy(() -> app.library.find("a", () -> "row"))
            .isInstanceOf(DataAccessException.class);
        assertThat(readers.template().get("c", () -> "row")).isEqualTo("row");
      } finally {
        server.resume();
      }

      assertThat(app.library.find("b", StaleReaders.DOWN)).isEqualTo("b");
    }
  }
}
