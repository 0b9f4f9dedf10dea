/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.testkit.internal.TransportTesting.LONG_TIMEOUT_OPTIONS;
import static dev.paddock.testkit.internal.TransportTesting.SHORT_TIMEOUT_OPTIONS;
import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.text;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.StoreException;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireRequest;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisClusterProcess.SlotMigration;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the transport on a real cluster during slot migrations and failovers. */
@Tag("ci")
final class ClusterTransportIT {
  private static final byte[] COUNT =
      bytes(
          "redis.call('SET', KEYS[2], 'l', 'PX', '600000')"
              + " return {tostring(redis.call('INCR', KEYS[1]))}");
  private static final byte[][] NONE = {};

  private static RedisClusterProcess cluster;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();
  private ClusterTransport transport;

  @BeforeAll
  static void start() {
    cluster = RedisClusterProcess.start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() {
    transport = opened(LONG_TIMEOUT_OPTIONS);
  }

  @AfterEach
  void close() {
    transport.close();
    environment.close();
  }

  private ClusterTransport opened(StoreOptions options) {
    return ((ClusterStoreFactory) LettuceRedis.connect(cluster.uri()))
        .openTransport(environment, options);
  }

  private void beImpatient() {
    transport.close();
    transport = opened(SHORT_TIMEOUT_OPTIONS);
  }

  private static byte[][] pair(String tag) {
    return new byte[][] {bytes("v{" + tag + "}"), bytes("l{" + tag + "}")};
  }

  private String count(byte[][] keys) throws Exception {
    return String.valueOf(text(get(transport.eval(COUNT, keys, NONE)).get(0)));
  }

  private static SlotMigration away(byte[] key) {
    int slot = RedisClusterProcess.slotOf(key);
    return cluster.migrate(slot, cluster.otherMaster(slot));
  }

  static Stream<byte[]> keys() {
    byte[] binary = new byte[256];
    for (int i = 0; i < binary.length; i++) {
      binary[i] = (byte) i;
    }
    return Stream.concat(
        Stream.of(
                "}a",
                "}",
                "",
                "a}b",
                "{a}",
                "x{y}z",
                "{}a",
                "{",
                "{{a}}",
                "ключ-鍵-🔑",
                "a\r\nb\n",
                "k".repeat(64 * 1024))
            .map(TransportTesting::bytes),
        Stream.of(binary));
  }

  @ParameterizedTest
  @MethodSource("keys")
  void arbitraryBinaryKey_isStoredReadAndInvalidated(byte[] bytes) throws Exception {
    StoreKey key = StoreKey.of(bytes);
    FillStore store = LettuceRedis.connect(cluster.uri()).open(environment, LONG_TIMEOUT_OPTIONS);
    try {
      String owner = "0123456789abcdef0123456789abcdef";
      AcquireReply lease =
          get(
              store.acquire(
                  new AcquireRequest(
                      key,
                      owner,
                      60_000,
                      600_000,
                      7,
                      AcquireRequest.Mode.NORMAL,
                      false,
                      null,
                      60_000)));
      assertThat(lease.status()).isEqualTo(AcquireReply.Status.GRANTED);
      long soft = store.nowMillis(key) + 600_000;
      StoredEntry entry =
          new StoredEntry(false, false, soft, 1, 1, lease.epoch(), lease.seq(), 1, bytes("value"));
      assertThat(get(store.fill(new FillRequest(key, owner, entry, 600_000))))
          .isEqualTo(FillOutcome.STORED);
      assertThat(get(store.read(key)))
          .isInstanceOfSatisfying(
              ReadReply.Found.class,
              found -> assertThat(found.entry().payload()).isEqualTo(bytes("value")));
      get(store.invalidate(key, 0));
      assertThat(get(store.read(key))).isEqualTo(ReadReply.MISSING);
    } finally {
      store.close();
    }
  }

  @Test
  void clientHashSlots_matchClusterKeyslot() {
    keys()
        .forEach(key ->
            assertThat(cluster.nodes().get(0).console().command("CLUSTER", "KEYSLOT", key))
                .isEqualTo((long) io.lettuce.core.cluster.SlotHash.getSlot(key)));
  }

  @Test
  void uriOfASingleNode_discoversTheWholeCluster() throws Exception {
    RedisServerProcess node = cluster.nodes().get(4);
    FillStore store = LettuceRedis.connect(node.uri()).open(environment, LONG_TIMEOUT_OPTIONS);
    try {
      for (int i = 0; i < 20; i++) {
        assertThat(get(store.read(StoreKey.of("alone-" + i)))).isEqualTo(ReadReply.MISSING);
      }
    } finally {
      store.close();
    }
  }

  @Test
  void silentReplica_withACommandTimeoutOfHalfTheConnectTimeout_connects() throws Exception {
    List<RedisServerProcess> masters = cluster.masters();
    RedisURI seed = RedisURI.create(masters.get(0).uri());
    var options = new StoreOptions(Duration.ofSeconds(10), Duration.ofSeconds(5));
    RedisServerProcess replica =
        cluster.nodes().stream().filter(node -> !masters.contains(node)).findAny().orElseThrow();
    replica.pause();
    try {
      ClusterTransport opened =
          new ClusterStoreFactory(null, List.of(seed)).openTransport(environment, options);
      transport.close();
      transport = opened;

      assertThat(count(pair("beside a silent replica"))).isEqualTo("1");
    } finally {
      replica.resume();
      cluster.awaitStable();
    }
  }

  @Test
  void topologyReadEndingAfterTheClose_leavesNoRefreshOnTheApplicationsThreads() throws Exception {
    List<Future<?>> periodicTasks = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> closed = new CompletableFuture<>();
    var threads =
        new DefaultEventExecutorGroup(1) {
          // Holds back the task in which Lettuce handles the seed's reply.
          @Override
          public void execute(Runnable task) {
            var _ = closed.thenRun(() -> super.execute(task));
          }

          @Override
          public ScheduledFuture<?> scheduleAtFixedRate(
              Runnable task, long delay, long period, TimeUnit unit) {
            ScheduledFuture<?> scheduled = super.scheduleAtFixedRate(task, delay, period, unit);
            periodicTasks.add(scheduled);
            return scheduled;
          }
        };
    ClientResources shared = ClientResources.builder().eventExecutorGroup(threads).build();
    periodicTasks.clear();
    try {
      OwnedClient client =
          new OwnedClient(
              new ClientTemplate(shared, ClientOptions.create()),
              environment,
              TransportTesting.TEST_TIMEOUT,
              LONG_TIMEOUT_OPTIONS,
              List.of(RedisURI.create(cluster.masters().get(0).uri())));
      CompletionStage<Void> read = client.clusterClient().refreshPartitionsAsync();
      waitUntil(() -> closed.getNumberOfDependents() > 0);

      get(client.shutdown());
      closed.complete(null);

      get(read);
      assertThat(periodicTasks).allMatch(Future::isCancelled);
    } finally {
      closed.complete(null);
      shared.shutdown().syncUninterruptibly();
      threads.shutdownGracefully(0, 2, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }

  @Test
  void standaloneRedisClient_pointedAtACluster_isRejectedWithAdvice() {
    RedisClient client = RedisClient.create();
    try {
      StoreFactory factory =
          LettuceRedis.using(client, RedisURI.create(cluster.nodes().get(0).uri()));
      assertThatThrownBy(() -> factory.open(environment, LONG_TIMEOUT_OPTIONS))
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("LettuceRedis.using(RedisClusterClient)");
    } finally {
      client.shutdown(0, 2, TimeUnit.SECONDS);
    }
  }

  @Test
  void listOfServers_thatAreNoCluster_isRefusedWithAdvice() {
    try (RedisServerProcess single = RedisServerProcess.start()) {
      StoreFactory factory = LettuceRedis.connect(single.uri() + ",127.0.0.1:" + single.port());
      assertThatThrownBy(() -> factory.open(environment, LONG_TIMEOUT_OPTIONS))
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("not a cluster node");
    }
  }

  @Test
  void nodeOfAKey_isItsSlotsMaster_andServerTimeIsReturnedInMicroseconds() throws Exception {
    byte[] one = bytes("one");
    get(transport.get(one));
    Object node = transport.nodeOf(one);
    assertThat(node).isEqualTo(transport.nodeOf(bytes("x{one}")));
    assertThat(String.valueOf(node)).contains(":" + cluster.masterOf(one).port());
    assertThat(get(transport.timeMicros(one))).isGreaterThan(1_700_000_000_000_000L);
  }

  @Test
  void afterASlotMigration_commandsSucceedAndTheKeyMapsToTheNewMaster() throws Exception {
    byte[][] keys = pair("moved");
    assertThat(count(keys)).isEqualTo("1");
    Object before = transport.nodeOf(keys[0]);
    away(keys[0]).run();

    assertThat(count(keys)).isEqualTo("2");
    assertThat(text(get(transport.get(keys[0])))).isEqualTo("2");
    waitUntil(() -> !transport.nodeOf(keys[0]).equals(before));
    assertThat(String.valueOf(transport.nodeOf(keys[0])))
        .contains(":" + cluster.masterOf(keys[0]).port());
  }

  @Test
  void slotMigrating_movedKeys_areReadFromTheTargetNode() throws Exception {
    byte[][] keys = pair("ask");
    assertThat(count(keys)).isEqualTo("1");
    SlotMigration migration = away(keys[0]);
    migration.begin();
    assertThat(count(keys)).isEqualTo("2");
    migration.moveAll();

    assertThat(count(keys)).isEqualTo("3");
    assertThat(text(get(transport.get(keys[0])))).isEqualTo("3");
    migration.finish();
    assertThat(count(keys)).isEqualTo("4");
  }

  @Test
  void slotMigrating_scriptKeysSplitAcrossNodes_waitsUntilAllHaveMoved() throws Exception {
    byte[][] keys = pair("both");
    assertThat(count(keys)).isEqualTo("1");
    SlotMigration migration = away(keys[0]);
    migration.begin();
    migration.move(keys[1]);
    CompletableFuture<List<byte[]>> reply = transport.eval(COUNT, keys, NONE).toCompletableFuture();
    waitUntil(() -> transport.pendingRetryCount() == 1);
    assertThat(reply).isNotDone();
    migration.moveAll();

    assertThat(text(get(reply).get(0))).isEqualTo("2");
    migration.finish();
    assertThat(transport.pendingRetryCount()).isZero();
  }

  @Test
  void slotMigrating_keysStaySplitTooLong_failsWithTryAgain() throws Exception {
    byte[][] keys = pair("long");
    beImpatient();
    assertThat(count(keys)).isEqualTo("1");
    SlotMigration migration = away(keys[0]);
    migration.begin();
    migration.move(keys[1]);

    assertThat(awaitFailure(transport.eval(COUNT, keys, NONE)))
        .isInstanceOf(RedisReplyException.class)
        .hasMessageStartingWith("TRYAGAIN");
    assertThat(transport.pendingRetryCount()).isZero();
    migration.moveAll();
    migration.finish();
    assertThat(count(keys)).isEqualTo("2");
  }

  @Test
  void evalsha_afterScriptFlush_failsWithNoScript() throws Exception {
    cluster.console().command("SCRIPT", "FLUSH");
    assertThat(awaitFailure(transport.evalsha("0".repeat(40), pair("s"), NONE)))
        .isInstanceOf(RedisReplyException.class)
        .hasMessageStartingWith("NOSCRIPT");
  }

  @Test
  void deadMaster_commandsFailAsNotSent_untilItsReplicaIsPromoted() throws Exception {
    byte[][] keys = pair("dead");
    beImpatient();
    assertThat(count(keys)).isEqualTo("1");
    RedisServerProcess killed = cluster.killMasterOf(keys[0]);
    String name = "127.0.0.1:" + killed.port();
    waitUntil(() -> !isUp(name));
    assertThat(awaitFailure(transport.get(keys[0])))
        .isInstanceOfSatisfying(
            StoreException.class, e -> assertThat(e.mayHaveHappened()).isFalse());
    cluster.awaitMaster(keys[0]);
    waitUntil(() -> succeeds(keys[0]));

    killed.restart();
    cluster.awaitStable();
    assertThat(Integer.parseInt(count(keys))).isGreaterThanOrEqualTo(1);
  }

  private boolean succeeds(byte[] key) throws Exception {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    transport.get(key).whenComplete((value, failed) -> done.complete(failed == null));
    return get(done);
  }

  @Test
  void deadMaster_commandWithALongTimeout_isAnsweredAfterFailover() throws Exception {
    byte[][] keys = pair("patient");
    assertThat(count(keys)).isEqualTo("1");
    Object before = transport.nodeOf(keys[0]);
    RedisServerProcess killed = cluster.killMasterOf(keys[0]);
    String name = "127.0.0.1:" + killed.port();
    waitUntil(() -> !isUp(name));
    CompletableFuture<byte[]> held = transport.get(keys[0]).toCompletableFuture();

    assertThat(get(held)).isIn(null, bytes("1"));
    assertThat(transport.nodeOf(keys[0])).isNotEqualTo(before);
    killed.restart();
    cluster.awaitStable();
  }

  private boolean isUp(String name) {
    ClusterNode node = transport.node(name);
    return node != null && node.gate().isUp();
  }

  private static long shardSubscribers(byte[] channel) {
    List<?> reply =
        (List<?>) cluster.masterOf(channel).console().command("PUBSUB", "SHARDNUMSUB", channel);
    return reply == null ? -1 : (Long) reply.get(1);
  }

  private static void publish(byte[] channel) {
    cluster.console().command("SPUBLISH", channel, "");
  }

  @Test
  void notifications_useShardedPubSub_untilTheSubscriptionCloses() throws Exception {
    byte[] channel = bytes("c{hint}");
    byte[] other = bytes("d{hint}");
    assertThat(transport.shardedChannels()).isTrue();
    AtomicInteger hints = new AtomicInteger();
    HintSubscription subscription =
        transport.subscribe(channel, message -> hints.incrementAndGet());
    HintSubscription second = transport.subscribe(other, message -> {});
    assertThat(get(subscription.ready())).isTrue();
    assertThat(get(second.ready())).isTrue();
    assertThat(shardSubscribers(channel)).isEqualTo(1);
    assertThat(transport.subscriptions().usedNodeCount()).isEqualTo(1);
    publish(channel);
    waitUntil(() -> hints.get() == 1);
    subscription.close();
    second.close();

    waitUntil(() -> shardSubscribers(channel) == 0);
    assertThat(transport.subscriptions().size()).isZero();
  }

  @Test
  void notifications_afterASlotMigration_comeFromTheNewMaster() throws Exception {
    byte[] channel = bytes("c{hint-moves}");
    AtomicInteger hints = new AtomicInteger();
    HintSubscription subscription =
        transport.subscribe(channel, message -> hints.incrementAndGet());
    assertThat(get(subscription.ready())).isTrue();
    away(channel).run();
    waitUntil(() -> shardSubscribers(channel) == 1);
    // Resubscribing notifies the listener once, because it may have missed messages.
    waitUntil(() -> hints.get() == 1);
    publish(channel);
    waitUntil(() -> hints.get() == 2);
    subscription.close();
    waitUntil(() -> shardSubscribers(channel) == 0);
  }

  @Test
  void subscriptionsOnSeveralSlots_areRestoredAfterAReconnect() throws Exception {
    byte[] one = bytes("c1");
    byte[] two = sameMaster(one);
    AtomicInteger hints = new AtomicInteger();
    assertThat(get(transport.subscribe(one, message -> hints.incrementAndGet()).ready())).isTrue();
    assertThat(get(transport.subscribe(two, message -> hints.incrementAndGet()).ready())).isTrue();
    cluster.masterOf(one).console().command("CLIENT", "KILL", "TYPE", "pubsub");

    waitUntil(() -> hints.get() >= 2);
    waitUntil(() -> shardSubscribers(one) == 1 && shardSubscribers(two) == 1);
    int before = hints.get();
    publish(two);
    waitUntil(() -> hints.get() > before);
  }

  /** Returns a key in a different slot on the same master. */
  private static byte[] sameMaster(byte[] key) {
    RedisServerProcess master = cluster.masterOf(key);
    for (int i = 0; ; i++) {
      byte[] candidate = bytes("other-" + i);
      if (RedisClusterProcess.slotOf(candidate) != RedisClusterProcess.slotOf(key)
          && cluster.masterOf(candidate).equals(master)) {
        return candidate;
      }
    }
  }

  @Test
  void notifications_afterAFailover_comeFromThePromotedReplica() throws Exception {
    byte[] channel = bytes("c{hint-dies}");
    beImpatient();
    AtomicInteger hints = new AtomicInteger();
    HintSubscription subscription =
        transport.subscribe(channel, message -> hints.incrementAndGet());
    assertThat(get(subscription.ready())).isTrue();
    RedisServerProcess killed = cluster.killMasterOf(channel);
    cluster.awaitMaster(channel);
    // Poll as a waiter would. The failed polls tell the client that its topology is out of date.
    waitUntil(() -> succeeds(channel) && shardSubscribers(channel) == 1);
    int before = hints.get();
    publish(channel);
    waitUntil(() -> hints.get() > before);
    subscription.close();
    killed.restart();
    cluster.awaitStable();
  }
}
