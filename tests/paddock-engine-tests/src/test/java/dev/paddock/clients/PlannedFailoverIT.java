/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static dev.paddock.clients.ClientSuite.LEASE;
import static dev.paddock.clients.ClientSuite.LIMIT;
import static dev.paddock.clients.ClientSuite.until;
import static dev.paddock.testkit.SentinelGroup.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.redis.jedis.JedisRedis;
import dev.paddock.redis.jedis.JedisStore;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;

/**
 * Tests SENTINEL FAILOVER, after which the old primary keeps accepting writes. These tests never
 * demote it, so only the Sentinels can redirect a client. All clients share each failover, because
 * one takes seconds. {@code SentinelWatchTest} checks how quickly clients follow.
 */
@Tag("ci")
final class PlannedFailoverIT {
  private static final String USER = "watcher";
  private static final String PASSWORD = "of-the-sentinels";

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final SentinelGroup group = closing(SentinelGroup.start(LIMIT));
  private final RedisServerProcess leader = group.sentinels().get(0);
  private final RedisServerProcess old = group.primary();
  private final RedisClient applicationClient = closing(RedisClient.create());

  /** One application instance, with a cache that is named after it. */
  private final class Instance {
    final String name;
    final Cache<String, String> cache;
    final LeaseLock lock;

    Instance(String name, StoreFactory store, LeaseStoreFactory leases) {
      this.name = name;
      Paddock paddock = closing(Paddock.newBuilder().store(store).build());
      // Enable the near cache, so that the instance keeps a subscription open.
      cache = paddock.<String, String>cache(name, Codecs.string()).nearMaxEntries(10).build();
      lock = closing(LeaseLock.newBuilder().store(leases).build());
    }

    boolean writesTo(RedisServerProcess server) {
      String key = UUID.randomUUID().toString();
      cache.put(key, "v");
      return hasKey(server, key);
    }

    boolean locksOn(RedisServerProcess server) {
      String lockName = UUID.randomUUID().toString();
      return lock.tryAcquire(lockName, LEASE).isPresent() && hasKey(server, lockName);
    }

    boolean listensTo(RedisServerProcess server) {
      return !List.of().equals(server.console().command("PUBSUB", "CHANNELS", "*" + name + "*"));
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private static boolean hasKey(RedisServerProcess server, String text) {
    return !List.of().equals(server.console().command("KEYS", "*" + text + "*"));
  }

  private <T extends AutoCloseable> T closing(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void closeAll() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private List<Instance> start(List<RedisServerProcess> sentinels) {
    RedisURI.Builder builder = RedisURI.builder().withSentinelMasterId(NAME);
    sentinels.forEach(each ->
        builder.withSentinel(
            RedisURI.Builder.redis("127.0.0.1", each.port())
                .withAuthentication(USER, PASSWORD)
                .build()));
    RedisURI uri = builder.build();
    JedisStore jedis =
        JedisRedis.connectSentinels(
            NAME,
            sentinels.stream().map(each -> new HostAndPort("127.0.0.1", each.port())).toList(),
            DefaultJedisClientConfig.builder().build(),
            DefaultJedisClientConfig.builder().user(USER).password(PASSWORD).build());
    return List.of(
        new Instance("lettuce", LettuceRedis.connect(uri), LettuceRedis.leases(uri)),
        new Instance(
            "supplied",
            LettuceRedis.using(applicationClient, uri),
            LettuceRedis.leasesUsing(applicationClient, uri)),
        new Instance("jedis", jedis, jedis.leases()));
  }

  private static void allow(RedisServerProcess sentinel, String commands) {
    sentinel.console().command("ACL", "SETUSER", USER, "on", ">" + PASSWORD, commands);
  }

  /** Forces a failover using only the leader Sentinel, and returns the new primary. */
  private RedisServerProcess failOver() {
    old.console().command("ACL", "SETUSER", "default", "-slaveof", "-replicaof");
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> leader.console().text("SENTINEL", "FAILOVER", NAME).equals("OK"));
    until(() -> !named().equals(old));
    return named();
  }

  private RedisServerProcess named() {
    List<?> address =
        (List<?>) leader.console().command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME);
    String port = new String((byte[]) address.get(1), UTF_8);
    return group.servers().stream()
        .filter(each -> each.port() == Integer.parseInt(port))
        .findFirst()
        .orElseThrow();
  }

  private static void awaitAll(List<Instance> instances, Predicate<Instance> condition) {
    await()
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(StoreException.class)
        .untilAsserted(() -> assertThat(instances).allMatch(condition));
  }

  @Test
  void failover_withMinimalSentinelAcl_movesCachesLocksAndSubscriptions() {
    group.sentinels().forEach(each -> allow(each, "+sentinel|get-master-addr-by-name"));
    List<Instance> instances = start(group.sentinels());
    instances.forEach(each -> each.cache.put("k", "old"));
    awaitAll(instances, each -> "old".equals(each.cache.getIfPresent("k")) && each.listensTo(old));
    group.awaitSync();

    RedisServerProcess next = failOver();

    awaitAll(instances, each -> each.writesTo(next) && each.locksOn(next) && each.listensTo(next));
    Paddock other = closing(Paddock.newBuilder().store(Client.JEDIS.store(next.uri())).build());
    for (Instance each : instances) {
      other
          .<String, String>cache(each.name, Codecs.string())
          .nearMaxEntries(10)
          .build()
          .put("k", "new");
    }
    awaitAll(instances, each -> "new".equals(each.cache.getIfPresent("k")));
    awaitAll(instances, each -> !each.listensTo(old));
  }

  @Test
  void failover_whileSentinelsHangRestartOrLagBehind_clientsMoveToTheNewPrimary() {
    RedisServerProcess hanging = group.sentinels().get(1);
    RedisServerProcess lagging = group.sentinels().get(2);
    group.sentinels().forEach(each -> allow(each, "+sentinel"));
    List<Instance> running = start(List.of(hanging, leader));
    hanging.pause();
    closing(hanging::resume);
    leader.restart();
    allow(leader, "+sentinel");
    // Make the lagging Sentinel miss the failover and report an outdated, writable primary.
    RedisServerProcess outdated = closing(RedisServerProcess.start());
    lagging.console().command("ACL", "SETUSER", "default", "-publish");
    lagging.console().command("SENTINEL", "REMOVE", NAME);
    lagging.console().command("SENTINEL", "MONITOR", NAME, "127.0.0.1", outdated.port(), 2);

    RedisServerProcess next = failOver();
    List<Instance> later = start(List.of(lagging, leader));

    awaitAll(later, each -> each.writesTo(next) && each.locksOn(next));
    awaitAll(running, each -> each.writesTo(next) && each.locksOn(next));
  }
}
