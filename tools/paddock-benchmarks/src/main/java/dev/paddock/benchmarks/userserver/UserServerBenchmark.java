/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.userserver;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.PaddockException;
import dev.paddock.StoreException;
import dev.paddock.benchmarks.contenders.LuaScript;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.Unmeasured;
import dev.paddock.redis.FencedWrite;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.internal.client.LettuceServers;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.codec.ByteArrayCodec;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Benchmarks a user's own Redis, alternating between Paddock and plain commands.
 *
 * <p>The server may hold real data. The run's keys therefore have a unique prefix and a TTL, and
 * are deleted by name at the end. The exception is the lock's fencing counter, which is kept if
 * another lock uses it. No command scans keys or changes a setting.
 */
public final class UserServerBenchmark implements AutoCloseable {
  /** The TTL of the run's keys, which removes them if this process is killed. */
  private static final long KEY_TTL_MILLIS = 120_000;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);
  private static final byte[] VALUE = new byte[200];
  private static final int CALLERS = 20;
  private static final long LOAD_MILLIS = 50;
  private static final int MAX_NAME_ATTEMPTS = 64;
  private static final byte[] DELETE_IF_EQUAL =
      LuaScript.bytes(
          "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"
              + " return 0");

  /**
   * The result of one stage. The component names are JSON fields.
   *
   * @param what the name of the stage
   * @param paddock Paddock's latency, or null if the stage does not use Paddock
   * @param bare the baseline's latency
   * @param bareIs a description of the baseline's commands
   */
  public record StageResult(
      String what,
      String unit,
      @Nullable Quantiles paddock,
      Quantiles bare,
      String bareIs,
      String note) {}

  private final String prefix =
      "paddock-benchmark:" + UUID.randomUUID().toString().substring(0, 13) + ":";
  private final Set<String> createdKeys = new LinkedHashSet<>();
  private final int rounds;
  private final PrintStream progress;
  private final RedisClient client;
  private final StatefulRedisConnection<byte[], byte[]> connection;
  private final RedisCommands<byte[], byte[]> redis;
  private final List<Paddock> paddocks = new ArrayList<>();
  private final List<Cache<String, byte[]>> caches = new ArrayList<>();
  private final List<LeaseLock> locks = new ArrayList<>();
  private String leaseName = "";
  private String fencingCounterKey = "";
  private boolean counterIsOurs;
  private long lastToken;
  private int keyCount;

  /** Connects, or throws IllegalArgumentException if the URI does not name a single server. */
  public UserServerBenchmark(String uri, int rounds, PrintStream progress) {
    this.rounds = rounds;
    this.progress = progress;
    requireSingleServer(uri);
    // Let Paddock parse the URI and connect first, because its errors omit the password.
    LettuceRedis.connect(uri);
    requirePrimary(uri);
    client = RedisClient.create(RedisURI.create(uri));
    connection = client.connect(ByteArrayCodec.INSTANCE);
    redis = connection.sync();
    for (int i = 0; i < 2; i++) {
      Paddock paddock = Paddock.newBuilder().store(LettuceRedis.connect(uri)).build();
      paddocks.add(paddock);
      caches.add(
          paddock
              .<String, byte[]>cache("bench", Codecs.bytes())
              .keyPrefix(prefix)
              .timeToLive(Duration.ofMillis(KEY_TTL_MILLIS))
              .maxWait(Duration.ofSeconds(30))
              .build());
      locks.add(LeaseLock.newBuilder().store(LettuceRedis.leases(uri)).build());
    }
  }

  private static void requireSingleServer(String uri) {
    if (RedisUriText.hasRedlockScheme(uri)
        || RedisUriText.hasSentinelScheme(uri)
        || RedisUriText.listsClusterSeeds(uri)) {
      throw new IllegalArgumentException(
          "--redis takes one server, redis://user:password@host:6379/0 or rediss://: no list, no"
              + " redis-sentinel:// and no redlock; name the primary itself");
    }
  }

  /** Rejects a replica up front, instead of failing at the first write. */
  private static void requirePrimary(String uri) {
    try (LettuceServers servers = LettuceServers.create(CONNECT_TIMEOUT);
        StatefulRedisConnection<byte[], byte[]> connection =
            servers.connect(LettuceServers.named(uri).get(0))) {
      if (connection.sync().info("replication").contains("role:slave")) {
        throw new StoreException("it is a replica: name its primary", null, false);
      }
    } catch (RedisCommandExecutionException e) {
      // Skip the check if the ACL forbids INFO, which the benchmark itself does not need.
      return;
    }
  }

  private interface Stage {
    StageResult run() throws InterruptedException;
  }

  /**
   * Runs all stages in order.
   *
   * @param unmeasured receives the first stage that fails, and the later ones, which are skipped
   */
  public List<StageResult> measure(List<Unmeasured> unmeasured) throws InterruptedException {
    Map<String, Stage> stages = new LinkedHashMap<>();
    stages.put("round trip", this::roundTrip);
    stages.put("hit", this::hit);
    stages.put("fill", this::fill);
    stages.put("herd", this::herd);
    stages.put("lease hand-over", this::measureLockHandOver);
    List<StageResult> all = new ArrayList<>();
    for (Map.Entry<String, Stage> stage : stages.entrySet()) {
      if (!unmeasured.isEmpty()) {
        unmeasured.add(new Unmeasured(stage.getKey(), "not tried"));
        continue;
      }
      log(stage.getKey());
      try {
        all.add(stage.getValue().run());
      } catch (RuntimeException e) {
        log("  could not be measured: " + reason(e));
        unmeasured.add(new Unmeasured(stage.getKey(), reason(e)));
      }
    }
    return all;
  }

  /** Describes a failure. Quotes only known Redis errors, because others may echo a password. */
  public static String reason(RuntimeException thrown) {
    for (Throwable each = thrown; each != null; each = each.getCause()) {
      String message = String.valueOf(each.getMessage());
      if (each instanceof PaddockException || message.matches("(NOPERM|OOM|READONLY|MOVED) .*")) {
        return message;
      }
    }
    return thrown.getClass().getSimpleName();
  }

  private void log(String what) {
    progress.println(what);
  }

  private byte[] registerBaselineKey(String name) {
    String key = prefix + "bare:" + name;
    createdKeys.add(key);
    return key.getBytes(UTF_8);
  }

  private String registerForCleanup(String name) {
    createdKeys.add(prefix + "bench:" + name);
    return name;
  }

  private static double timeMicros(Runnable work) {
    long start = System.nanoTime();
    work.run();
    return (System.nanoTime() - start) / 1e3;
  }

  record Quantiles(double p50, double p99) {}

  static Quantiles quantiles(double[] values) {
    return new Quantiles(Pairs.quantile(0.5, values), Pairs.quantile(0.99, values));
  }

  private StageResult roundTrip() {
    double[] all = new double[rounds * 5];
    for (int i = -rounds; i < all.length; i++) {
      double took = timeMicros(redis::ping);
      if (i >= 0) {
        all[i] = took;
      }
    }
    return new StageResult("round trip", "us", null, quantiles(all), "PING", "");
  }

  private StageResult hit() {
    String key = registerForCleanup("hit");
    byte[] bare = registerBaselineKey("hit");
    redis.set(bare, VALUE, SetArgs.Builder.px(KEY_TTL_MILLIS));
    double[] ours = new double[rounds * 5];
    double[] theirs = new double[ours.length];
    for (int i = -rounds; i < ours.length; i++) {
      double our = timeMicros(() -> caches.get(0).get(key, asked -> VALUE));
      double their = timeMicros(() -> requireNonNull(redis.get(bare)));
      if (i >= 0) {
        ours[i] = our;
        theirs[i] = their;
      }
    }
    return new StageResult("hit", "us", quantiles(ours), quantiles(theirs), "GET", "");
  }

  private StageResult fill() {
    double[] ours = new double[rounds];
    double[] theirs = new double[rounds];
    for (int i = -Math.min(rounds, 20); i < rounds; i++) {
      String key = registerForCleanup("fill" + ++keyCount);
      byte[] bare = registerBaselineKey("fill" + keyCount);
      byte[] claim = registerBaselineKey("claim" + keyCount);
      double our = timeMicros(() -> caches.get(0).get(key, asked -> VALUE));
      double their =
          timeMicros(() -> {
            if (redis.get(bare) == null) {
              redis.set(claim, VALUE, SetArgs.Builder.nx().px(KEY_TTL_MILLIS));
              redis.set(bare, VALUE, SetArgs.Builder.px(KEY_TTL_MILLIS));
            }
          });
      if (i >= 0) {
        ours[i] = our;
        theirs[i] = their;
      }
    }
    return new StageResult(
        "fill", "us", quantiles(ours), quantiles(theirs), "GET, SET NX PX, SET PX", "");
  }

  private StageResult herd() throws InterruptedException {
    int herds = Math.max(3, rounds / 20);
    AtomicInteger loads = new AtomicInteger();
    AtomicInteger bareLoads = new AtomicInteger();
    List<Double> ours = new ArrayList<>();
    List<Double> theirs = new ArrayList<>();
    ExecutorService threads = Executors.newFixedThreadPool(CALLERS);
    try {
      for (int i = 0; i < herds; i++) {
        String key = registerForCleanup("herd" + ++keyCount);
        byte[] bare = registerBaselineKey("herd" + keyCount);
        ours.addAll(
            runConcurrently(
                threads,
                caller ->
                    caches
                        .get(caller % caches.size())
                        .get(
                            key,
                            asked -> {
                              loads.incrementAndGet();
                              TimeUnit.MILLISECONDS.sleep(LOAD_MILLIS);
                              return VALUE;
                            })));
        theirs.addAll(
            runConcurrently(
                threads,
                caller -> {
                  if (redis.get(bare) == null) {
                    bareLoads.incrementAndGet();
                    TimeUnit.MILLISECONDS.sleep(LOAD_MILLIS);
                    redis.set(bare, VALUE, SetArgs.Builder.px(KEY_TTL_MILLIS));
                  }
                  return VALUE;
                }));
      }
    } finally {
      threads.shutdownNow();
    }
    return new StageResult(
        "herd",
        "us",
        quantiles(ours.stream().mapToDouble(Double::doubleValue).toArray()),
        quantiles(theirs.stream().mapToDouble(Double::doubleValue).toArray()),
        "GET, SET PX without protection",
        String.format(
            Locale.ROOT,
            "%d callers on 2 connections, a load of %d ms: %.1f loads each time with Paddock, %.1f"
                + " without",
            CALLERS,
            LOAD_MILLIS,
            (double) loads.get() / herds,
            (double) bareLoads.get() / herds));
  }

  private interface Call {
    @Nullable Object run(int caller) throws Exception;
  }

  private static List<Double> runConcurrently(ExecutorService threads, Call call)
      throws InterruptedException {
    CountDownLatch begin = new CountDownLatch(1);
    List<Future<Double>> all = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      int caller = i;
      Callable<Double> one =
          () -> {
            begin.await();
            long start = System.nanoTime();
            call.run(caller);
            return (System.nanoTime() - start) / 1e3;
          };
      all.add(threads.submit(one));
    }
    begin.countDown();
    List<Double> took = new ArrayList<>();
    for (Future<Double> each : all) {
      try {
        took.add(each.get());
      } catch (ExecutionException e) {
        throw new IllegalStateException("a caller failed", e.getCause());
      }
    }
    return took;
  }

  private StageResult measureLockHandOver() throws InterruptedException {
    chooseLockName();
    int times = Math.max(10, rounds / 4);
    double[] ours = new double[times];
    double[] theirs = new double[times];
    LeaseOptions options =
        LeaseOptions.defaults().leaseTime(Duration.ofSeconds(20)).waitTime(Duration.ofSeconds(30));
    byte[] lock = registerBaselineKey("lock");
    ExecutorService other = Executors.newSingleThreadExecutor();
    try {
      for (int i = 0; i < times; i++) {
        Lease mine = locks.get(0).tryAcquire(leaseName, options).orElseThrow();
        LeaseLock waiting = locks.get(1);
        Future<Long> theirTurn =
            other.submit(() -> {
              Lease got = waiting.tryAcquire(leaseName, options).orElseThrow();
              long at = System.nanoTime();
              lastToken = got.fencingToken();
              got.release();
              return at;
            });
        pause();
        long released = System.nanoTime();
        mine.release();
        ours[i] = (await(theirTurn) - released) / 1e3;

        redis.set(lock, VALUE, SetArgs.Builder.nx().px(KEY_TTL_MILLIS));
        Future<Long> bareTurn =
            other.submit(() -> {
              while (redis.set(lock, VALUE, SetArgs.Builder.nx().px(KEY_TTL_MILLIS)) == null) {
                TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextLong(20, 81));
              }
              return System.nanoTime();
            });
        pause();
        long freed = System.nanoTime();
        byte[][] keys = {lock};
        redis.eval(DELETE_IF_EQUAL, ScriptOutputType.INTEGER, keys, VALUE);
        theirs[i] = (await(bareTurn) - freed) / 1e3;
        redis.del(lock);
      }
    } finally {
      other.shutdownNow();
    }
    return new StageResult(
        "lease hand-over",
        "us",
        quantiles(ours),
        quantiles(theirs),
        "SET NX PX again after 20 to 80 ms, script to release",
        counterIsOurs
            ? ""
            : "the counter " + fencingCounterKey + " already existed; it was incremented and kept");
  }

  /** Lets the other thread start waiting. The delay is random so as not to align with its polls. */
  private static void pause() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextLong(50, 100));
  }

  private static long await(Future<Long> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a holder failed", e.getCause());
    }
  }

  /**
   * Looks for a lock name whose fencing counter does not exist yet. Many lock names share each
   * counter, so an existing counter may belong to the user's locks.
   */
  private void chooseLockName() {
    for (int i = 0; i < MAX_NAME_ATTEMPTS && !counterIsOurs; i++) {
      leaseName = prefix + "lease" + i;
      fencingCounterKey = counterKeyOf(leaseName);
      counterIsOurs = redis.exists(fencingCounterKey.getBytes(UTF_8)) == 0;
    }
  }

  /** Returns the key of a lock's fencing counter. The 1,024 counters are 16 hash slots apart. */
  private static String counterKeyOf(String name) {
    int slot = SlotHash.getSlot(name) % 1024 * 16;
    for (int i = 0; ; i++) {
      String key = Integer.toString(i, 36);
      if (SlotHash.getSlot(key) == slot) {
        String fence = fenceKeyOf(key);
        return "pdk:lease:" + fence.substring(fence.indexOf('{'), fence.indexOf('}') + 1);
      }
    }
  }

  /** Returns {@code pdk:fence:{TAG}:key}, which contains the hash tag for the key's slot. */
  private static String fenceKeyOf(String key) {
    for (byte[] each : FencedWrite.raiseFloor(key.getBytes(UTF_8), 1).keys()) {
      String name = new String(each, UTF_8);
      if (name.startsWith("pdk:fence:{")) {
        return name;
      }
    }
    throw new IllegalStateException("a fenced write has no fence key");
  }

  private void removeKeys() {
    for (String value : createdKeys) {
      redis.unlink(value.getBytes(UTF_8));
      redis.unlink(("pdk:" + fenceKeyOf(value).substring("pdk:fence:".length())).getBytes(UTF_8));
    }
    if (!fencingCounterKey.isEmpty()) {
      redis.unlink((fencingCounterKey + ":" + leaseName).getBytes(UTF_8));
    }
    if (counterIsOurs && lastToken > 0) {
      // Delete the fencing counter only if no other lock has incremented it since our last token.
      byte[][] keys = {fencingCounterKey.getBytes(UTF_8)};
      redis.eval(
          DELETE_IF_EQUAL,
          ScriptOutputType.INTEGER,
          keys,
          Long.toString(lastToken).getBytes(US_ASCII));
    }
  }

  @Override
  public void close() {
    locks.forEach(LeaseLock::close);
    paddocks.forEach(Paddock::close);
    try {
      removeKeys();
    } catch (RedisException e) {
      log(
          "The keys of this run were not removed; all but a counter expire within two minutes: "
              + reason(e));
    } finally {
      connection.close();
      client.shutdown();
    }
  }
}
