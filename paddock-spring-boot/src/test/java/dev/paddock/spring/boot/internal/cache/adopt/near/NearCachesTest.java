/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.redis.KeyTracker;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** The near cache's timing and limits, in virtual time against a model of client tracking. */
@ExtendWith(OutputCaptureExtension.class)
final class NearCachesTest {
  private static final long BUDGET_BYTES = 10_000;
  private static final KeyRange KEY = key("a");

  private final VirtualEnvironment environment = new VirtualEnvironment(1);
  private final AtomicLong freeBytes = new AtomicLong(BUDGET_BYTES);
  private final List<Connection> connections = new ArrayList<>();
  private final Map<KeyRange, String> values = new HashMap<>();
  private final Map<KeyRange, Long> expiryNanos = new HashMap<>();
  private final NearCaches caches = new NearCaches(Connection::new, environment, freeBytes);
  private NearCopies copies = caches.add("books", 3, ofMinutes(1), true, ofSeconds(0));
  private boolean refusesTracking;
  private boolean applicationConnectionHangs;
  private long echoReplyDelayNanos;
  private int echoWrites;
  private int redisReads;

  /** A fake tracking connection that delivers replies and invalidations in order, after a delay. */
  private final class Connection implements KeyTracker {
    final Set<KeyRange> watched = new HashSet<>();
    Consumer<KeyRange> onChange;
    Runnable onDisconnect;
    long delayNanos = 1_000;
    long lastDeliveryNanos = environment.nanoTime();
    boolean silent;
    boolean closed;

    @Override
    public CompletableFuture<?> open(Consumer<KeyRange> onChange, Runnable onDisconnect) {
      this.onChange = onChange;
      this.onDisconnect = onDisconnect;
      connections.add(this);
      return refusesTracking
          ? CompletableFuture.failedFuture(new IllegalStateException("refused"))
          : CompletableFuture.completedFuture(true);
    }

    void deliver(Runnable message) {
      long now = environment.nanoTime();
      long nanos = Math.max(delayNanos, lastDeliveryNanos - now + 1);
      lastDeliveryNanos = now + nanos;
      if (!silent && !closed) {
        environment.schedule(message, nanos);
      }
    }

    @Override
    public CompletableFuture<Long> watch(KeyRange key) {
      watched.add(key);
      long millisLeft =
          get(key) == null
              ? -2
              : expiryNanos.containsKey(key)
                  ? (expiryNanos.get(key) - environment.nanoTime()) / 1_000_000
                  : -1;
      CompletableFuture<Long> reply = new CompletableFuture<>();
      deliver(() -> reply.complete(millisLeft));
      return reply;
    }

