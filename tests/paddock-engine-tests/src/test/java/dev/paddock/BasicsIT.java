/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.redis.FencedWrite;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.jedis.JedisRedis;
import dev.paddock.redis.lettuce.FencedWrites;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ChildJvm;
import dev.paddock.testkit.internal.ScheduledJobAssertions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests Paddock's guarantees with default options, on real servers. Do not tune these tests: a
 * scenario that needs a setting to pass has found a bad default. The etcd and ZooKeeper modules run
 * the same {@link ScheduledJobAssertions}.
 */
@Timeout(120)
final class BasicsIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final String KEY = "all";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final AtomicInteger loads = new AtomicInteger();
  private final AtomicInteger waiting = new AtomicInteger();

  @AfterEach
  void stop() throws Exception {
    threads.shutdownNow();
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
    redis.close();
  }

  @Test
  void concurrentMisses_onThreeInstances_loadOnce() throws Exception {
    List<Future<String>> herd =
        herd(
            List.of(instance(), instance(), instance()),
            key -> {
              loads.incrementAndGet();
              await().atMost(LIMIT).until(() -> waiting.get() >= 2);
              return "posts";
            });

    assertThat(results(herd)).hasSize(60).containsOnly("posts");
    assertThat(loads).hasValue(1);
  }

  @Test
  void concurrentCallers_thatModifyTheValue_doNotSeeEachOthersChanges() throws Exception {
    Paddock paddock =
        closing(Paddock.newBuilder().store(LettuceRedis.connect(redis.uri())).build());
    Cache<String, byte[]> prices = paddock.cache("prices", Codecs.bytes()).build();
    KeyLoader<String, byte[]> loader =
        key -> {
          await().atMost(LIMIT).until(() -> Protector.of(prices).waitCounter().activeWaits() == 7);
          return new byte[] {100};
        };

    List<Future<String>> herd = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      herd.add(
          threads.submit(() -> {
            byte[] price = prices.get(KEY, loader);
            price[0] = (byte) (price[0] - 10);
            return "price " + price[0];
          }));
    }

    assertThat(results(herd)).hasSize(8).containsOnly("price 90");
  }

  @Test
  void loadingProcessIsKilled_oneWaiterLoadsInsteadAndAllCallersGetTheValue() throws Exception {
    List<Cache<String, String>> instances = List.of(instance(), instance());
    OtherProcess loader = loadingProcess();
    List<Future<String>> herd = herd(instances, this::load);
    await().atMost(LIMIT).until(() -> waiting.get() >= 2);

    loader.jvm.kill();

    assertThat(results(herd)).hasSize(40).containsOnly("new");
    assertThat(loads).hasValue(1);
  }

  @Test
  void loader_pausedPastItsLease_isReplacedAndDoesNotStoreItsOldValue() throws Exception {
    List<Cache<String, String>> instances = List.of(instance(), instance());
    OtherProcess loader = loadingProcess();

    loader.jvm.pause();
    assertThat(results(herd(instances, this::load))).hasSize(40).containsOnly("new");
    loader.jvm.resume();
    loader.jvm.sendLine("old");
    loader.awaitLine("done");

    assertThat(instances.get(0).get(KEY, this::load)).isEqualTo("new");
    assertThat(loads).hasValue(1);
  }

  @Test
  void job_startedEverywhereAtOnce_runsOnceOnRedis() throws Exception {
    ScheduledJobAssertions.assertRunsOnce(this::lock);
  }

  @Test
  void job_startedEverywhereAtOnce_runsOnceOnRedisWithJedis() throws Exception {
    ScheduledJobAssertions.assertRunsOnce(
        () -> LeaseLock.newBuilder().store(JedisRedis.connect(redis.uri()).leases()).build());
  }

  @Test
  void job_startedEverywhereAtOnce_runsOnceOnRedlock() throws Exception {
    String uri = redlock(closing(RedisServerProcess.start()));

    ScheduledJobAssertions.assertRunsOnce(() -> LeaseLock.connect(uri));
  }

  @Test
  void job_startedEverywhereAtOnce_runsOnceOnRedlockWithAServerDown() throws Exception {
    RedisServerProcess third = closing(RedisServerProcess.start());
    String uri = redlock(third);
    third.kill();

    ScheduledJobAssertions.assertRunsOnce(() -> LeaseLock.connect(uri));
  }

  @Test
  void fencedCounter_lockHolderStallsPastItsLease_losesNoIncrement() {
    Counter counter = new Counter();
    LeaseLock here = closing(lock());
    LeaseLock there = closing(lock());
    LeaseOptions patient = LeaseOptions.defaults().waitTime(LIMIT);

    Lease stalled = here.tryAcquire("n", patient.leaseTime(Duration.ofSeconds(1))).orElseThrow();
    long seenByStalled = counter.claimAndRead(stalled);
    Lease next = there.tryAcquire("n", patient).orElseThrow();
    long seenByNext = counter.claimAndRead(next);

    assertThat(counter.write(stalled, seenByStalled + 1)).isFalse();
    assertThat(counter.write(next, seenByNext + 1)).isTrue();
    assertThat(counter.claimAndRead(next)).isOne();
  }

  // ---- caches

  private Cache<String, String> instance() {
    Paddock paddock =
        closing(
            Paddock.newBuilder()
                .store(LettuceRedis.connect(redis.uri()))
                .listener(event -> {
                  if (event instanceof CacheEvent.LeaseContended) {
                    waiting.incrementAndGet();
                  }
                })
                .build());
    return trending(paddock);
  }

  /** Warms up on another cache, since loading classes on a busy machine can outlast a timeout. */
  private static Cache<String, String> trending(Paddock paddock) {
    Cache<String, String> warmUp = paddock.cache("warm-up", Codecs.string()).build();
    await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptions()
        .until(() -> {
          String key = UUID.randomUUID().toString();
          warmUp.invalidate(key);
          return warmUp.get(key, same -> same).equals(warmUp.getIfPresent(key));
        });
    return paddock.cache("trending", Codecs.string()).build();
  }

  private String load(String key) {
    loads.incrementAndGet();
    return "new";
  }

  private List<Future<String>> herd(
      List<Cache<String, String>> instances, KeyLoader<String, String> loader) {
    List<Future<String>> calls = new ArrayList<>();
    for (Cache<String, String> cache : instances) {
      for (int i = 0; i < 20; i++) {
        calls.add(threads.submit(() -> cache.get(KEY, loader)));
      }
    }
    return calls;
  }

  private static List<String> results(List<Future<String>> calls) throws Exception {
    List<String> results = new ArrayList<>();
    for (Future<String> call : calls) {
      results.add(call.get());
    }
    return results;
  }

  private OtherProcess loadingProcess() throws Exception {
    OtherProcess process = new OtherProcess(redis.uri());
    opened.add(process.jvm::killWithoutWaiting);
    process.awaitLine("loading");
    return process;
  }

  /** A JVM that loads the key, and takes the value from its standard input. */
  static final class OtherProcess implements ChildJvm.Listener {
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final ChildJvm jvm;

    OtherProcess(String uri) throws IOException {
      ProcessBuilder builder =
          ChildJvm.builder(List.of("-XX:TieredStopAtLevel=1"), getClass().getName(), uri);
      jvm = ChildJvm.start("the loader", builder.redirectErrorStream(true), this);
    }

    public static void main(String[] args) {
      try (Paddock paddock = Paddock.newBuilder().store(LettuceRedis.connect(args[0])).build()) {
        trending(paddock)
            .get(
                KEY,
                key -> {
                  System.out.println("loading");
                  return new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine();
                });
      }
      System.out.println("done");
    }

    void awaitLine(String line) {
      await().atMost(LIMIT).untilAsserted(() -> assertThat(lines).contains(line));
    }

    @Override
    public void onLine(String line) {
      lines.add(line);
    }

    @Override
    public void onReadFailure(String message) {
      lines.add(message);
    }

    @Override
    public void onUnexpectedEof() {}
  }

  // ---- locks

  private LeaseLock lock() {
    return LeaseLock.newBuilder().store(LettuceRedis.leases(redis.uri())).build();
  }

  private String redlock(RedisServerProcess third) {
    RedisServerProcess second = closing(RedisServerProcess.start());
    String uri =
        "redlock://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d"
            .formatted(redis.port(), second.port(), third.port());
    LettuceRedis.redlock(uri).bootstrap(RedlockBootstrap.NEW_SERVERS);
    return uri;
  }

  /** A number in a Redis key, which holders change by reading and then writing it. */
  private final class Counter {
    private final byte[] key = "counter".getBytes(UTF_8);
    private final StatefulRedisConnection<byte[], byte[]> connection =
        closing(RedisClient.create(redis.uri())).connect(ByteArrayCodec.INSTANCE);

    long claimAndRead(Lease lease) {
      assertThat(send(FencedWrite.claim(key, lease))).isTrue();
      byte[] value = connection.sync().get(key);
      return value == null ? 0 : Long.parseLong(new String(value, UTF_8));
    }

    boolean write(Lease lease, long value) {
      return send(FencedWrite.set(key, Long.toString(value).getBytes(UTF_8), null, lease));
    }

    private boolean send(FencedWrite write) {
      return FencedWrites.send(connection.async(), write).toCompletableFuture().join().accepted();
    }
  }

  private <T extends AutoCloseable> T closing(T resource) {
    opened.add(resource);
    return resource;
  }
}
