/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.StoreException;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.test.TestingServer;
import org.apache.curator.utils.DefaultZookeeperFactory;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests outages shorter than the session timeout, nodes with ACLs, and client options. */
@Tag("ci")
final class ZooKeeperOperationsIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final LeaseOptions OPTIONS = LeaseOptions.defaults().leaseTime(LIMIT);
  private static TestingServer server;
  private static CuratorFramework admin;

  @BeforeAll
  static void start() throws Exception {
    server = LoopbackZooKeeper.start(10_000);
    admin = client(server.getPort()).build();
    admin.start();
  }

  @AfterAll
  static void stop() throws Exception {
    admin.close();
    server.close();
  }

  private static CuratorFrameworkFactory.Builder client(int port) {
    return CuratorFrameworkFactory.builder()
        .connectString("127.0.0.1:" + port)
        .ensembleTracker(false)
        .sessionTimeoutMs(200_000)
        .retryPolicy(new RetryOneTime(100));
  }

  private static LeaseLock.Builder lock(LeaseStoreFactory store) {
    return LeaseLock.newBuilder().store(store).connectTimeout(LIMIT).commandTimeout(LIMIT);
  }

  private static String uri() {
    return "zookeeper://" + server.getConnectString();
  }

  @ParameterizedTest
  @CsvSource({
    "zookeeper.clientCnxnSocket, org.apache.zookeeper.ClientCnxnSocketNetty",
    "zookeeper.client.secure, true"
  })
  void connect_forTlsWithoutNetty_saysWhatToAdd(String property, String value) {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty(property, value);
    LeaseLock.Builder lock =
        lock(ZooKeeperLeases.connect(uri(), options -> options.zkClientConfig(config)));

    assertThatThrownBy(lock::build)
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("can't be opened: TLS needs io.netty:netty-handler")
        .hasRootCauseInstanceOf(ClassNotFoundException.class);
  }

  @ParameterizedTest
  @CsvSource({"true,false", "false,false", "true,true"})
  void failedRelease_isRetriedByTheStore(boolean createAnswered, boolean closeStore)
      throws Exception {
    String name = "outage-" + createAnswered + closeStore;
    Callable<Boolean> exists = () -> admin.checkExists().forPath("/paddock/leases/" + name) != null;
    RealTimeEnvironment environment = RealTimeEnvironment.create();
    try (FaultProxy proxy = FaultProxy.to(server.getPort());
        CuratorFramework client = client(proxy.port()).build()) {
      client.start();
      LeaseStore store =
          ZooKeeperLeases.using(client).open(environment, new StoreOptions(LIMIT, LIMIT));
      proxy.blackHoleDown(!createAnswered);
      var acquire =
          store.acquire(new LeaseRequest(name, "a", 90_000, 60_000, LeaseRequest.Waiting.NOBODY));
      await().atMost(LIMIT).until(exists);
      if (createAnswered) {
        assertThat(acquire).succeedsWithin(LIMIT);
      }
      proxy.refuse(true);
      proxy.reset();
      assertThat(store.release(name, "a")).failsWithin(LIMIT);
      if (closeStore) {
        store.close();
      }
      proxy.blackHoleDown(false);
      proxy.refuse(false);
      await().atMost(LIMIT).until(() -> !exists.call());
      store.close();
    } finally {
      environment.close();
    }
  }

  @Test
  void curatorClientWithCompressionAndReadOnlyParentNodes_extendsAndReleasesALease()
      throws Exception {
    admin.create().creatingParentsIfNeeded().forPath("/team/paddock/leases");
    admin.setACL().withACL(ZooDefs.Ids.READ_ACL_UNSAFE).forPath("/team/paddock");
    admin.setACL().withACL(ZooDefs.Ids.READ_ACL_UNSAFE).forPath("/team");
    try (CuratorFramework client =
        client(server.getPort())
            .namespace("team")
            .enableCompression()
            .canBeReadOnly(true)
            .build()) {
      client.start();
      try (LeaseLock lock = lock(ZooKeeperLeases.using(client)).build()) {
        Lease lease = lock.tryAcquire("job", OPTIONS).orElseThrow();
        assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
        assertThat(lease.release()).isEqualTo(LeaseOutcome.RELEASED);
      }
    }
  }

  @Test
  void acquireWithAWaitTime_whenTheAclDeniesWrites_failsWithNoAuthInsteadOfWaiting()
      throws Exception {
    try (LeaseLock lock = lock(ZooKeeperLeases.connect(uri() + "/denied")).build()) {
      admin.setACL().withACL(ZooDefs.Ids.READ_ACL_UNSAFE).forPath("/denied/paddock/leases");

      assertThat(lock.tryAcquireAsync("job", LeaseOptions.defaults().waitTime(Duration.ofHours(1))))
          .failsWithin(LIMIT)
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("NoAuth");
    }
  }

  @Test
  void close_withACustomHandleFactory_keepsHeldLeases() throws Exception {
    try (LeaseLock lock =
        lock(ZooKeeperLeases.connect(
                uri(),
                options ->
                    options
                        .sessionTimeoutMs(60_000)
                        .zookeeperFactory(new DefaultZookeeperFactory())))
            .build()) {
      assertThat(lock.tryAcquire("kept", OPTIONS)).isPresent();
    }
    assertThat(admin.checkExists().forPath("/paddock/leases/kept")).isNotNull();
  }

  @Test
  void close_leavesNoThreadThatHoldsTheApplicationsClassLoader() throws Exception {
    Thread caller = Thread.currentThread();
    ClassLoader original = caller.getContextClassLoader();
    ClassLoader application = new ClassLoader(original) {};
    caller.setContextClassLoader(application);
    try {
      lock(ZooKeeperLeases.connect(uri())).build().close();
    } finally {
      caller.setContextClassLoader(original);
    }

    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (application.equals(thread.getContextClassLoader())) {
        thread.join(LIMIT.toMillis());
        assertThat(thread.isAlive()).as(thread.getName()).isFalse();
      }
    }
  }

  @Test
  void close_onASilentServer_doesNotWaitForTheSessionTimeout() throws Exception {
    try (FaultProxy proxy = FaultProxy.to(server.getPort())) {
      String silent = "zookeeper://127.0.0.1:" + proxy.port();
      LeaseLock lock =
          lock(ZooKeeperLeases.connect(silent, options -> options.sessionTimeoutMs(200_000)))
              .build();
      proxy.blackHoleUp(true);

      assertThat(CompletableFuture.runAsync(lock::close)).succeedsWithin(LIMIT);
    }
  }

  @Test
  void lease_canBeExtendedAndInspected_andAMinimumHoldKeepsItLockedAfterRelease() {
    try (LeaseLock lock =
        lock(ZooKeeperLeases.connect(uri())).holder("worker 7").tokenEpoch(1).build()) {
      Lease extended = lock.tryAcquire("extended", LeaseOptions.defaults()).orElseThrow();
      assertThat(extended.extend(Duration.ofHours(2))).isEqualTo(ExtensionOutcome.EXTENDED);
      assertThat(extended.fencingToken()).isGreaterThan(LeaseLock.tokenFloor(1));
      assertThat(lock.inspect("extended").join().nodes().get(0).holder()).isEqualTo("worker 7");
      assertThat(extended.release()).isEqualTo(LeaseOutcome.RELEASED);

      LeaseOptions daily = LeaseOptions.defaults().holdAtLeast(Duration.ofDays(1));
      assertThat(lock.runIfAcquired("daily", daily, lease -> {}).outcome())
          .isEqualTo(LeaseOutcome.RELEASED);
      assertThat(lock.tryAcquire("daily", daily)).isEmpty();

      LeaseOptions hour = LeaseOptions.defaults().portableLeaseTime(Duration.ofHours(1));
      long start = System.nanoTime();
      lock.runIfAcquired("brief", hour.holdAtLeast(Duration.ofMillis(500)), lease -> {});
      lock.tryAcquire("brief", hour.waitTime(LIMIT)).orElseThrow().close();
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(500));
    }
  }
}
