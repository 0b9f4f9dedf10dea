/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.StoreException;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failed invalidations reach a real Redis once it recovers. */
final class ReplayIT extends ClientSuite {
  private static final List<String> KEYS = List.of("invalidated", "expired", "put", "tagged");
  private static RedisServerProcess server;
  private Cache<String, String> observer;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void fill() {
    server.console().command("FLUSHALL");
    observer = cache(server.uri()).tagLag(Duration.ZERO).build();
    KEYS.forEach(key -> observer.put(key, "old", observer.options().tags(key)));
  }

  private void failChanges(Cache<String, String> cache) {
    Stream.<Runnable>of(
            () -> cache.invalidate("invalidated"),
            () -> cache.expire("expired"),
            () -> cache.put("put", "new"),
            () -> cache.invalidateTag("tagged"))
        .forEach(change -> assertThatThrownBy(change::run).isInstanceOf(StoreException.class));
    assertThat(KEYS).map(observer::getIfPresent).containsOnly("old");
    assertThat(KEYS).map(key -> cache.get(key, k -> "new")).containsOnly("new");
  }

  @Test
  void writesRejectedByRedis_oldValuesAreNotReadBack_andAreInvalidatedAfterRecovery() {
    Cache<String, String> cache = cache(server.uri()).tagLag(Duration.ZERO).build();
    requireReplicas(server, 1);
    try {
      failChanges(cache);
    } finally {
      requireReplicas(server, 0);
    }
    assertThat(KEYS).map(key -> cache.get(key, k -> "new")).containsOnly("new");
    until(() -> cache.queuedInvalidations() == 0);
    assertThat(KEYS).map(observer::getIfPresent).doesNotContain("old");
  }

  @Test
  void putAfterRecovery_survivesAQueuedClear() {
    requireReplicas(server, 1);
    try {
      assertThatThrownBy(observer::clear).isInstanceOf(StoreException.class);
    } finally {
      requireReplicas(server, 0);
    }
    // Wait for any background retry of the clear, which Redis may just have rejected.
    observer.lookup("missing");
    observer.put("put", "new");
    assertThat(observer.getIfPresent("put")).isEqualTo("new");
    assertThat(observer.getIfPresent("tagged")).isNull();
  }

  @Test
  @Tag("full")
  void frozenClusterShard_doesNotHoldUpTheOthers() {
    RedisClusterProcess cluster = closing(RedisClusterProcess.start());
    cluster
        .nodes()
        .forEach(node -> node.console().command("CONFIG", "SET", "cluster-node-timeout", 120_000));
    Cache<String, String> cache = cache(cluster.uri()).build();
    List<String> keys = IntStream.range(0, 300).mapToObj(i -> "k" + i).toList();
    keys.forEach(key -> cache.put(key, "old"));
    List<RedisServerProcess> masters = cluster.masters();
    RedisServerProcess frozen = masters.get(0);
    Object stuck = frozen.console().command("DBSIZE");
    masters.forEach(node -> requireReplicas(node, 9));
    assertThatThrownBy(() -> cache.invalidateAll(keys)).isInstanceOf(StoreException.class);
    frozen.pause();
    try {
      masters.stream().skip(1).forEach(node -> requireReplicas(node, 0));
      until(() -> stuck.equals((long) cache.queuedInvalidations()));
    } finally {
      frozen.resume();
    }
    requireReplicas(frozen, 0);
    until(() -> cache.queuedInvalidations() == 0);
    assertThat(keys).map(cache::getIfPresent).containsOnlyNulls();
  }

  private static void requireReplicas(RedisServerProcess node, int replicas) {
    node.console().command("CONFIG", "SET", "min-replicas-to-write", replicas);
  }

  @Test
  @Tag("ci")
  void failedInvalidations_afterReconnect_areRetriedInTheBackground() {
    FaultProxy proxy = closing(FaultProxy.to(server.port()));
    Cache<String, String> cache =
        strings(paddock(client.store(proxy.uri()), Duration.ofSeconds(1)))
            .tagLag(Duration.ZERO)
            .build();
    proxy.refuse(true);
    proxy.reset();
    failChanges(cache);
    proxy.refuse(false);
    until(() -> cache.queuedInvalidations() == 0);
    assertThat(KEYS).map(observer::getIfPresent).doesNotContain("old");
  }
}
