/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.PooledJedis;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Renews a lock while the application's Jedis pools lend no connection. */
@Tag("ci")
@Timeout(120)
final class JedisRenewalsIT {
  private static final String JEDIS = "spring.data.redis.client-type=jedis";
  private static final String TIMEOUT = "paddock.command-timeout=10s";
  private static final LeaseOptions HOUR = LeaseOptions.defaults().leaseTime(Duration.ofHours(1));

  private final PaddockThreads threads = new PaddockThreads();

  static class NoBeans {}

  @AfterEach
  void threadsEnd() {
    threads.awaitEnd();
  }

  @ParameterizedTest
  @ValueSource(strings = {JEDIS, PooledJedis.PROPERTY})
  void standalone_whileOtherLocksWaitForThePool_renewsOnFewConnections_andClosesThem(String kind) {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      try (Instance app =
          new Instance(server.port(), JEDIS, TIMEOUT, kind, "spring.data.redis.database=3")) {
        Lease lease = acquire(app);
        exhaustPools(app);
        for (int i = 0; i < 2 * PaddockThreads.SHARED_POOL_SIZE; i++) {
          var _ = app.context.getBean(LeaseLock.class).tryAcquireAsync("other" + i, HOUR);
        }

        assertThat(Stream.generate(lease::extendAsync).limit(50).toList())
            .extracting(CompletableFuture::join)
            .containsOnly(ExtensionOutcome.EXTENDED);
        assertThat(scriptConnections(server)).isBetween(1L, 4L);

        server.console().command("CLIENT", "KILL", "TYPE", "normal");
        assertRenews(lease);
      }
      eventually(() -> scriptConnections(server) == 0);
    }
  }

  @Test
  void serverThatAcceptsNoMoreClients_renewsThroughThePool() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app = new Instance(server.port(), JEDIS, TIMEOUT)) {
      Lease lease = acquire(app);
      server.console().command("CONFIG", "SET", "maxclients", "1");

      assertRenews(lease);
    }
  }

  @Test
  void connectionsThatDieInSilence_areReplaced_despiteALongTimeoutOfTheApplication()
      throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start();
        CloudRedisProxy proxy = new CloudRedisProxy(server.port());
        Instance app =
            new Instance(
                proxy.port(),
                JEDIS,
                "paddock.command-timeout=1s",
                "spring.data.redis.timeout=1h")) {
      LeaseLock lock = app.context.getBean(LeaseLock.class);
      List<Lease> leases =
          Stream.of("a", "b", "c", "d")
              .map(name -> lock.tryAcquire(name, HOUR).orElseThrow())
              .toList();
      // The pause makes the renewals overlap, so that each thread opens a connection.
      server.console().command("CLIENT", "PAUSE", "500", "WRITE");
      leases.stream().map(Lease::extendAsync).toList().forEach(CompletableFuture::join);

      proxy.blackHoleConnections();
      try {
        leases.stream().map(Lease::extendAsync).toList().forEach(CompletableFuture::join);

        eventually(() -> leases.getFirst().extend() == ExtensionOutcome.EXTENDED);
      } finally {
        // The application's own connections would otherwise keep it from closing.
        proxy.closeConnections();
      }
    }
  }

  @Test
  void sentinel_followsAFailover() {
    try (SentinelGroup group = SentinelGroup.start();
        Instance app =
            new Instance(
                group.primary().port(),
                JEDIS,
                TIMEOUT,
                "spring.data.redis.sentinel.master=" + SentinelGroup.NAME,
                "spring.data.redis.sentinel.nodes=" + group.addresses())) {
      Lease lease = acquire(app);
      exhaustPools(app);
      assertRenews(lease);
      group.awaitSync();

      RedisServerProcess promoted = group.failover();

      eventually(() -> {
        exhaustPools(app);
        return lease.extend() == ExtensionOutcome.EXTENDED && scriptConnections(promoted) > 0;
      });
      exhaustPools(app);
      assertRenews(lease);
    }
  }

  @Test
  void cluster_followsARefreshOfTheFactory_andAMovingSlot() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        Instance app =
            ClusterClient.REFRESH_SCOPED_JEDIS.start(
                cluster.nodes().getFirst().port(), NoBeans.class, TIMEOUT)) {
      Lease lease = acquire(app);
      assertRenews(lease);
      app.context.getBean(RefreshScope.class).refreshAll();
      exhaustPools(app);
      assertRenews(lease);

      int slot =
          cluster.masters().stream()
              .flatMap(node -> ((List<?>) node.console().command("KEYS", "*:job")).stream())
              .mapToInt(key -> RedisClusterProcess.slotOf((byte[]) key))
              .findFirst()
              .orElseThrow();
      var migration = cluster.migrate(slot, cluster.otherMaster(slot));
      migration.begin();
      migration.moveAll();
      assertRenews(lease);
      migration.finish();
      assertRenews(lease);
    }
  }

  private static Lease acquire(Instance app) {
    return app.context.getBean(LeaseLock.class).tryAcquire("job", HOUR).orElseThrow();
  }

  private static void assertRenews(Lease lease) {
    assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
  }

  private static long scriptConnections(RedisServerProcess server) {
    String clients = server.console().text("CLIENT", "LIST");
    return clients.lines().filter(line -> line.contains("cmd=eval")).count();
  }

  /** Makes every borrower wait forever. */
  private static void exhaustPools(Instance app) {
    RedisConnectionFactory factory = app.context.getBean(RedisConnectionFactory.class);
    if (factory instanceof ScopedObject scoped) {
      factory = (RedisConnectionFactory) scoped.getTargetObject();
    }
    for (Object each : poolsOf(factory)) {
      GenericObjectPool<?> pool = (GenericObjectPool<?>) each;
      pool.setMaxTotal(0);
      pool.clear();
    }
  }

  private static Collection<?> poolsOf(RedisConnectionFactory factory) {
    var cluster = SpringInternals.jedisClusterPools(factory);
    if (cluster != null) {
      return ((Map<?, ?>) cluster.get()).values();
    }
    var sentinel = SpringInternals.jedisSentinelPool(factory);
    return List.of(sentinel != null ? sentinel.get() : SpringInternals.jedisPool(factory));
  }
}
