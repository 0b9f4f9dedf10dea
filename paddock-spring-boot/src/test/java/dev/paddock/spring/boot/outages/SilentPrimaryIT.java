/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Tests locks on borrowed connections when a silent primary is replaced. The application's client
 * never gives up on that primary, so it cannot notice the failover itself.
 */
@Tag("ci")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class SilentPrimaryIT {
  private static final LeaseOptions HOUR = LeaseOptions.defaults().leaseTime(Duration.ofHours(1));
  private static final int SLOT = ClusterFeature.PLAIN_LOCK.slotOf("report");

  @AutoClose
  private final RedisClusterProcess cluster =
      RedisClusterProcess.start("--cluster-node-timeout", "600000");

  private final RedisServerProcess primary = cluster.masterOfSlot(SLOT);
  private final RedisServerProcess replica =
      cluster.nodes().get(cluster.nodes().indexOf(primary) + 3);
  private final PaddockThreads threads = new PaddockThreads();

  @Test
  void lettuce_keepsItsOwnTopology_whileLocksFollowAFailoverAndItsReversal() {
    try (Instance app = start(ClusterClient.BORROWED_LETTUCE)) {
      Lease lease = acquire(app);

      failOver(lease, () -> threads.awaitBusySharedPools(1));
      assertThat(portThatTheApplicationUses(app)).isEqualTo(primary.port());

      primary.resume();
      awaitReplication(primary, replica);
      takeOver(primary);
      eventually(() -> isReplica(replica));
      assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
      assertThat(lease.release()).isEqualTo(LeaseOutcome.RELEASED);
    } finally {
      primary.resume();
    }
    threads.awaitEnd();
  }

  @Test
  void jedis_whoseOnlySeedGoesSilent_followsTheFailover() {
    try (Instance app = start(ClusterClient.JEDIS)) {
      Lease lease = acquire(app);

      failOver(lease, threads::awaitBusyRenewalPool);

      assertThat(lease.release()).isEqualTo(LeaseOutcome.RELEASED);
      primary.resume();
    } finally {
      primary.resume();
    }
    threads.awaitEnd();
  }

  private Instance start(ClusterClient client) {
    return client.start(
        primary.port(),
        ClusterFeature.Job.class,
        "spring.cache.type=redis",
        "paddock.command-timeout=2s");
  }

  private Lease acquire(Instance app) {
    LeaseLock locks = app.context.getBean(LeaseLock.class);
    eventually(() -> catchThrowable(() -> locks.runIfAcquired("first", HOUR, held -> {})) == null);
    threads.awaitTopology();
    Lease lease = locks.tryAcquire("job:report", HOUR).orElseThrow();
    awaitReplication(replica, primary);
    return lease;
  }

  /** Replaces the primary once its commands hold every thread, and waits for a renewal. */
  private void failOver(Lease lease, Runnable awaitBusyThreads) {
    primary.pause();
    for (int i = 0; i < 40; i++) {
      var _ = lease.extendAsync();
    }
    awaitBusyThreads.run();
    takeOver(replica);
    eventually(() -> lease.extend() == ExtensionOutcome.EXTENDED);
  }

  private static void takeOver(RedisServerProcess node) {
    node.console().command("CLUSTER", "FAILOVER", "TAKEOVER");
  }

  private static boolean isReplica(RedisServerProcess node) {
    return node.console().text("INFO", "replication").contains("role:slave");
  }

  private static void awaitReplication(RedisServerProcess to, RedisServerProcess from) {
    eventually(() ->
        to.console().text("INFO", "replication").contains("master_link_status:up")
            && to.console().command("DBSIZE").equals(from.console().command("DBSIZE")));
  }

  private static Integer portThatTheApplicationUses(Instance app) {
    try (RedisClusterConnection connection =
        app.context.getBean(RedisConnectionFactory.class).getClusterConnection()) {
      return connection.clusterGetNodeForSlot(SLOT).getPort();
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).until(condition);
  }
}
