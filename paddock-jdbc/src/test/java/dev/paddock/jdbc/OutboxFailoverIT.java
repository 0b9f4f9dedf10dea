/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Paddock;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the outbox's public API against real Redis servers that lose writes. */
@Tag("ci")
final class OutboxFailoverIT {
  private final JdbcDataSource database = new JdbcDataSource();
  private Connection connection;

  @BeforeEach
  void open() throws SQLException {
    database.setURL("jdbc:h2:mem:failover");
    connection = database.getConnection();
    connection.setAutoCommit(false);
    Outbox.createTable(database);
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  private static Paddock connect(String uri) {
    return Paddock.newBuilder()
        .store(uri)
        .connectTimeout(Duration.ofMinutes(1))
        .commandTimeout(Duration.ofSeconds(20))
        .build();
  }

  private Outbox.Builder builder(Paddock paddock) {
    return Outbox.newBuilder("shop", database, paddock).pollInterval(Duration.ofMillis(50));
  }

  private static void until(BooleanSupplier condition) {
    await().atMost(Duration.ofMinutes(1)).until(condition::getAsBoolean);
  }

  @Test
  void redisRestartFromASnapshotOrPromotion_invalidationsAreResent() throws SQLException {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Paddock paddock = connect(redis.uri());
        Outbox outbox = builder(paddock).build()) {
      Cache<String, String> cache = OutboxContract.posts(paddock).build();
      cache.put("a", "old");
      redis.console().command("SAVE");
      OutboxTransaction tx = outbox.on(connection);
      tx.invalidate(cache, "a");
      assertThat(tx.commit()).isTrue();
      assertThat(cache.getIfPresent("a")).isNull();

      redis.kill();
      redis.restart();
      until(() -> outbox.state().repeated() == 1 && outbox.state().delivered() >= 2);
      assertThat(cache.lookup("a").value()).isNull();

      cache.put("a", "old");
      redis.console().command("REPLICAOF", "127.0.0.1", String.valueOf(redis.port()));
      redis.console().command("REPLICAOF", "NO", "ONE");
      until(() -> redis.console().command("GET", "shöp:posts:a") == null);
    }
  }

  @Test
  void infoCommandDenied_redisRestartIsStillDetected() {
    String[] acl = {"--user", "app", "on", "nopass", "~*", "&*", "+@all", "-info"};
    try (RedisServerProcess redis = RedisServerProcess.start(acl);
        Paddock paddock = connect(redis.uri().replace("//", "//app:any@"))) {
      Invalidator invalidator = Invalidators.of(paddock);
      Invalidation any = invalidator.ofKey(OutboxContract.posts(paddock).build(), "a");
      Function<Boolean, Long> generation =
          allShards -> invalidator.generation(any, allShards).toCompletableFuture().join().id();
      long first = generation.apply(false);
      assertThat(first).isNotZero().isEqualTo(generation.apply(true));

      redis.kill();
      redis.restart();

      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> generation.apply(false) != first);
      assertThat(generation.apply(false)).isNotZero();
    }
  }

  @Test
  @Tag("full")
  void clusterFailover_resendsCustomPayloadsAndOnlyTheFailedShardsInvalidations()
      throws SQLException {
    AtomicInteger handled = new AtomicInteger();
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        Paddock paddock = Paddock.connect(cluster.uri());
        Outbox outbox =
            builder(paddock).customHandler((name, payload) -> handled.incrementAndGet()).build()) {
      Cache<String, String> cache = OutboxContract.posts(paddock).build();
      List<String> keys = IntStream.range(0, 30).mapToObj(String::valueOf).toList();
      RedisServerProcess victim = cluster.masterOf(stored("0"));
      Map<Boolean, List<String>> lost =
          keys.stream()
              .collect(Collectors.partitioningBy(key -> cluster.masterOf(stored(key)) == victim));
      OutboxTransaction tx = outbox.on(connection);
      tx.invalidateAll(cache, keys);
      tx.custom(cache, lost.get(false).get(0), new byte[0]);
      tx.commit();
      OutboxTable table = new OutboxTable(database, "paddock_outbox", "shop");
      await().atMost(Duration.ofMinutes(1)).until(() -> table.backlog(Long.MIN_VALUE).rows() == 0);
      int before = handled.get();

      cluster.killMasterOf(stored("0"));

      until(() -> handled.get() > before && outbox.state().repeated() > lost.get(true).size());
      assertThat(outbox.state().repeated()).isLessThan(keys.size());
    }
  }

  private static byte[] stored(String key) {
    return ("shöp:posts:" + key).getBytes(UTF_8);
  }
}
