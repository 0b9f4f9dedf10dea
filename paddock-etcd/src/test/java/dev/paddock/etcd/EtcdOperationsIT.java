/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.paddock.ExtensionOutcome;
import dev.paddock.FencingGate;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.LeaseRun;
import dev.paddock.StoreException;
import dev.paddock.testkit.VirtualEnvironment;
import dev.paddock.testkit.internal.FaultProxy;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.auth.Permission;
import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Unresponsive members, reconnecting, TLS errors, and changing to etcd from another store. */
@Tag("ci")
final class EtcdOperationsIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static EtcdCluster cluster;

  @BeforeAll
  static void start() {
    cluster = EtcdCluster.start(1);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static LeaseLock.Builder builder() {
    return LeaseLock.newBuilder().connectTimeout(LIMIT).commandTimeout(Duration.ofSeconds(5));
  }

  private static int port() {
    return cluster.members().get(0).port();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void memberStopsAnswering_noOperationFails(boolean stillExecutes) {
    try (FaultProxy proxy = FaultProxy.to(port());
        LeaseLock lock =
            builder().store("etcd://127.0.0.1:" + proxy.port() + ",127.0.0.1:" + port()).build()) {
      String name = "job-" + stillExecutes;
      Lease held = lock.tryAcquire(name, LeaseOptions.defaults()).orElseThrow();
      proxy.blackHoleDown(true);
      proxy.blackHoleUp(!stillExecutes);
      assertThat(held.release()).isEqualTo(LeaseOutcome.RELEASED);
      for (int i = 0; i < 5; i++) {
        var run = lock.callIfAcquired(name, LeaseOptions.defaults(), lease -> lease.extend());
        assertThat(run)
            .isEqualTo(new LeaseRun<>(true, ExtensionOutcome.EXTENDED, LeaseOutcome.RELEASED));
      }
    }
  }

  @Test
  void memberStopsAnswering_onTheApplicationsClient_noOperationFails() {
    try (FaultProxy proxy = FaultProxy.to(port());
        Client client =
            Client.builder()
                .endpoints("http://127.0.0.1:" + proxy.port(), "http://127.0.0.1:" + port())
                .build();
        LeaseLock lock = builder().store(EtcdLeases.using(client)).build()) {
      proxy.blackHoleUp(true);
      // The client alternates between endpoints, so some calls go to the unresponsive member.
      for (int i = 0; i < 3; i++) {
        assertThat(lock.inspect("balanced")).succeedsWithin(LIMIT);
      }
    }
  }

  @Test
  void close_withTheApplicationsVertx_disconnectsAndLeavesVertxRunning() throws Exception {
    // Use reflection, because javac warns that Vert.x's annotations are not on the class path.
    Class<?> type = Class.forName("io.vertx.core.Vertx");
    Method setVertx = ClientBuilder.class.getMethod("vertx", type);
    Object vertx = type.getMethod("vertx").invoke(null);
    try (FaultProxy proxy = FaultProxy.to(port())) {
      String uri = "etcd://127.0.0.1:" + proxy.port() + ",127.0.0.1:" + port();

      builder()
          .store(
              EtcdLeases.connect(
                  uri,
                  client ->
                      (ClientBuilder) ReflectionSupport.invokeMethod(setVertx, client, vertx)))
          .build()
          .close();

      await().atMost(LIMIT).until(() -> proxy.connections() == 0);
      Object timer = type.getMethod("timer", long.class).invoke(vertx, 1L);
      assertThat((CompletionStage<?>) timer.getClass().getMethod("toCompletionStage").invoke(timer))
          .succeedsWithin(LIMIT);
    } finally {
      type.getMethod("close").invoke(vertx);
    }
  }

  /** With gRPC's own backoff, 15 connection attempts take more than ten minutes. */
  @Test
  void repeatedConnectionFailures_clientKeepsReconnectingWithoutGrowingBackoff() throws Exception {
    VirtualEnvironment time = new VirtualEnvironment(1);
    try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Client client =
            Client.builder().endpoints("http://127.0.0.1:" + server.getLocalPort()).build()) {
      server.setSoTimeout(20);
      CommandSender commands =
          new CommandSender(new EtcdClients(List.of(client), time), time, Duration.ofSeconds(1));
      AtomicInteger connections = new AtomicInteger();
      await()
          .atMost(LIMIT)
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(10))
          .ignoreException(SocketTimeoutException.class)
          .until(() -> {
            var _ =
                commands.send(
                    "INSPECT", "job", each -> each.getKVClient().get(LeaseRecord.key("job")));
            time.advance(Duration.ofSeconds(1));
            server.accept().close();
            return connections.incrementAndGet() == 15;
          });
    }
  }

  @Test
  void untrustedCertificate_isReportedAsATlsFailure(@TempDir Path folder) throws Exception {
    char[] password = SelfSignedCertificate.STORE_PASSWORD.toCharArray();
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(
        KeyStore.getInstance(SelfSignedCertificate.in(folder).store().toFile(), password),
        password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.start();
    try {
      assertThatThrownBy(
              () -> builder().store("etcds://127.0.0.1:" + server.getAddress().getPort()).build())
          .isInstanceOf(StoreException.class)
          .hasMessageContainingAll("TLS failed", "certification path");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void migrationFromRedis_withEtcdTokensOffsetAboveRedisTokens_fencesOutTheOldHolder() {
    FencingGate gate = new FencingGate();
    long redisToken = System.currentTimeMillis() * 1_000;
    gate.pass("board", redisToken, "old", () -> {});
    try (LeaseLock lock = builder().store(cluster.uri()).tokenEpoch(1).build();
        Lease lease = lock.tryAcquire("board", LeaseOptions.defaults()).orElseThrow()) {
      assertThat(gate.pass("board", lease, () -> {}).accepted()).isTrue();
      assertThat(gate.pass("board", 2 * redisToken, "old", () -> {}).accepted()).isFalse();
    }
  }

  @Test
  @Tag("full")
  void lockThatExpiresWithoutBeingReleased_leavesNoOwnerIdOnTheJavaHeap() {
    try (LeaseLock lock = builder().store(cluster.uri()).build()) {
      LeaseOptions brief = LeaseOptions.defaults().leaseTime(Duration.ofSeconds(1)).waitTime(LIMIT);
      var owner = new WeakReference<>(lock.tryAcquire("left", brief).orElseThrow().uniqueId());
      await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> {
            System.gc();
            return owner.get() == null;
          });
    }
  }

  @Test
  void lockOnEtcd_canBeExtended_andHoldAtLeastKeepsItTakenAfterRelease() {
    try (LeaseLock lock = builder().store(cluster.uri()).holder("worker 7").tokenEpoch(1).build()) {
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

  @Test
  void extend_twoMinutesBeforeHoldAtLeastEnds_leavesAtMostTwoMinutesOfTtl() {
    VirtualEnvironment time = new VirtualEnvironment(1);
    LeaseOptions options =
        LeaseOptions.defaults().leaseTime(Duration.ofSeconds(30)).holdAtLeast(Duration.ofHours(1));
    try (LeaseLock lock = builder().store(cluster.uri()).environment(time).build()) {
      Lease lease = lock.tryAcquire("hourly", options).orElseThrow();
      time.advance(Duration.ofMinutes(58));

      assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);

      // The future completes on the environment's executor, which only this thread runs.
      var inspection = lock.inspect("hourly");
      await()
          .atMost(LIMIT)
          .pollInSameThread()
          .until(() -> {
            time.run();
            return inspection.isDone();
          });
      assertThat(inspection.join().nodes())
          .singleElement()
          .matches(node -> node.token() == lease.fencingToken())
          .extracting(node -> node.remaining().toSeconds())
          .satisfies(seconds -> assertThat(seconds).isBetween(60L, 120L));
      assertThat(lease.release()).isEqualTo(LeaseOutcome.RELEASED);
    }
  }

  @Test
  void concurrentExtensionsOfDifferentLengths_leaveTheLockWithTheLongestTtl() {
    try (LeaseLock lock =
            LeaseLock.newBuilder()
                .connectTimeout(LIMIT)
                .commandTimeout(LIMIT)
                .store(cluster.uri())
                .build();
        Lease lease = lock.tryAcquire("raced", LeaseOptions.defaults()).orElseThrow()) {
      var extensions =
          Stream.of(5, 30, 7_200, 30, 60, 5)
              .map(seconds -> lease.extendAsync(Duration.ofSeconds(seconds)))
              .toList();

      assertThat(extensions).map(CompletableFuture::join).containsOnly(ExtensionOutcome.EXTENDED);
      assertThat(lease.remaining()).isGreaterThan(Duration.ofMinutes(110));
      assertThat(lock.inspect("raced").join().nodes().get(0).remaining())
          .isGreaterThan(Duration.ofMinutes(110));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void connect_warnsOnceOnlyIfTheEtcdVersionCanRevokeRenewedLeases(boolean ownClient) {
    String version = cluster.members().get(0).version();
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("dev.paddock");
    logger.setFilter(line -> warnings.add(new SimpleFormatter().formatMessage(line)));
    try (Client client = Client.builder().endpoints("http://127.0.0.1:" + port()).build()) {
      LeaseLock.newBuilder()
          .connectTimeout(LIMIT)
          .commandTimeout(LIMIT)
          .store(
              ownClient
                  ? EtcdLeases.connect(cluster.uri() + ",127.0.0.1:" + port())
                  : EtcdLeases.using(client))
          .build()
          .close();
    } finally {
      logger.setFilter(null);
    }

    assertThat(warnings)
        .filteredOn(line -> line.contains("has version " + version) && line.contains("3.5.13"))
        .hasSize(VersionChecker.revokesRenewedLeases(version) ? 1 : 0);
  }

  @Test
  void acquire_asAReadOnlyEtcdUser_failsWithPermissionDeniedInsteadOfWaiting() throws Exception {
    try (EtcdCluster secured = EtcdCluster.start(1)) {
      EtcdUsers.requireLogin(secured, Permission.Type.READ);
      try (LeaseLock lock =
          builder().store("etcd://app:app@127.0.0.1:" + secured.members().get(0).port()).build()) {
        assertThat(
                lock.tryAcquireAsync("job", LeaseOptions.defaults().waitTime(Duration.ofHours(1))))
            .failsWithin(LIMIT)
            .withThrowableOfType(ExecutionException.class)
            .withMessageContaining("permission denied");
      }
    }
  }

  @Test
  void connectWithCredentials_firstMemberIsDown_acquiresTheLockThroughTheSecond() throws Exception {
    try (EtcdCluster secured = EtcdCluster.start(1);
        FaultProxy down = FaultProxy.to(port());
        FaultProxy up = FaultProxy.to(secured.members().get(0).port())) {
      EtcdUsers.requireLogin(secured, Permission.Type.READWRITE);
      down.refuse(true);
      try (LeaseLock lock =
          builder()
              .store("etcd://root:root@127.0.0.1:" + down.port() + ",127.0.0.1:" + up.port())
              .build()) {
        assertThat(lock.callIfAcquired("job", LeaseOptions.defaults(), lease -> lease.extend()))
            .isEqualTo(new LeaseRun<>(true, ExtensionOutcome.EXTENDED, LeaseOutcome.RELEASED));
      }
    }
  }
}
