/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outbox;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.partitioningBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.jdbc.Outbox;
import dev.paddock.jdbc.OutboxState;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.cache.outbox.Outboxes;
import dev.paddock.spring.boot.outbox.OutboxLateValuesIT.Prices;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests outbox delivery when Redis denies commands, loses a shard or is down. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class OutboxDeliveryIT {
  private static final String BYPASSED = "The outbox cannot use the hash";

  /** Selects the outbox rows that are undelivered, or still scheduled to be delivered again. */
  private static final String UNSETTLED = "state <= 5";

  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private DataSource database = newDatabase();
  private Instance app;
  private Prices prices;

  @AfterEach
  void stop() throws Exception {
    while (!started.isEmpty()) {
      started.pop().close();
    }
  }

  private static DataSource newDatabase() {
    var source =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    try {
      Outbox.createTable(source);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    return source;
  }

  /** Starts Redis and the application, whose ACL user has the given rule even after a restart. */
  private RedisServerProcess startWithRule(String rule, String pollInterval) {
    RedisServerProcess redis = redis("--user", "app", "on", "nopass", "~*", "&*", "+@all", rule);
    start(
        redis.port(),
        "spring.data.redis.username=app",
        "spring.data.redis.password=any",
        "paddock.outbox.poll-interval=" + pollInterval);
    return redis;
  }

  private RedisServerProcess redis(String... settings) {
    RedisServerProcess redis = RedisServerProcess.start(settings);
    started.push(redis);
    return redis;
  }

  private RedisClusterProcess startOnCluster(String... settings) {
    RedisClusterProcess cluster = RedisClusterProcess.start(settings);
    started.push(cluster);
    int port = cluster.masters().get(0).port();
    start(port, "spring.data.redis.cluster.nodes=127.0.0.1:" + port);
    return cluster;
  }

  private void start(int port, String... properties) {
    List<String> all =
        new ArrayList<>(
            List.of(
                Instance.ADOPTED,
                "paddock.outbox.enabled=true",
                "paddock.outbox.poll-interval=50ms"));
    all.addAll(List.of(properties));
    app =
        new Instance(
            port,
            context -> {
              context.register(Prices.class, LenientErrors.class);
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(
                  DataSourceTransactionManager.class,
                  () -> new DataSourceTransactionManager(database));
            },
            all.toArray(String[]::new));
    started.push(app);
    prices = app.context.getBean(Prices.class);
  }

  private OutboxState state() {
    return Outboxes.states(app.context.getBeanFactory()).values().iterator().next();
  }

  private static int rows(DataSource source, String condition) {
    return new JdbcTemplate(source)
        .queryForObject("SELECT COUNT(*) FROM paddock_outbox WHERE " + condition, Integer.class);
  }

  private void awaitSettled() {
    eventually(() -> rows(database, "state <= 1") == 0);
    assertThat(rows(database, UNSETTLED)).as("rows that will be repeated").isZero();
  }

  private String cached(String id) {
    return app.cache("prices").get(id, String.class);
  }

  private void inSnapshot(Runnable body) {
    var snapshot = new TransactionTemplate(app.context.getBean(DataSourceTransactionManager.class));
    snapshot.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
    snapshot.executeWithoutResult(status -> body.run());
  }

  @ParameterizedTest
  @ValueSource(strings = {"-info", "-@scripting"})
  void aclDeniesInfoOrScripts_cachingContinues_andEvictionsAreResentOnlyAfterARedisRestart(
      String rule) {
    RedisServerProcess redis = startWithRule(rule, "50ms");
    prices.find("evicted", "old");
    eventually(() -> "old".equals(cached("evicted")));
    redis.console().command("SAVE");

    prices.change("evicted");
    awaitSettled();
    prices.replace("put", "kept", () -> {});
    inSnapshot(() -> prices.find("read", "kept"));
    awaitSettled();

    eventually(() -> "kept".equals(cached("put")) && "kept".equals(cached("read")));
    assertThat(state().repeated()).isZero();

    redis.kill();
    redis.restart();
    eventually(() -> redis.console().command("EXISTS", "prices::evicted").equals(0L));
  }

  @Test
  void aclDeniesInfo_redisRestartLosesAnEviction_olderTransactionDoesNotCacheItsStaleRead() {
    RedisServerProcess redis = startWithRule("-info", "1m");
    redis.console().command("SAVE");

    inSnapshot(() -> {
      CompletableFuture.runAsync(() -> prices.change("k")).join();
      redis.kill();
      redis.restart();
      prices.find("k", "old");
    });

    assertThat(prices.find("k", "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"+info", "-info"})
  void cluster_redeliversAClearOnlyAfterAShardHasRestarted(String rule) {
    RedisClusterProcess cluster = startOnCluster("--cluster-node-timeout", "600000");
    cluster.nodes().forEach(node -> node.console().command("ACL", "SETUSER", "default", rule));
    prices.changeAll();
    awaitSettled();
    assertThat(state().repeated()).isZero();

    // Restart a shard other than the one that the clear's own key, "prices::*", hashes to.
    int slot = RedisClusterProcess.slotOf("prices::*".getBytes(UTF_8));
    RedisServerProcess shard = cluster.otherMaster(slot);
    shard.kill();
    shard.restart();
    eventually(() -> state().repeated() > 0);
  }

  @Test
  void shardHoldingTheChangeLogHangs_otherShardsStillCacheAndEvict() {
    RedisClusterProcess cluster = startOnCluster("--cluster-node-timeout", "600000");
    RedisServerProcess hung = cluster.masterOf(ChangeLog.REDIS_KEY.getBytes(UTF_8));
    Predicate<String> healthy = key -> cluster.masterOf(key.getBytes(UTF_8)) != hung;
    Map<Boolean, List<String>> byOtherLease =
        IntStream.range(0, 100)
            .mapToObj(String::valueOf)
            .filter(id -> healthy.test("prices::" + id))
            .collect(partitioningBy(id -> healthy.test("pdk:adopted:signal:prices::" + id)));
    List<String> ids = byOtherLease.get(true);
    // Connect now. Lettuce connects to any node at the first read, and might pick the hung one.
    cached("warm");
    prices.change(byOtherLease.get(false).get(0));
    awaitSettled();

    EngineLog log = new EngineLog();
    started.push(log);

    hung.pause();
    try {
      prices.change(ids.get(0));
      awaitSettled();
      new JdbcTemplate(database).update("UPDATE paddock_outbox SET state = 0, due_at = 0");
      awaitSettled();
      prices.replace(ids.get(1), "kept", () -> {});
      inSnapshot(() -> prices.find(ids.get(2), "kept"));

      awaitSettled();
      eventually(() -> "kept".equals(cached(ids.get(1))) && "kept".equals(cached(ids.get(2))));
      assertThat(log.lines()).filteredOn(line -> line.startsWith("WARNING " + BYPASSED)).hasSize(1);
    } finally {
      hung.resume();
    }
    log.awaitLine("INFO The outbox uses the hash");
  }

  @Test
  void redisOutage_onlyTheFirstWriterWaitsForItsEviction() {
    RedisServerProcess redis = redis();
    // On Spring Boot 3, the application's own evictions wait for its client's timeout.
    start(
        redis.port(),
        "spring.data.redis.timeout=5s",
        "paddock.command-timeout=2s",
        "paddock.outbox.poll-interval=1m");
    prices.change("warm");
    redis.pause();
    try {
      prices.change("first");
      assertThat(state().failures()).isOne();

      prices.change("second");
      assertThat(state().failures()).as("deliveries that have ended").isOne();
    } finally {
      redis.resume();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void redisClearedOrFlushedAfterAChange_olderTransactionDoesNotCacheItsStaleRead(boolean byClear) {
    RedisServerProcess redis = redis();
    start(redis.port(), "spring.cache.redis.use-key-prefix=false");
    eventually(() -> !redis.console().text("INFO", "server").contains("uptime_in_seconds:0"));

    inSnapshot(() -> {
      CompletableFuture.runAsync(prices::changeAll).join();
      if (!byClear) {
        redis.console().command("FLUSHALL");
      }
      prices.find("k", "old");
    });

    assertThat(prices.find("k", "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"?password=secret&instance=south", "?password=secret"})
  void twoDatabasesWithSimilarOrEqualJdbcUrls_eachHaveTheirOutboxRowsDelivered(
      String parameters, CapturedOutput output) {
    Map<String, DataSource> targets =
        Map.of(
            "north", withUrl(newDatabase(), "jdbc:cloud:///shop?password=secret"),
            "south", withUrl(newDatabase(), "jdbc:cloud:///shop" + parameters));
    ThreadLocal<String> tenant = ThreadLocal.withInitial(() -> "north");
    AbstractRoutingDataSource routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return tenant.get();
          }
        };
    routing.setTargetDataSources(Map.copyOf(targets));
    database = routing;
    start(redis().port());

    targets.forEach((name, target) -> {
      tenant.set(name);
      prices.change(name);
      eventually(() -> rows(target, "NOT " + UNSETTLED) == 1);
    });

    assertThat(Outboxes.states(app.context.getBeanFactory())).hasSize(2);
    assertThat(output).doesNotContain("secret");
  }

  @Test
  void connectionFactoryRecreatedAtRuntime_takesOverTheOutbox() {
    RedisServerProcess redis = redis();
    start(redis.port());
    ProtectionContext protection = app.context.getBean(ProtectionContext.class);
    var transaction =
        new TransactionTemplate(app.context.getBean(DataSourceTransactionManager.class));

    for (int built = 1; built <= 3; built++) {
      var factory = new LettuceConnectionFactory("127.0.0.1", redis.port());
      factory.afterPropertiesSet();
      try {
        RedisCacheManager manager = RedisCacheManager.create(factory);
        protection.adoption().adopt(manager);
        transaction.executeWithoutResult(status -> manager.getCache("prices").evict("k"));
        awaitSettled();
      } finally {
        factory.destroy();
      }
      assertThat(rows(database, "TRUE")).isEqualTo(built);
    }

    assertThat(Outboxes.states(app.context.getBeanFactory())).hasSize(2);
  }

  private static DataSource withUrl(DataSource source, String url) {
    return new DelegatingDataSource(source) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = super.getConnection();
        var metadata = answering(DatabaseMetaData.class, connection.getMetaData(), "getURL", url);
        return answering(Connection.class, connection, "getMetaData", metadata);
      }
    };
  }

  private static <T> T answering(Class<T> type, T target, String method, Object answer) {
    MethodInterceptor advice =
        call -> call.getMethod().getName().equals(method) ? answer : call.proceed();
    ProxyFactory proxy = new ProxyFactory(type, advice);
    proxy.setTarget(target);
    return type.cast(proxy.getProxy());
  }
}
