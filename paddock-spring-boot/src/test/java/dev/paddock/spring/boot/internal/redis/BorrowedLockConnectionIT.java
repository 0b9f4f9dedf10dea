/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.StoreException;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;
import redis.clients.jedis.DefaultJedisClientConfig;

/** Locks on the application's own connections, which Paddock uses with Jedis and old Lettuce. */
@Tag("ci")
@Timeout(120)
final class BorrowedLockConnectionIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final boolean IS_JEDIS_8 =
      ClassUtils.hasMethod(DefaultJedisClientConfig.Builder.class, "serverDefaultProtocol");
  private static final int POOL_SIZE = 64;
  private static final LeaseOptions HOUR = LeaseOptions.defaults().leaseTime(Duration.ofHours(1));

  @Test
  void release_resentByLettuce_isNoLoss_butALaterLossIsReported() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        FaultProxy proxy = FaultProxy.to(server.port())) {
      assertOnlyRealLossIsReported(
          server, proxy, new LettuceConnectionFactory("127.0.0.1", proxy.port()));
    }
  }

  @Test
  void release_resentByAJedisCluster_isNoLoss_butALaterLossIsReported() throws Exception {
    try (RedisServerProcess server =
            RedisServerProcess.start(
                "--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1");
        FaultProxy proxy = FaultProxy.to(server.port())) {
      formCluster(server, proxy);

      assertOnlyRealLossIsReported(
          server,
          proxy,
          new JedisConnectionFactory(
              new RedisClusterConfiguration(List.of("127.0.0.1:" + proxy.port())),
              JedisClientConfiguration.builder().readTimeout(LIMIT).build()));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void poolOfDeadJedisConnections_failsNoRenewal_andOneOtherCommand(boolean cluster)
      throws Exception {
    List<Boolean> unknown = new CopyOnWriteArrayList<>();
    try (RedisServerProcess server =
            RedisServerProcess.start(
                "--cluster-enabled", cluster ? "yes" : "no", "--cluster-announce-ip", "127.0.0.1");
        FaultProxy proxy = FaultProxy.to(server.port())) {
      if (cluster) {
        formCluster(server, proxy);
      }
      JedisConnectionFactory factory = newPooledFactory(proxy.port(), cluster);
      LeaseListener listener =
          event -> {
            if (event instanceof LeaseEvent.StoreFailed failed) {
              unknown.add(failed.error().mayHaveHappened());
            }
          };
      try (LeaseLock lock = newLock(factory, listener);
          Lease lease = lock.tryAcquire("job", HOUR).orElseThrow()) {
        GenericObjectPool<?> pool = fillPool(factory);
        server.console().command("SCRIPT", "FLUSH");
        assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
        assertThat(lock.inspect("job")).succeedsWithin(LIMIT);
        assertThat(pool.getNumIdle()).as("after an error reply").isEqualTo(POOL_SIZE);

        server.console().command("CLIENT", "KILL", "TYPE", "normal");

        assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
        assertThat(unknown).isEmpty();
        assertThat(lock.inspect("job").exceptionallyCompose(first -> lock.inspect("job")))
            .succeedsWithin(LIMIT);
        // Jedis 8 replaces a dead connection at once, so its Cluster client's own retry succeeds.
        assertThat(unknown).isEqualTo(cluster && IS_JEDIS_8 ? List.of() : List.of(true));
      } finally {
        factory.destroy();
      }
    }
  }

  /** A queued renewal must survive both as an EVALSHA, and as the EVAL that follows a NOSCRIPT. */
  @Test
  void commandsThatTimeOutInTheQueue_areNeverSent_exceptForRenewals() {
    AtomicReference<LeaseStore> impatient = new AtomicReference<>();
    try (RedisServerProcess server = RedisServerProcess.start()) {
      JedisConnectionFactory factory = newPooledFactory(server.port(), false);
      LeaseStoreFactory dropsAtOnce =
          (env, options) -> {
            impatient.set(
                RedisLeaseStore.open(
                    FactoryTransport.forLocks(factory, env, Duration.ZERO), env, options));
            return impatient.get();
          };
      try (LeaseLock holder = newLock(factory, event -> {});
          LeaseLock other =
              LeaseLock.newBuilder().connectTimeout(LIMIT).store(dropsAtOnce).build();
          Lease lease = holder.tryAcquire("job", HOUR).orElseThrow()) {
        server.console().command("SCRIPT", "FLUSH");
        server.console().command("CONFIG", "RESETSTAT");

        assertThatThrownBy(() -> other.tryAcquire("free", HOUR)).isInstanceOf(StoreException.class);
        assertThat(impatient.get().release("job", lease.uniqueId()))
            .failsWithin(LIMIT)
            .withThrowableThat()
            .withMessageContaining("not sent");
        assertThat(server.console().text("INFO", "commandstats")).doesNotContain("cmdstat_eval");

        assertThat(impatient.get().extend("job", lease.uniqueId(), lease.fencingToken(), 3_600_000))
            .succeedsWithin(LIMIT)
            .matches(LeaseExtension::extended);
      } finally {
        factory.destroy();
      }
    }
  }

  private static JedisConnectionFactory newPooledFactory(int port, boolean cluster) {
    var settings =
        JedisClientConfiguration.builder()
            .readTimeout(LIMIT)
            .usePooling()
            .poolConfig(new GenericObjectPoolConfig<>()) // Turns off idle connection checks.
            .build();
    var nodes = new RedisClusterConfiguration(List.of("127.0.0.1:" + port));
    nodes.setMaxRedirects(2); // More redirects make Jedis sleep between its attempts.
    var factory =
        cluster
            ? new JedisConnectionFactory(nodes, settings)
            : new JedisConnectionFactory(
                new RedisStandaloneConfiguration("127.0.0.1", port), settings);
    factory.afterPropertiesSet();
    return factory;
  }

  private static GenericObjectPool<?> fillPool(JedisConnectionFactory factory) throws Exception {
    GenericObjectPool<?> pool = poolOf(factory);
    pool.setMaxTotal(POOL_SIZE);
    pool.setMaxIdle(POOL_SIZE);
    pool.addObjects(POOL_SIZE);
    return pool;
  }

  /** Uses reflection, because Spring Data Redis 4.1 changed the types of its clients. */
  private static GenericObjectPool<?> poolOf(JedisConnectionFactory factory) {
    if (factory.isRedisClusterAware()) {
      try (RedisConnection connection = factory.getConnection()) {
        Map<?, GenericObjectPool<?>> nodes =
            ReflectionTestUtils.invokeMethod(connection.getNativeConnection(), "getClusterNodes");
        return nodes.values().iterator().next();
      }
    }
    return ReflectionTestUtils.getField(factory, "pool") instanceof GenericObjectPool<?> pool
        ? pool
        : ReflectionTestUtils.invokeMethod(
            ReflectionTestUtils.getField(factory, "redisClient"), "getPool");
  }

  private static void formCluster(RedisServerProcess server, FaultProxy proxy) {
    server.console().command("CONFIG", "SET", "cluster-announce-port", proxy.port());
    server
        .console()
        .command(
            Stream.concat(
                    Stream.of("CLUSTER", "ADDSLOTS"),
                    IntStream.range(0, RedisClusterProcess.SLOTS).boxed())
                .toArray());
    await()
        .atMost(LIMIT)
        .until(() -> server.console().text("CLUSTER", "INFO").contains("cluster_state:ok"));
  }

  private static LeaseLock newLock(RedisConnectionFactory factory, LeaseListener listener) {
    return LeaseLock.newBuilder()
        .connectTimeout(LIMIT)
        .commandTimeout(LIMIT)
        .store((env, options) ->
            RedisLeaseStore.open(FactoryTransport.forLocks(factory, env, LIMIT), env, options))
        .listener(listener)
        .build();
  }

  private static <F extends RedisConnectionFactory & InitializingBean & DisposableBean>
      void assertOnlyRealLossIsReported(RedisServerProcess server, FaultProxy proxy, F factory)
          throws Exception {
    List<LeaseEvent> events = new CopyOnWriteArrayList<>();
    factory.afterPropertiesSet();
    try (LeaseLock lock = newLock(factory, events::add)) {
      lock.tryAcquire("loads the scripts", HOUR).orElseThrow().close();
      Lease lease = lock.tryAcquire("job", HOUR).orElseThrow();
      assertThat(hasJobLock(server)).isTrue();
      proxy.blackHoleDown(true);
      var release = lease.releaseAsync();
      await().atMost(LIMIT).until(() -> !hasJobLock(server));
      proxy.healByCut();

      assertThat(release.join()).isEqualTo(LeaseOutcome.UNKNOWN);
      assertThat(events).noneMatch(LeaseEvent.Lost.class::isInstance);

      Lease flushed = lock.tryAcquire("flushed", HOUR).orElseThrow();
      server.console().command("FLUSHALL");
      assertThat(flushed.release()).isEqualTo(LeaseOutcome.LOST);
      assertThat(events).filteredOn(LeaseEvent.Lost.class::isInstance).hasSize(1);
    } finally {
      factory.destroy();
    }
  }

  private static boolean hasJobLock(RedisServerProcess server) {
    return !List.of().equals(server.console().command("KEYS", "pdk:lease:*job"));
  }
}