    @Override
    public CompletableFuture<?> writeEcho(KeyRange key, CompletableFuture<?> report) {
      echoWrites++;
      if (applicationConnectionHangs) {
        return new CompletableFuture<>();
      }
      set(key, "");
      CompletableFuture<Boolean> reply = new CompletableFuture<>();
      environment.schedule(() -> reply.complete(true), echoReplyDelayNanos);
      var _ = report.thenRun(() -> reply.complete(true));
      return reply;
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private static KeyRange key(String text) {
    return new KeyRange(text, false);
  }

  private Connection connection() {
    return connections.get(connections.size() - 1);
  }

  /** Reads a key. Expiry sends no invalidation, as can happen for minutes on a busy Redis. */
  private String get(KeyRange key) {
    Long expiry = expiryNanos.get(key);
    return expiry != null && environment.nanoTime() - expiry >= 0 ? null : values.get(key);
  }

  private void set(KeyRange key, String value) {
    values.put(key, value);
    expiryNanos.remove(key);
    for (Connection each : connections) {
      if (each.watched.remove(key)) {
        each.deliver(() -> each.onChange.accept(key));
      }
    }
  }

  private void flush() {
    values.clear();
    for (Connection each : connections) {
      each.watched.clear();
      each.deliver(() -> each.onChange.accept(KeyRange.ALL));
    }
  }

  private String read(KeyRange key) {
    return read(key, 0);
  }

  /** Reads a key. The near cache gets a reply from Redis only after the given delay. */
  private String read(KeyRange key, long replyDelayNanos) {
    NearEntry entry = copies.find(key);
    if (entry != null && entry.value() != null) {
      return new String(entry.value(), UTF_8);
    }
    redisReads++;
    String value = get(key);
    if (value != null) {
      environment.schedule(
          () -> copies.onHitInRedis(key, entry, value.getBytes(UTF_8)), replyDelayNanos);
    }
    return value;
  }

  private void keepReading(Duration time, KeyRange... keys) {
    for (long millis = 0; millis < time.toMillis(); millis += 10) {
      List.of(keys).forEach(this::read);
      environment.advance(ofMillis(10));
    }
  }

  private void warmUp(KeyRange... keys) {
    List.of(keys).forEach(key -> set(key, "old"));
    keepReading(ofMillis(50), keys);
  }

  private void useDefaultTtl(boolean tracking) {
    copies = caches.add("posts", 3, tracking ? ofMinutes(1) : ofSeconds(1), tracking, ofSeconds(0));
  }

  private boolean isCopied(KeyRange key) {
    int before = redisReads;
    read(key);
    return redisReads == before;
  }

  @Test
  void echoes_areSentFourTimesASecond_onlyWhileTheCacheIsBeingRead() {
    environment.advance(ofMinutes(1));
    assertThat(connections).isEmpty();

    set(KEY, "old");
    keepReading(ofSeconds(10), KEY);
    environment.advance(ofSeconds(30));

    assertThat(echoWrites).isEqualTo(40);
    assertThat(copies.whyPaused()).as("while idle").isNull();
    assertThat(redisReads).as("before the echo, to watch, and to copy").isEqualTo(3);
    assertThat(isCopied(KEY)).as("served without a recent echo").isFalse();
    environment.advance(ofMillis(1));
    assertThat(isCopied(KEY)).isTrue();
    assertThat(connections).hasSize(1);
  }

  @Test
  void silentTrackingConnection_stopsLocalHitsAfterOneSecond_andIsReplacedAfterFive() {
    warmUp(KEY);
    connection().silent = true;
    set(KEY, "new");

    keepReading(ofMillis(900), KEY);
    assertThat(read(KEY)).isEqualTo("old");
    keepReading(ofMillis(100), KEY);
    assertThat(read(KEY)).isEqualTo("new");

    keepReading(ofSeconds(5), KEY);
    assertThat(connections).extracting(each -> each.closed).containsExactly(true, false);
    assertThat(isCopied(KEY)).isTrue();
    assertThat(read(KEY)).isEqualTo("new");
  }

  @Test
  void clientTrackingRefused_allReadsGoToRedis_andRetriesBackOffTo30Seconds() {
    refusesTracking = true;
    set(KEY, "old");

    keepReading(ofMinutes(5), KEY);

    assertThat(redisReads).isEqualTo(30_000);
    assertThat(connections).hasSizeBetween(15, 26).allMatch(each -> each.closed);
    assertThat(copies.whyPaused()).isEqualTo("refused");
    refusesTracking = false;
    keepReading(ofSeconds(31), KEY);
    assertThat(copies.whyPaused()).isNull();
    assertThat(isCopied(KEY)).isTrue();
  }

  @Test
  void hungApplicationConnection_getsOnlyOneEcho_andLocalHitsStop() {
    warmUp(KEY);
    applicationConnectionHangs = true;
    echoWrites = 0;

    keepReading(ofMinutes(1), KEY);

    assertThat(echoWrites).isEqualTo(1);
    assertThat(copies.whyPaused()).contains("test write");
    assertThat(isCopied(KEY)).isFalse();
  }

  @Test
  void redisFlush_whileAnEchoIsPending_keepsTheTrackingConnectionOpen() {
    warmUp(KEY);
    connection().delayNanos = ofMillis(100).toNanos();
    environment.advance(ofMillis(250));
    read(KEY);
    environment.advance(ofMillis(50));
    flush();
    set(KEY, "new");

    keepReading(ofSeconds(10), KEY);

    assertThat(connections).hasSize(1);
    assertThat(isCopied(KEY)).isTrue();
  }

  @Test
  void localEntry_expiresWithItsRedisKey_orAfterTheNearCacheTtl() {
    KeyRange expiring = key("b");
    set(KEY, "old");
    set(expiring, "old");
    expiryNanos.put(expiring, environment.nanoTime() + ofSeconds(10).toNanos());

    keepReading(ofMillis(9_990), KEY, expiring);
    assertThat(isCopied(expiring)).isTrue();
    environment.advance(ofMillis(10));
    assertThat(read(expiring)).isNull();

    values.put(KEY, "changed without a report");
    keepReading(ofSeconds(49), KEY);
    assertThat(read(KEY)).isEqualTo("old");
    keepReading(ofSeconds(2), KEY);
    assertThat(read(KEY)).isEqualTo("changed without a report");
  }

  @ParameterizedTest
  @ValueSource(ints = {1_100, 1_600, 4_000, 10_000})
  void repliesQueuedBehindLargeValues_doNotPreventNearHits(int delayMillis) {
    echoReplyDelayNanos = ofMillis(delayMillis).toNanos();
    set(KEY, "old");
    int reads = 6_000;

    for (int i = 0; i < reads; i++) {
      read(KEY, echoReplyDelayNanos);
      environment.advance(ofMillis(10));
    }

    assertThat(redisReads).as("until the watch and the copy").isLessThan(delayMillis / 5 + 10);
  }

  /** With 1,000 entries allowed, the heap budget is reached before the entry limit. */
  @ParameterizedTest
  @CsvSource({"true, 20", "false, 20", "true, 1000", "false, 1000"})
  void fullNearCache_readmitsAPopularKeyAfterItChanges_andKeepsIt(boolean tracking, int entries) {
    copies = caches.add("posts", entries, ofMinutes(1), tracking, ofSeconds(0));
    warmUp(KEY);
    int popularReadsInRedis = 0;

    for (int i = 0; i < 3_000; i++) {
      if (i == 1_500) {
        set(KEY, "x".repeat(500));
        caches.drop(KEY);
      }
      KeyRange rare = key("rare" + i);
      set(rare, "old");
      read(rare);
      environment.advance(ofMillis(1));
      popularReadsInRedis += isCopied(KEY) ? 0 : 1;
      assertThat(freeBytes.get()).isNotNegative().isGreaterThan(BUDGET_BYTES - 200L * entries);
    }

    assertThat(popularReadsInRedis).isLessThan(150);
  }

  @Test
  void zipfTraffic_onAHundredTimesMoreKeysThanEntries_gets44PercentNearHits() {
    freeBytes.set(Integer.MAX_VALUE);
    copies = caches.add("posts", 1_000, ofMinutes(1), true, ofSeconds(0));
    double[] cumulative = IntStream.rangeClosed(1, 100_000).mapToDouble(i -> 1.0 / i).toArray();
    for (int i = 1; i < cumulative.length; i++) {
      cumulative[i] += cumulative[i - 1];
    }
    Random random = new Random(1);
    int reads = 0;

    for (int step = 0; step < 150_000; step++) {
      double point = random.nextDouble(cumulative[cumulative.length - 1]);
      KeyRange key = key("k" + Arrays.binarySearch(cumulative, point));
      values.put(key, "old");
      if (random.nextInt(100) == 0) {
        set(key, "old");
      } else {
        reads++;
        read(key);
      }
      environment.advance(ofMillis(2));
    }

    assertThat(1 - (double) redisReads / reads).isGreaterThan(0.44);
  }

  @Test
  void withoutTracking_aHotKeyCostsOneReadASecond_andNoConnection() {
    useDefaultTtl(false);
    set(KEY, "old");

    keepReading(ofSeconds(10), KEY);

    assertThat(redisReads).isEqualTo(10);
    assertThat(connections).isEmpty();
  }

  @Test
  void withoutTracking_aCopyExpiresASecondAfterItsReadWasSent() {
    useDefaultTtl(false);
    set(KEY, "old");
    read(KEY, ofMillis(700).toNanos());
    set(KEY, "new");

    environment.advance(ofMillis(999));
    assertThat(read(KEY)).isEqualTo("old");
    environment.advance(ofMillis(1));
    assertThat(read(KEY)).isEqualTo("new");
  }

  @Test
  void withoutTracking_copiesOutlastAnotherCachesConnection_butNotAClose() {
    warmUp(KEY);
    useDefaultTtl(false);
    warmUp(KEY);

    connection().onDisconnect.run();
    assertThat(isCopied(KEY)).isTrue();

    caches.close();
    keepReading(ofMillis(50), KEY);
    assertThat(freeBytes).hasValue(BUDGET_BYTES);
  }

  @Test
  void expiredCopiesOfAnIdleCache_leaveTheHeapBudgetToOtherCaches() {
    set(KEY, "x".repeat(6_000));
    useDefaultTtl(false);
    keepReading(ofMillis(50), KEY);

    copies = caches.add("users", 3, ofMinutes(1), false, ofSeconds(0));
    keepReading(ofSeconds(2), KEY);

    assertThat(isCopied(KEY)).isTrue();
  }

  @Test
  void valueExceedingTheHeapBudget_isNotCachedLocally_andCloseFreesTheBudget(CapturedOutput log) {
    KeyRange large = key("b");
    set(KEY, "x".repeat(6_000));
    set(large, "x".repeat(6_000));
    keepReading(ofMillis(50), KEY, large);
    assertThat(isCopied(KEY)).isTrue();
    assertThat(isCopied(large)).isFalse();
    assertThat(log).containsOnlyOnce("only 5% of the heap");

    caches.close();
    keepReading(ofSeconds(1), KEY);

    assertThat(freeBytes).hasValue(BUDGET_BYTES);
    assertThat(connections).singleElement().matches(each -> each.closed);
  }

  @Test
  void pause_closesTheConnectionUntilResumed() {
    warmUp(KEY);

    caches.setPaused(true);
    keepReading(ofSeconds(1), KEY);
    assertThat(connections).singleElement().matches(each -> each.closed);
    assertThat(isCopied(KEY)).isFalse();

    caches.setPaused(false);
    keepReading(ofMillis(50), KEY);
    assertThat(isCopied(KEY)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void writeWithAnUnknownCompletionTime_stopsLocalHitsForAMinute_onlyInItsKeysCache(
      boolean tracking) {
    useDefaultTtl(tracking);
    warmUp(KEY);
    caches.suspendForUnseenWrite("users", List.of(key("other")));
    assertThat(isCopied(KEY)).isTrue();

    caches.suspendForUnseenWrite("users", List.of(KEY));
    keepReading(ofSeconds(59), KEY);
    assertThat(copies.whyPaused()).contains("pipeline");
    assertThat(isCopied(KEY)).isFalse();
    keepReading(ofMillis(1_500), KEY);
    assertThat(isCopied(KEY)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void randomFaults_readsAreAtMostOneSecondStale_andAlwaysSeeThisInstancesWrites(boolean tracking) {
    long seed = Long.getLong("paddock.near.seed", 1);
    Random random = new Random(seed);
    Map<KeyRange, String> current = new HashMap<>();
    Map<String, Long> servableUntil = new HashMap<>();
    long second = ofSeconds(1).toNanos();
    int reads = 0;
    // Open the tracking connection even if this cache does not track, as another cache would.
    warmUp(KEY);
    useDefaultTtl(tracking);
    flush();
    servableUntil.put("old", environment.nanoTime() + second);
    for (int step = 0; step < 300_000; step++) {
      KeyRange key = key("k" + random.nextInt(4));
      long now = environment.nanoTime();
      int action = random.nextInt(10_000);
      if (action < 300) {
        String value = key.text() + " version " + step;
        servableUntil.merge(String.valueOf(current.put(key, value)), now + second, Math::min);
        set(key, value);
        if (action < 100) {
          caches.drop(key);
          servableUntil.replaceAll((old, until) -> old.startsWith(key.text()) ? now : until);
          servableUntil.values().removeIf(until -> until - now <= 0);
        } else if (action < 150) {
          long expiry = now + random.nextLong(2 * second);
          expiryNanos.put(key, expiry);
          // Until this write's invalidation arrives, the near cache may keep the new value with the
          // previous value's TTL.
          servableUntil.put(
              value, tracking ? now + Math.max(expiry - now, second) : expiry + second);
        }
      } else if (action < 310) {
        current.values().forEach(value -> servableUntil.merge(value, now + second, Math::min));
        current.clear();
        flush();
      } else if (action < 313) {
        connection().silent = true;
      } else if (action < 316) {
        connection().onDisconnect.run();
      } else if (action < 340) {
        connection().delayNanos = random.nextInt(5) == 0 ? random.nextLong(3 * second) : 1_000;
      } else if (action < 350) {
        echoReplyDelayNanos = random.nextInt(5) == 0 ? random.nextLong(3 * second) : 0;
      } else {
        reads++;
        String value = read(key, random.nextLong(second / 10));
        if (value != null && !value.equals(get(key))) {
          assertThat(servableUntil.getOrDefault(value, now) - now)
              .as("time left for %s at step %s of seed %s", value, step, seed)
              .isPositive();
        }
      }
      environment.advance(Duration.ofNanos(random.nextLong(second / 100)));
    }

    assertThat(redisReads).as("reads that reached Redis").isLessThan(reads * 9 / 10);
    caches.close();
    environment.advance(ofSeconds(10));
    assertThat(freeBytes).hasValue(BUDGET_BYTES);
  }
}
