/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisClusterProcess.SlotMigration;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ServerRelease;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Slot migration, announced host names and database numbers on a real cluster. */
@Tag("ci")
final class ManagedClusterIT extends ClientSuite {
  private static RedisClusterProcess cluster;

  @BeforeAll
  static void start() {
    cluster =
        RedisClusterProcess.start(
            "--cluster-announce-hostname", "localhost", "--cluster-node-timeout", "30000");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void close_withSubscriptions_logsNoWarning() {
    LeaseLock holding = lock(cluster.uri());
    LeaseLock waiting = lock(cluster.uri());
    Paddock paddock = paddock(client.store(cluster.uri()), LIMIT);
    assertCaches(strings(paddock).nearMaxEntries(10).build(), "quiet");
    Lease lease = holding.tryAcquire("quiet", LEASE).orElseThrow();
    var next = waiting.tryAcquireAsync("quiet", LEASE.waitTime(LIMIT));
    until(() -> hasChannels("SHARDCHANNELS") && hasChannels("CHANNELS"));
    lease.close();
    next.join().orElseThrow().close();
    Warnings warnings = closing(new Warnings());
    waiting.close();
    paddock.close();
    assertThat(warnings.lines()).isEmpty();
  }

  private static boolean hasChannels(String kind) {
    return cluster.nodes().stream()
        .anyMatch(node -> !List.of().equals(node.console().command("PUBSUB", kind)));
  }

  private SlotMigration beginMigrating(byte[] key) {
    int slot = RedisClusterProcess.slotOf(key);
    SlotMigration migration = cluster.migrate(slot, cluster.otherMaster(slot));
    migration.begin();
    closing(() -> {
      announce("ip");
      migration.moveAll();
      migration.finish();
    });
    return migration;
  }

  private static void announce(String type) {
    cluster
        .nodes()
        .forEach(node ->
            node.console().command("CONFIG", "SET", "cluster-preferred-endpoint-type", type));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ip", "hostname", "unknown-endpoint"})
  void cacheScripts_duringSlotMigration_followAskRedirects(String endpointType) {
    String key = client + endpointType;
    beginMigrating(bytes("c:" + key));
    announce(endpointType);
    Cache<String, String> cache = cache(cluster.uri()).build();

    assertCaches(cache, key);
    cache.put(key, "v");
    String sameSlot = "{c:" + key + "}";
    assertThat(cache.getAll(List.of(key, sameSlot), (keys, context) -> Map.of(sameSlot, "loaded")))
        .isEqualTo(Map.of(key, "v", sameSlot, "loaded"));
  }

  @Test
  void lock_whileItsSlotMigrates_canBeExtendedReleasedAndAcquiredAgain() {
    LeaseLock lock = lock(cluster.uri());
    String name = "job-" + client;
    Lease held = lock.tryAcquire(name, LEASE).orElseThrow();
    byte[] key =
        (byte[])
            cluster.masters().stream()
                .flatMap(
                    master -> ((List<?>) master.console().command("KEYS", "*" + name)).stream())
                .findFirst()
                .orElseThrow();
    SlotMigration migration = beginMigrating(key);

    migration.move(key);
    assertThat(held.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
    held.close();
    migration.moveAll();

    assertLocks(lock, name);
  }

  @Test
  void databaseNumber_thatTheClusterLacks_isRefused() {
    assertThatThrownBy(() -> cache(cluster.nodes().get(0).uri() + "/1"))
        .hasMessageContaining("no database 1");
    assertThatThrownBy(() -> cache(cluster.uri() + "/1")).hasMessageContaining("only database 0");
  }

  @Test
  void databasesOfAValkeyCluster_staySeparateAcrossReconnects() {
    RedisServerProcess node =
        closing(
            ServerRelease.VALKEY_9_1.start(
                "--cluster-enabled",
                "yes",
                "--cluster-databases",
                "3",
                "--cluster-port",
                freePort(),
                "--cluster-announce-ip",
                "127.0.0.1"));
    node.console().command("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
    until(() -> node.console().text("CLUSTER", "INFO").contains("cluster_state:ok"));
    Cache<String, String> one = cache(node.uri() + "/1").build();
    Cache<String, String> two = cache(node.uri() + "/2").build();

    one.put("k", "v");
    node.console().command("CLIENT", "KILL", "TYPE", "normal");

    assertThat(one.getIfPresent("k")).isEqualTo("v");
    assertThat(two.getIfPresent("k")).isNull();
    assertThat(lock(node.uri() + "/1").tryAcquire("job", LEASE)).isPresent();
    assertThat(lock(node.uri() + "/2").tryAcquire("job", LEASE)).isPresent();
    assertThat(node.console().command("DBSIZE")).isEqualTo(0L);
  }
}
