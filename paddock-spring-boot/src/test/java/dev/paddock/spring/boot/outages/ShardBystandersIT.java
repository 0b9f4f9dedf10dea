/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Contexts.LETTUCE_WRITES_IN_BACKGROUND;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.cloud.context.scope.refresh.RefreshScope;

/**
 * Uses each cache and lock on the healthy shards of a Cluster, while more of its calls wait for a
 * silent shard than Paddock has threads. All cells run together, because they mostly wait.
 */
@Tag("ci")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ShardBystandersIT {
  private static final int STUCK_CALLS = 24;
  private static final Duration FILL_LEASE = Duration.ofSeconds(3);

  /** The shared pool, three reserves and the topology's reader. */
  private static final int MAX_COMMAND_THREADS = PaddockThreads.SHARED_POOL_SIZE + 3 * 4 + 1;

  private static final AtomicInteger NEXT_ID = new AtomicInteger();
  private static final Map<Cell, FutureTask<?>> RUNS = new HashMap<>();
  private static final CompletableFuture<Void> SILENCE = new CompletableFuture<>();
  private static final CompletableFuture<Void> POOLS_BUSY = new CompletableFuture<>();
  private static volatile CompletableFuture<?> closeThatNeedsShard = completedFuture(true);
  private static PaddockThreads threads;
  private static RedisClusterProcess cluster;
  private static RedisServerProcess silent;
  private static List<RedisServerProcess> healthy;

  record Cell(ClusterFeature feature, ClusterClient client) {
    /**
     * Returns whether commands block Paddock's threads. An adopted cache's do if its writes block.
     */
    boolean blocksThreads() {
      return feature == ClusterFeature.ADOPTED_CACHE
          ? client == ClusterClient.JEDIS || !LETTUCE_WRITES_IN_BACKGROUND
          : client != ClusterClient.LETTUCE;
    }

    @Override
    public String toString() {
      return feature + " on " + client;
    }
  }

  static List<Cell> cells() {
    List<Cell> cells = new ArrayList<>();
    for (ClusterFeature feature : ClusterFeature.values()) {
      for (ClusterClient client : ClusterClient.values()) {
        if (client.compareTo(ClusterClient.BORROWED_LETTUCE) <= 0
            || feature == ClusterFeature.PLAIN_LOCK) {
          cells.add(new Cell(feature, client));
        }
      }
    }
    return cells;
  }

  @BeforeAll
  @Timeout(180)
  static void startAllCells() throws Exception {
    threads = new PaddockThreads();
    cluster = RedisClusterProcess.start("--cluster-node-timeout", "600000");
    // The own manager needs the shard that records its last clear.
    healthy = new ArrayList<>(cluster.nodes().subList(0, 3));
    silent = cluster.otherMaster(RedisClusterProcess.slotOf("pdk:all:books:".getBytes(UTF_8)));
    healthy.remove(silent);
    for (Cell cell : cells()) {
      Run run = new Run(cell);
      FutureTask<?> task = new FutureTask<>(run, null);
      RUNS.put(cell, task);
      new Thread(task).start();
      eventually(() -> run.ready || task.isDone());
    }
    threads.awaitTopology();
    silent.pause();
    SILENCE.complete(null);
    try {
      threads.awaitBusySharedPools(blockingCells());
    } finally {
      POOLS_BUSY.complete(null);
    }
  }

  private static long blockingCells() {
    return cells().stream().filter(Cell::blocksThreads).count();
  }

  /** Resumes the shard, because a thread cannot end while the application's client blocks it. */
  @AfterAll
  static void stop() {
    try {
      silent.resume();
      eventually(closeThatNeedsShard::isDone);
      closeThatNeedsShard.join();
      threads.awaitEnd();
    } finally {
      cluster.close();
    }
  }

  @ParameterizedTest
  @MethodSource("cells")
  void oneShardGoesSilent_theOthersKeepWorking(Cell cell) throws Throwable {
    try {
      RUNS.get(cell).get();
    } catch (ExecutionException e) {
      throw e.getCause();
    }
  }

  private static Object command(RedisServerProcess shard, Object... words) {
    try (RedisCommands redis = shard.connect()) {
      return redis.command(words);
    }
  }

  private static List<String> keys(RedisServerProcess shard, String pattern) {
    return ((List<?>) command(shard, "KEYS", pattern))
        .stream().map(key -> new String((byte[]) key, UTF_8)).toList();
  }

  /** One application. */
  private static final class Run implements Runnable {
    private final ClusterFeature feature;
    private final ClusterClient client;
    private final HeldQuery stuckWork = new HeldQuery(() -> "late");
    private ClusterFeature.Calls calls;
    volatile boolean ready;

    Run(Cell cell) {
      this.feature = cell.feature();
      this.client = cell.client();
    }

    @Override
    public void run() {
      Instance app = start();
      try {
        calls = feature.open(app);
        healthy.forEach(this::assertCallWorks);
        if (feature.isLock()) {
          checkLocks();
        } else if (feature == ClusterFeature.ADOPTED_CACHE) {
          checkAdoptedCache();
        } else {
          checkOwnCache();
        }
        // Of the cells on Lettuce's own connections, only the adopted cache borrows any.
        int borrowingCells = RUNS.size() - (ClusterFeature.values().length - 1);
        assertThat(threads.named("paddock-redis-.*"))
            .as("command threads of all cells")
            .hasSizeLessThanOrEqualTo(borrowingCells * MAX_COMMAND_THREADS);
      } finally {
        stuckWork.release();
        close(app);
      }
    }

    /**
     * On Jedis, a close may wait for one command timeout, which is ten minutes for the adopted
     * cache. {@link JedisShutdownIT} tests that wait.
     */
    private void close(Instance app) {
      if (feature == ClusterFeature.ADOPTED_CACHE && client == ClusterClient.JEDIS) {
        closeThatNeedsShard = app.closeInBackground();
      } else {
        app.close();
      }
    }

    private Instance start() {
      Instance app =
          client.start(
              healthy.get(0).port(),
              ClusterFeature.Job.class,
              feature.property,
              "paddock.defaults.lease-time=" + FILL_LEASE,
              "paddock.defaults.max-load-time=10m",
              // Long enough that a busy machine does not look like an outage. An adopted cache's
              // callers wait for the application's client anyway.
              "paddock.command-timeout="
                  + (feature == ClusterFeature.ADOPTED_CACHE ? "10m" : "5s"));
      if (client == ClusterClient.REFRESH_SCOPED_JEDIS) {
        app.context.getBean(LeaseLock.class);
        app.context.getBean(RefreshScope.class).refreshAll();
      }
      return app;
    }

    private void checkLocks() {
      CompletableFuture<?> timedOut = silenceShard();
      healthy.forEach(this::assertCallWorks);
      timedOut.join();
      healthy.forEach(this::assertCallWorks);
    }

    private void checkOwnCache() {
      boolean borrows = client != ClusterClient.LETTUCE;
      RedisServerProcess shard = healthy.get(0);
      String kept = store(shard);
      String evictedEarly = store(healthy.get(1));

      CompletableFuture<?> timedOut = silenceShard();
      assertEvictionWorks(healthy.get(1), evictedEarly);
      timedOut.join();
      // The eviction's reply may have come after the timeouts, and closed the circuit.
      callSilentShard(() -> "row").join();

      // A known limit: borrowed connections have one circuit breaker for all shards.
      assertThat(calls.call().apply(kept, () -> "loaded")).isEqualTo(borrows ? "loaded" : "first");
      assertEvictionWorks(shard, kept);
    }

    private void checkAdoptedCache() {
      var _ = silenceShard();
      healthy.forEach(this::assertCallWorks);

      RedisServerProcess shard = healthy.get(0);
      String id = nextIdOn(shard);
      Library.Query longLoad =
          () -> {
            String lease = keys(shard, "pdk:*:" + id).get(0);
            byte[] granted = (byte[]) command(shard, "DUMP", lease);
            // The renewal needs a thread, although the silent shard has all of the shared pool.
            eventually(() -> !Arrays.equals(granted, (byte[]) command(shard, "DUMP", lease)));
            return "slow";
          };
      assertThat(calls.call().apply(id, longLoad)).isEqualTo("slow");
    }

    /**
     * Lets the shard go silent with work in progress, and then calls it again.
     *
     * @return a future that completes when those later calls have ended
     */
    private CompletableFuture<?> silenceShard() {
      var _ = callSilentShard(stuckWork);
      stuckWork.awaitRuns(STUCK_CALLS);
      ready = true;
      SILENCE.join();
      CompletableFuture<?> later = callSilentShard(() -> "row");
      POOLS_BUSY.join();
      return later;
    }

    private CompletableFuture<?> callSilentShard(Library.Query query) {
      CompletableFuture<?> all =
          CompletableFuture.allOf(
              Stream.generate(() -> nextIdOn(silent))
                  .limit(STUCK_CALLS)
                  .map(id -> Library.later(() -> calls.call().apply(id, query)))
                  .toArray(CompletableFuture[]::new));
      // A lock fails without its shard, but a read must not.
      return feature.isLock() ? all.exceptionally(failure -> null) : all;
    }

    private String nextIdOn(RedisServerProcess shard) {
      int number = cluster.nodes().indexOf(shard);
      return Stream.generate(() -> "id" + NEXT_ID.incrementAndGet())
          .filter(id -> (feature.slotOf(id) * 3 + 2) / RedisClusterProcess.SLOTS == number)
          .findFirst()
          .orElseThrow();
    }

    private void assertCallWorks(RedisServerProcess shard) {
      if (feature.isLock()) {
        String id = callUnderLease(shard);
        assertThat(keys(shard, "*:" + id)).as("the lock after its release").isEmpty();
      } else {
        String id = store(shard);
        assertThat(calls.call().apply(id, () -> "no hit")).isEqualTo("first");
        assertEvictionWorks(shard, id);
      }
    }

    private String callUnderLease(RedisServerProcess shard) {
      String id = nextIdOn(shard);
      Library.Query query = () -> keys(shard, "pdk:*:" + id).isEmpty() ? "no lease" : "first";
      assertThat(calls.call().apply(id, query)).isEqualTo("first");
      return id;
    }

    private String store(RedisServerProcess shard) {
      String id = callUnderLease(shard);
      eventually(() -> !keys(shard, "books*:" + id).isEmpty());
      return id;
    }

    private void assertEvictionWorks(RedisServerProcess shard, String id) {
      calls.evict().accept(id);
      eventually(() -> keys(shard, "books*:" + id).isEmpty());
    }
  }
}
