/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** A clear deletes every matching key and no other, on its first attempt and when replayed. */
@Tag("ci")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ClearTopologiesIT {
  /** One hash tag for each shard. */
  private static final List<String> TAGS = List.of("{a}", "{b}", "{c}");

  private static final int VALUES_PER_TAG = 50;

  /** Enough for a scan of each shard to take several pages. */
  private static final int OTHER_KEYS_PER_TAG = 2_500;

  @AutoClose private static final PrimaryWithReplicas replicated = PrimaryWithReplicas.start(2);

  /** Started on first use, because only the full tier needs it. */
  private static RedisClusterProcess cluster;

  enum Topology {
    SERVER,
    CLUSTER,
    FAILED_OVER_CLUSTER
  }

  private RedisConsole redis;
  private List<RedisServerProcess> primaries;
  private List<RedisServerProcess> replicas;

  @AfterAll
  static void stopCluster() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void clear_withReadsFromAnyServer_deletesExactlyTheMatchingKeys() {
    clear_deletesExactlyTheMatchingKeys(Topology.SERVER, "lettuce", "any", "KEYS");
  }

  /** The failover cases come last, because they change the cluster that all cases share. */
  @Tag("full")
  @ParameterizedTest
  @CsvSource({
    "SERVER, lettuce, , KEYS",
    "SERVER, jedis, , SCAN",
    "SERVER, lettuce, any-replica, SCAN",
    "CLUSTER, lettuce, , KEYS",
    "CLUSTER, lettuce, any-replica, SCAN",
    "CLUSTER, jedis, , KEYS",
    "FAILED_OVER_CLUSTER, lettuce, , KEYS",
    "FAILED_OVER_CLUSTER, lettuce, , SCAN",
    "FAILED_OVER_CLUSTER, jedis, , KEYS"
  })
  void clear_deletesExactlyTheMatchingKeys(
      Topology topology, String client, String readFrom, String strategy) {
    prepare(topology);
    try (Instance app = start(topology, client, readFrom, strategy)) {
      Cache cache = app.cache("books");
      CacheAside<String, String> aside = Templates.aside(app, Templates.plain(app));

      for (Runnable clear :
          List.<Runnable>of(
              cache::clear, cache::invalidate, () -> aside.deleteMatching("books::*"))) {
        store("books::", VALUES_PER_TAG);
        clear.run();
        assertCleared(app, "first attempt");

        store("books::", VALUES_PER_TAG);
        runWhileWritesAreRefused(clear);
        assertCleared(app, "replay");
      }
    }
  }

  private void prepare(Topology topology) {
    boolean sharded = topology != Topology.SERVER;
    if (sharded && cluster == null) {
      cluster = RedisClusterProcess.start();
    }
    if (topology == Topology.FAILED_OVER_CLUSTER
        && cluster.nodes().stream().allMatch(RedisServerProcess::isRunning)) {
      byte[] key = TAGS.get(0).getBytes(UTF_8);
      cluster.killMasterOf(key);
      cluster.awaitMaster(key);
      cluster.awaitStable();
    }
    redis = sharded ? cluster.console() : replicated.primary().console();
    primaries = sharded ? cluster.masters() : List.of(replicated.primary());
    replicas =
        (sharded ? cluster.nodes() : replicated.replicas())
            .stream().filter(node -> node.isRunning() && !primaries.contains(node)).toList();
    replicas.forEach(replica -> replica.console().command("CONFIG", "RESETSTAT"));
    store("bookshelves::", OTHER_KEYS_PER_TAG);
  }

  private Instance start(Topology topology, String client, String readFrom, String strategy) {
    int port = primaries.get(0).port();
    var batches = strategy.equals("KEYS") ? BatchStrategies.keys() : BatchStrategies.scan(500);
    return new Instance(
        port,
        Instance.manager(factory ->
            RedisCacheManager.builder(RedisCacheWriter.nonLockingRedisCacheWriter(factory, batches))
                .build()),
        // Without this setting, a cache-aside does not retry a failed pattern delete.
        "paddock.defaults.return-when-queued=true",
        "spring.data.redis.client-type=" + client,
        readFrom == null ? "" : "spring.data.redis.lettuce.read-from=" + readFrom,
        topology == Topology.SERVER ? "" : "spring.data.redis.cluster.nodes=127.0.0.1:" + port);
  }

  private void store(String prefix, int countPerTag) {
    for (String tag : TAGS) {
      Stream<String> pairs =
          IntStream.range(0, countPerTag).boxed().flatMap(i -> Stream.of(prefix + tag + i, "old"));
      redis.command(Stream.concat(Stream.of("MSET"), pairs).toArray());
    }
    // Wait for the replicas, because KEYS may be sent to one, as in plain Spring.
    replicated.awaitSync();
  }

  private void runWhileWritesAreRefused(Runnable clear) {
    redis.command("CONFIG", "RESETSTAT");
    redis.command("CONFIG", "SET", "min-replicas-to-write", "9");
    try {
      clear.run();
      eventually(() -> info(primaries, "errorstats").contains("NOREPLICAS"));
    } finally {
      redis.command("CONFIG", "SET", "min-replicas-to-write", "0");
    }
  }

  private void assertCleared(Instance app, String attempt) {
    app.awaitIdle();
    assertThat(count("books::*")).as("values after the " + attempt).isZero();
    assertThat(count("bookshelves::*")).isEqualTo(TAGS.size() * OTHER_KEYS_PER_TAG);
    assertThat(info(replicas, "commandstats")).doesNotContain("cmdstat_scan");
  }

  private int count(String pattern) {
    return ((List<?>) redis.command("KEYS", pattern)).size();
  }

  private static String info(List<RedisServerProcess> servers, String section) {
    return servers.stream().map(each -> each.console().text("INFO", section)).toList().toString();
  }
}
