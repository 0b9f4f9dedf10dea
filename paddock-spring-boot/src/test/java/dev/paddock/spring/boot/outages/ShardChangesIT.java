/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests locks on borrowed connections while a Cluster's topology changes or cannot be read. */
@Tag("ci")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ShardChangesIT {
  private static final LeaseOptions HOUR = LeaseOptions.defaults().leaseTime(Duration.ofHours(1));

  @AutoClose
  private static final RedisClusterProcess cluster =
      RedisClusterProcess.start("--cluster-node-timeout", "600000");

  private static int nextId;

  private final PaddockThreads threads = new PaddockThreads();

  @AfterEach
  void threadsEndWithTheContext() {
    threads.awaitEnd();
  }

  private static Instance start(ClusterClient client, String... properties) {
    return client.start(
        cluster.nodes().get(0).port(),
        ClusterFeature.Job.class,
        Stream.concat(Stream.of("spring.cache.type=none"), Stream.of(properties))
            .toArray(String[]::new));
  }

  private static int slotOf(String name) {
    return ClusterFeature.PLAIN_LOCK.slotOf(name.substring("job:".length()));
  }

  private static String nextName(IntPredicate slot) {
    return Stream.generate(() -> "job:" + nextId++)
        .filter(name -> slot.test(slotOf(name)))
        .findFirst()
        .orElseThrow();
  }

  private static String nextNameOnLastShard() {
    return nextName(slot -> slot > RedisClusterProcess.SLOTS * 2 / 3);
  }

  private static void lockAndRelease(LeaseLock locks, String name) {
    Lease lease = locks.tryAcquire(name, HOUR).orElseThrow();
    assertThat(lease.release()).isEqualTo(LeaseOutcome.RELEASED);
  }

  private void fillSharedPool(LeaseLock locks) {
    for (int i = 0; i < 40; i++) {
      var _ = locks.tryAcquireAsync(nextNameOnLastShard(), HOUR);
    }
    threads.awaitBusySharedPools(1);
  }

  private LeaseLock connect(Instance app) {
    LeaseLock locks = app.context.getBean(LeaseLock.class);
    eventually(() -> catchThrowable(() -> lockAndRelease(locks, nextNameOnLastShard())) == null);
    threads.awaitTopology();
    return locks;
  }

  @ParameterizedTest
  @EnumSource(names = {"JEDIS", "BORROWED_LETTUCE"})
  void releaseAndNextAcquire_whileTheSlotMovesBesideAStuckShard_keepTheirOrder(
      ClusterClient client) {
    RedisServerProcess stuck = cluster.nodes().get(2);
    String name = nextName(slot -> slot < RedisClusterProcess.SLOTS / 3);
    var migration = cluster.migrate(slotOf(name), cluster.nodes().get(1));
    // Jedis may ask the stuck node for the topology, so leave it a connection for that.
    try (Instance app = start(client, "spring.data.redis.jedis.pool.max-active=32")) {
      LeaseLock locks = connect(app);
      // Unlike a silent node, this one still takes part in the migration.
      stuck.console().command("CLIENT", "PAUSE", 600_000, "WRITE");
      try {
        fillSharedPool(locks);
        AtomicReference<Lease> held =
            new AtomicReference<>(locks.tryAcquire(name, HOUR).orElseThrow());
        List<Thread> oldReserves = threads.named("paddock-redis-shard-.*");
        migration.begin();
        migration.moveAll();
        assertThat(held.get().extend()).isEqualTo(ExtensionOutcome.EXTENDED);
        migration.finish();

        // Go on until the lock's old reserve has been replaced.
        eventually(() -> {
          boolean replaced = oldReserves.stream().anyMatch(thread -> !thread.isAlive());
          held.set(releaseAndAcquireAgain(locks, held.get()));
          return replaced;
        });
        assertThat(held.get().release()).isEqualTo(LeaseOutcome.RELEASED);
      } finally {
        stuck.console().command("CLIENT", "UNPAUSE");
      }
    }
  }

  private static Lease releaseAndAcquireAgain(LeaseLock locks, Lease held) {
    var release = held.releaseAsync();
    Lease next = locks.tryAcquire(held.name(), HOUR.waitTime(Duration.ofMinutes(1))).orElseThrow();
    assertThat(release.join()).isEqualTo(LeaseOutcome.RELEASED);
    assertThat(next.fencingToken()).isGreaterThan(held.fencingToken());
    return next;
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void jedisUserWithoutClusterNodes_getsLocksWithoutAWarning(CapturedOutput output) {
    cluster
        .console()
        .command("ACL", "SETUSER", "app", "on", ">secret", "~*", "&*", "+@all", "-cluster|nodes");
    try (Instance app =
        start(
            ClusterClient.JEDIS,
            "spring.data.redis.username=app",
            "spring.data.redis.password=secret")) {
      lockAndRelease(connect(app), nextNameOnLastShard());

      assertThat(output).doesNotContain("may not run CLUSTER NODES", "secret");
    }
  }

  /** Runs last, because the old primary stays silent. */
  @Test
  @Order(Integer.MAX_VALUE)
  void close_justAfterAFailover_endsTheThreadsOfTheOldPrimary() {
    try (Instance app =
        start(ClusterClient.JEDIS, "spring.data.redis.timeout=1s", "paddock.command-timeout=2s")) {
      LeaseLock locks = connect(app);
      cluster.nodes().get(2).pause();
      fillSharedPool(locks);
      cluster.nodes().get(5).console().command("CLUSTER", "FAILOVER", "TAKEOVER");

      eventually(() -> catchThrowable(() -> lockAndRelease(locks, nextNameOnLastShard())) == null);
    }
  }
}
