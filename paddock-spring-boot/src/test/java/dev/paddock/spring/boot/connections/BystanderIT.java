/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import dev.paddock.spring.boot.fixture.Bystander;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.event.command.CommandListener;
import io.lettuce.core.event.command.CommandStartedEvent;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.ClassUtils;

/**
 * Checks that the application's own Redis commands get the right replies while Paddock uses the
 * same pool. Meanwhile, cached calls wait and are interrupted, caches are cleared and Redis fails.
 * It also compares Lettuce's timeouts and backpressure with and without Paddock.
 */
@Tag("ci")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class BystanderIT {
  private static final long SEED = Long.getLong("paddock.bystander.seed", 1);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);
  private static final int ROUNDS_AROUND_FAULT = 15;
  private static final boolean HAS_MAINTENANCE_EVENTS =
      ClassUtils.isPresent("io.lettuce.core.MaintNotificationsConfig", null);

  /** Leaves some CPU time to Paddock's calls. */
  private static final Duration PAUSE = Duration.ofMillis(2);

  @AutoClose private static final RedisServerProcess single = RedisServerProcess.start();

  /** A Cluster that never fails over, because a failover could lose the bystander's writes. */
  @AutoClose
  private static final RedisClusterProcess cluster =
      RedisClusterProcess.start("--cluster-node-timeout", "600000");

  private final Random random = new Random(SEED);
  private final AtomicInteger rounds = new AtomicInteger();
  private volatile boolean stopped;

  @ParameterizedTest(name = "{0}, Cluster: {1}")
  @CsvSource({"JEDIS, false", "JEDIS, true", "LETTUCE, false", "REDISSON, false"})
  void applicationsCommands_afterABusyServer_getTheirOwnReplies(
      PooledClient client, boolean sharded) {
    run(client, sharded, LONG_TIMEOUT, List.of(ServerFault.BUSY));
  }

  @Tag("full")
  @ParameterizedTest(name = "{0}, Cluster: {1}")
  @CsvSource({
    "JEDIS, false",
    "JEDIS, true",
    "LETTUCE, false",
    "LETTUCE, true",
    "REDISSON, false",
    "REDISSON, true"
  })
  void applicationsCommands_afterEveryFault_getTheirOwnReplies(
      PooledClient client, boolean sharded) {
    List<ServerFault> faults = new ArrayList<>(List.of(ServerFault.values()));
    Collections.shuffle(faults, random);
    // Inject the faults that drop connections last. The test tolerates connection errors after
    // them, which could hide the errors of a later fault.
    faults.sort(Comparator.comparing(ServerFault::dropsConnections));
    run(client, sharded, SHORT_TIMEOUT, faults);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void watchedCommands_inTransactionsAndPipelines_getTheirOwnReplies(String client) {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(), Instance.ADOPTED, "spring.data.redis.client-type=" + client)) {
      StringRedisTemplate template = Templates.plain(app);
      String large = "*2\r\n$3\r\nDEL\r\n".repeat(5_000);
      Runnable commands =
          () -> {
            template.opsForValue().set("books::1", large);
            template.hasKey("books::1");
            template.keys("books::1*");
            template.opsForValue().getAndDelete("books::1");
            template.delete("books::1");
          };
      List<Object> replies = List.of(true, true, Set.of("books::1"), large, 0L);

      assertThat(template.executePipelined(session(commands, () -> null))).isEqualTo(replies);
      Runnable multi =
          () -> {
            template.watch("books::1");
            template.multi();
            commands.run();
          };
      assertThat(template.execute(session(multi, template::exec))).isEqualTo(replies);

      var popped = Library.later(() -> template.opsForList().leftPop("jobs", Duration.ZERO));
      eventually(() -> redis.console().text("INFO", "clients").contains("blocked_clients:1"));
      assertThat(template.delete("books::1")).isFalse();
      template.opsForList().rightPush("jobs", "job");
      assertThat(popped.join()).isEqualTo("job");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"JEDIS", "LETTUCE"})
  void watchedCommands_thatAClusterRedirects_getTheirOwnReplies(PooledClient client) {
    List<RedisServerProcess> primaries = resetPrimaries(true);
    try (Instance app = client.start(primaries.get(0).port(), true, LONG_TIMEOUT)) {
      StringRedisTemplate template = Templates.plain(app);
      int slot = ClusterSlotHashUtil.calculateSlot("books::1");
      template.opsForValue().set("books::1", "Tides");
      var migration = cluster.migrate(slot, cluster.otherMaster(slot));

      migration.begin();
      migration.moveAll();
      assertThat(template.hasKey("books::1")).as("after ASK").isTrue();
      migration.finish();
      assertThat(template.delete("books::1")).as("after MOVED").isTrue();
      assertThat(template.hasKey("books::1")).isFalse();
    }
  }

  private static SessionCallback<Object> session(Runnable commands, Supplier<Object> result) {
    return new SessionCallback<>() {
      @Override
      public <K, V> Object execute(RedisOperations<K, V> operations) {
        commands.run();
        return result.get();
      }
    };
  }

  @Test
  @SuppressWarnings("deprecation") // Lettuce 6 has no alternative to reactive().
  void lettuceCommands_whileWatched_stillTimeOutCancelAndFireAndForget() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app = new Instance(redis.port(), Instance.ADOPTED);
        var connection =
            ((RedisClient) app.context.getBean(LettuceConnectionFactory.class).getNativeClient())
                .connect()) {
      connection.sync().incr("visits");

      connection.setAutoFlushCommands(false);
      connection.async().del("visits").cancel(true);
      connection.setTimeout(Duration.ofMillis(1));
      assertThat(connection.async().del("visits").toCompletableFuture())
          .failsWithin(LONG_TIMEOUT)
          .withThrowableThat()
          .withCauseInstanceOf(RedisCommandTimeoutException.class);
      connection.setTimeout(LONG_TIMEOUT);
      connection.flushCommands();
      connection.setAutoFlushCommands(true);

      assertThat(connection.reactive().get("visits").block()).isEqualTo("1");

      // This comes last, because Lettuce reads no more replies after a command without an output.
      var key = new CommandArgs<>(StringCodec.UTF8).addKey("visits");
      var forgotten = new AsyncCommand<>(new Command<>(CommandType.INCR, null, key));
      connection.dispatch(forgotten);
      assertThat((CompletableFuture<?>) forgotten).succeedsWithin(LONG_TIMEOUT);
      eventually(() -> redis.console().text("GET", "visits").equals("2"));
    }
  }

  @Test
  void lettuceConnection_withTheApplicationsOwnListener_stillNotifiesItAndChangesItsTimeout() {
    try (Instance app = new Instance(single.port(), Instance.ADOPTED)) {
      var client =
          (RedisClient) app.context.getBean(LettuceConnectionFactory.class).getNativeClient();
      Set<Object> started = ConcurrentHashMap.newKeySet();
      client.addListener(
          new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
              started.add(event.getCommand().getType());
            }
          });
      try (var connection = client.connect()) {
        connection.setTimeout(Duration.ofMillis(1));

        assertThat(connection.async().blpop(0, "nothing").toCompletableFuture())
            .failsWithin(LONG_TIMEOUT.dividedBy(2))
            .withThrowableThat()
            .withCauseInstanceOf(RedisCommandTimeoutException.class);
        assertThat(started).contains(CommandType.BLPOP);
      }
    }
  }

  @Test
  void lettuceOnOneServer_whileWatched_keepsItsTimeoutsAndBackpressure() {
    var server = new RedisStandaloneConfiguration("127.0.0.1", single.port());
    assertLettuceIsWatchedAndUnchanged(server, false, List.of(single), () -> {});
  }

  @Test
  void lettuceOnACluster_whileWatched_keepsItsTimeoutsAndBackpressure() {
    var nodes = new RedisClusterConfiguration();
    GuardedRedis.nodes(cluster.masters()).forEach(nodes::addClusterNode);
    assertLettuceIsWatchedAndUnchanged(nodes, false, cluster.masters(), () -> {});
  }

  @ParameterizedTest(name = "reads from replicas: {0}")
  @ValueSource(booleans = {false, true})
  void lettuceWithSentinel_whileWatched_keepsItsTimeoutsAndBackpressure(boolean fromReplicas) {
    try (SentinelGroup group = SentinelGroup.start(LONG_TIMEOUT)) {
      var sentinels = new RedisSentinelConfiguration().master(SentinelGroup.NAME);
      GuardedRedis.nodes(group.sentinels()).forEach(sentinels::addSentinel);
      assertLettuceIsWatchedAndUnchanged(
          sentinels, fromReplicas, group.servers(), group::awaitSync);
    }
  }

  private static void assertLettuceIsWatchedAndUnchanged(
      RedisConfiguration topology,
      boolean fromReplicas,
      List<RedisServerProcess> servers,
      Runnable awaitReplicas) {
    try (LettuceApp plain = new LettuceApp(topology, fromReplicas, false);
        LettuceApp watched = new LettuceApp(topology, fromReplicas, true)) {
      StringRedisTemplate template = Templates.plain(watched.instance);
      String id = UUID.randomUUID().toString();
      watched.instance.library.find(id, () -> "Tides");
      template.delete("books::unloaded-" + id);
      eventually(() ->
          servers.stream()
              .map(server -> (List<?>) server.console().command("KEYS", "pdk:*unloaded-" + id))
              .anyMatch(marks -> !marks.isEmpty()));
      template
          .opsForList()
          .rightPushAll(LettuceApp.LONG_LIST, Collections.nCopies(200, "x".repeat(10_000)));
      watched.instance.awaitIdle();
      awaitReplicas.run();

      // On a Cluster, Lettuce itself wraps each command, and so has no backpressure.
      assertSoftly(softly -> {
        softly
            .assertThat(watched.stopsReadingForSlowReader())
            .as("backpressure")
            .isEqualTo(plain.stopsReadingForSlowReader())
            .isEqualTo(!(topology instanceof RedisClusterConfiguration));
        if (HAS_MAINTENANCE_EVENTS) {
          softly
              .assertThat(watched.waitsLongerInMaintenance(servers))
              .as("longer timeouts")
              .isEqualTo(plain.waitsLongerInMaintenance(servers))
              .isTrue();
        }
      });
    }
  }

  @Test
  void applicationsCommands_withoutPausesBesideShortWaits_getTheirOwnReplies() {
    runShortWaits(20);
  }

  @Tag("full")
  @Test
  @Timeout(value = 1800, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void applicationsCommands_withoutPausesBesideManyShortWaits_getTheirOwnReplies() {
    runShortWaits(1000);
  }

  /**
   * On a Cluster, Jedis can return a subscriber's connection to the pool while UNSUBSCRIBE is still
   * being written. A reader that borrows it at once gets wrong replies. That race takes hundreds of
   * waits, so this also checks that no subscriber's connection is reused for commands.
   */
  private static void runShortWaits(int count) {
    int port = resetPrimaries(true).get(0).port();
    try (Instance loading = PooledClient.JEDIS.start(port, true, LONG_TIMEOUT);
        Instance waiting = PooledClient.JEDIS.start(port, true, LONG_TIMEOUT);
        Bystander bystander = new Bystander(waiting, Duration.ZERO)) {
      Set<String> subscribers = new HashSet<>();
      for (int i = 0; i < count; i++) {
        subscribers.addAll(waitBriefly(loading, waiting, "book-" + i));
      }
      assertThat(bystander.failureAfterMoreRounds()).isNull();
      assertThat(clusterConnections("normal")).doesNotContainAnyElementsOf(subscribers);
    }
  }

  /** Makes one call wait for the other instance, and returns the connections that subscribed. */
  private static Set<String> waitBriefly(Instance loading, Instance waiting, String id) {
    Set<String> subscribers = new HashSet<>();
    HeldQuery query = new HeldQuery(() -> "Tides");
    var load = Library.later(() -> loading.library.find(id, query));
    query.awaitRuns(1);
    int waits = waiting.waits();
    var wait = Library.later(() -> waiting.library.find(id, query));
    try {
      eventually(() -> waiting.waits() > waits && subscribers.addAll(clusterConnections("pubsub")));
    } finally {
      query.release();
    }
    assertThat(List.of(load.join(), wait.join())).containsOnly("Tides");
    return subscribers;
  }

  /** Returns the node's port and the client's ID for each connection of a CLIENT LIST type. */
  private static List<String> clusterConnections(String type) {
    List<String> connections = new ArrayList<>();
    for (RedisServerProcess node : cluster.nodes()) {
      node.console()
          .text("CLIENT", "LIST", "TYPE", type)
          .lines()
          .forEach(line -> connections.add(node.port() + " " + line.split(" ", 2)[0]));
    }
    return connections;
  }

  private static List<RedisServerProcess> resetPrimaries(boolean sharded) {
    List<RedisServerProcess> primaries = sharded ? cluster.masters() : List.of(single);
    (sharded ? cluster.nodes() : primaries).forEach(ServerFault::addUser);
    primaries.forEach(server -> ServerFault.send(server, "FLUSHALL"));
    return primaries;
  }

  private void run(
      PooledClient client, boolean sharded, Duration timeout, List<ServerFault> faults) {
    List<RedisServerProcess> primaries = resetPrimaries(sharded);
    int port = primaries.get(0).port();
    try (Instance loading = client.start(port, sharded, timeout);
        Instance waiting = client.start(port, sharded, timeout);
        Bystander bystander = new Bystander(waiting, PAUSE)) {
      var traffic = Library.later(() -> waitClearAndInterrupt(loading, waiting));
      try {
        awaitRounds();
        for (ServerFault fault : faults) {
          endWaitDuring(fault, primaries, loading, waiting);
          if (fault != ServerFault.NONE) {
            bystander.awaitRecovery();
          }
          awaitRounds();
          RuntimeException failure = bystander.failureAfterMoreRounds();
          if (failure != null && !alsoHappensWithoutPaddock(failure, fault)) {
            throw new AssertionError("a command failed after " + fault + ", seed " + SEED, failure);
          }
        }
      } finally {
        stopped = true;
        traffic.join();
      }
      assertThat(waiting.waits()).isGreaterThan(faults.size());
    }
  }

  /** A dropped connection stays in the pool and fails its next command, even much later. */
  private static boolean alsoHappensWithoutPaddock(RuntimeException failure, ServerFault fault) {
    return fault.dropsConnections() && Outages.isOutage(failure);
  }

  private void awaitRounds() {
    for (int i = 0; i < ROUNDS_AROUND_FAULT; i++) {
      int before = rounds.get();
      eventually(() -> rounds.get() > before);
    }
  }

  private static void endWaitDuring(
      ServerFault fault, List<RedisServerProcess> primaries, Instance loading, Instance waiting) {
    String id = UUID.randomUUID().toString();
    HeldQuery query = new HeldQuery(() -> "Tides");
    var load = Library.later(() -> loading.library.find(id, query));
    query.awaitRuns(1);
    int waits = waiting.waits();
    Thread waiter = startRead(waiting, id);
    eventually(() -> waiting.waits() > waits);
    primaries.forEach(fault::start);
    try {
      waiter.interrupt();
      query.release();
      long end =
          System.nanoTime() + (fault.causesTimeouts() ? SHORT_TIMEOUT.toNanos() : 0) + 500_000_000;
      eventually(() -> System.nanoTime() - end > 0);
    } finally {
      primaries.forEach(fault::end);
    }
    eventually(() -> load.isDone() && !waiter.isAlive());
  }

  private boolean waitClearAndInterrupt(Instance loading, Instance waiting) {
    var aside = Templates.aside(waiting, Templates.plain(waiting));
    while (!stopped) {
      String id = UUID.randomUUID().toString();
      List<Thread> readers = List.of(startRead(loading, id), startRead(waiting, id));
      LockSupport.parkNanos(random.nextInt(20_000_000));
      switch (random.nextInt(8)) {
        case 0 -> ignoreFailure(() -> waiting.cache("lists").clear());
        case 1 -> ignoreFailure(() -> aside.deleteMatching("drafts::*"));
        case 2 -> readers.get(1).interrupt();
        default -> {}
      }
      eventually(() -> readers.stream().noneMatch(Thread::isAlive));
      rounds.incrementAndGet();
    }
    return true;
  }

  private static Thread startRead(Instance app, String id) {
    Library.Query slow =
        () -> {
          LockSupport.parkNanos(20_000_000);
          return "Tides";
        };
    Thread reader = new Thread(() -> ignoreFailure(() -> app.library.find(id, slow)));
    reader.start();
    return reader;
  }

  /** Paddock's own calls may fail during a fault. Other tests cover them. */
  private static void ignoreFailure(Runnable call) {
    var _ = catchThrowable(call::run);
  }
}
