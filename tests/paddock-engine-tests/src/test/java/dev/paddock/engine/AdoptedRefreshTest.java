/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests early refresh of adopted values, which have no Paddock header, in virtual time. */
@SuppressWarnings("FutureReturnValueIgnored") // The ignored futures never fail.
final class AdoptedRefreshTest {
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Duration LOAD = Duration.ofMillis(200);
  private static final Duration STEP = Duration.ofMillis(50);

  private final Fleet fleet = new Fleet();
  private final List<Long> refreshMillis = new ArrayList<>();
  private Supplier<Duration> ttl = () -> TTL;
  private int misses;
  private int requests;

  private AdoptedNode node(String name, UnaryOperator<CacheBuilder<Object, Object>> settings) {
    return new AdoptedNode(fleet, name, settings);
  }

  private AdoptedNode at(double part, String name) {
    return node(name, builder -> builder.earlyRefreshAt(part));
  }

  private long millis() {
    return fleet.redis.clockMillis();
  }

  private String stored(String key) {
    Object value = fleet.redis.command("GET", key);
    return value instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : (String) value;
  }

  private void set(String key, long millisLeft) {
    fleet.redis.command("SET", key, "old", "PX", millisLeft);
  }

  /**
   * Stores a value through the node, and advances time until {@code millisLeft} of its TTL remain.
   */
  private void age(AdoptedNode node, String key, long millisLeft) {
    node.await(node.grant(key).fill(bytes("old"), ttl.get()));
    fleet.advance(ttl.get().minusMillis(millisLeft));
  }

  /**
   * Simulates a cache hit. Returns the right to load if the caller should refresh, or else null.
   */
  private Grant hit(AdoptedNode node, String key) {
    EarlyRefresher refreshes = node.protector.earlyRefresher();
    if (!refreshes.isDue(bytes(key), null, false)) {
      return null;
    }
    requests++;
    Claim claim =
        refreshes.claim(bytes(key), bytes(stored(key)), ttl.get(), true, Claimant.UNKNOWN);
    return node.await(claim.answer()) instanceof Grant grant ? grant : null;
  }

  /** Reads a key on each node in turn. The source's data never changes. */
  private void traffic(Duration total, String key, AdoptedNode... nodes) {
    long start = millis();
    for (int i = 0; millis() - start < total.toMillis(); i++) {
      AdoptedNode node = nodes[i % nodes.length];
      boolean missing = stored(key) == null;
      Grant grant = missing ? node.grant(key) : hit(node, key);
      if (grant != null) {
        if (missing) {
          misses++;
        } else {
          refreshMillis.add(millis() - start);
        }
        fleet.env.schedule(() -> grant.fill(bytes("old"), ttl.get()), LOAD.toNanos());
      }
      fleet.advance(missing ? LOAD.plus(STEP) : STEP);
    }
  }

  @Test
  void hotKeyWithUnchangedData_isRefreshedOncePerTtlAcrossProcesses() {
    AdoptedNode[] nodes =
        IntStream.range(0, 4)
            .mapToObj(i -> node("n" + i, builder -> builder.earlyRefresh(1)))
            .toArray(AdoptedNode[]::new);

    traffic(Duration.ofSeconds(100), "k", nodes);

    assertThat(misses).isEqualTo(1);
    assertThat(refreshMillis).hasSize(10);
    assertThat(requests).as("at most two for each process and TTL").isLessThanOrEqualTo(88);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.1, 0.7})
  void earlyRefreshAt_refreshesAtThatFractionOfTheTtl_inAnyProcess(double part) {
    set("k", TTL.toMillis());

    traffic(Duration.ofSeconds(30), "k", at(part, "a"), at(part, "b"));

    long period = (long) (part * TTL.toMillis());
    assertThat(misses).isZero();
    assertThat(refreshMillis.get(0)).isBetween(period - 10, period + 110);
    for (int i = 1; i < refreshMillis.size(); i++) {
      assertThat(refreshMillis.get(i) - refreshMillis.get(i - 1) - LOAD.toMillis())
          .isBetween(period - 10, period + 110);
    }
  }

  @Test
  void rarelyReadKey_isRefreshedByFixedFractionButNotByProbabilisticRefresh() {
    AdoptedNode fraction = at(0.2, "a");
    AdoptedNode beta = node("b", builder -> builder.earlyRefresh(1));
    fraction.await(fraction.grant("loaded here").fill(bytes("old"), TTL));
    beta.await(beta.grant("cold").fill(bytes("old"), TTL));
    set("loaded elsewhere", TTL.toMillis());
    assertThat(hit(fraction, "loaded elsewhere")).isNull();

    fleet.advance(Duration.ofMillis(9_950));

    assertThat(hit(beta, "cold")).isNull();
    assertThat(requests).isZero();
    assertThat(hit(fraction, "loaded here")).isNotNull();
    assertThat(hit(fraction, "loaded elsewhere")).as("it learns the expiry").isNull();
    fleet.advance(Duration.ofMillis(30));
    assertThat(hit(fraction, "loaded elsewhere")).isNotNull();
  }

  @Test
  void hotKey_amongManyColdOnes_isStillRefreshed() {
    AdoptedNode a = node("a", builder -> builder.earlyRefresh(1));
    a.await(a.grant("hot").fill(bytes("old"), TTL));
    IntStream.range(0, 8).forEach(i -> hit(a, "hot"));

    IntStream.range(0, 200_000).forEach(i -> hit(a, "cold " + i));
    fleet.advance(Duration.ofMillis(9_950));

    assertThat(requests).isZero();
    assertThat(hit(a, "hot")).isNotNull();
  }

  @Test
  void valueDeletedByAnotherClient_duringARefresh_isNotRestored() {
    AdoptedNode a = at(0.5, "a");
    age(a, "k", 3_000);
    Grant refresh = hit(a, "k");

    fleet.redis.command("DEL", "k");

    assertThat(a.fill(refresh, "read before the delete")).isEqualTo(Fill.REFUSED);
    assertThat(fleet.redis.snapshot()).containsOnlyKeys(StoreKey.of("pdk:adopted:{k}:k"));
    assertThat(stored("pdk:adopted:{k}:k")).as("the receipt").isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void missAfterAnExternalDelete_doesNotWaitForTheRunningRefresh(boolean adaptive) {
    AdoptedNode a = node("a", builder -> builder.earlyRefreshAt(0.5).adaptiveWaiting(adaptive));
    age(a, "k", 3_000);
    Grant refresh = hit(a, "k");
    fleet.redis.command("DEL", "k");

    Claim miss = a.claim("k");

    assertThat(miss.whenWaitStarts()).isNotDone();
    fleet.advance(Duration.ofSeconds(4));
    assertThat(a.fill(refresh, "read before the delete")).isEqualTo(Fill.REFUSED);
    assertThat(a.fill(a.granted(miss), "new")).isEqualTo(Fill.STORED);
  }

  @Test
  void valueExpiresDuringARefresh_waitingCallersGetTheRefreshedValue() {
    AdoptedNode a = at(0.5, "a");
    AdoptedNode b = at(0.5, "b");
    age(a, "k", 100);
    Grant refresh = hit(a, "k");
    fleet.advance(LOAD);
    assertThat(stored("k")).isNull();
    Claim here = a.claim("k");
    Claim there = b.claim("k");

    assertThat(a.fill(refresh, "new")).isEqualTo(Fill.STORED);

    assertThat(a.value(here)).isEqualTo("new");
    assertThat(b.value(there)).isEqualTo("new");
  }

  @Test
  void evictionOrExternalWrite_duringARefresh_isNotOverwritten() {
    AdoptedNode a = at(0.5, "a");
    AdoptedNode b = at(0.5, "b");
    b.await(b.grant("written").fill(bytes("old"), TTL));
    age(a, "evicted", 3_000);
    Grant evicted = hit(a, "evicted");
    Grant written = hit(b, "written");

    b.await(b.cache.invalidateAsync(bytes("evicted")));
    fleet.redis.command("SET", "written", "theirs");

    assertThat(a.fill(evicted, "mine")).isEqualTo(Fill.REFUSED);
    assertThat(b.fill(written, "mine")).isEqualTo(Fill.REFUSED);
    assertThat(stored("evicted")).isNull();
    assertThat(stored("written")).isEqualTo("theirs");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void failedOrSkippedRefresh_backsOffLocally_andKeepsTheValueAndItsTtl(boolean fails) {
    ttl = () -> Duration.ofSeconds(100);
    AdoptedNode a = at(0.1, "a");
    age(a, "k", 20_000);
    long start = millis();
    while (stored("k") != null) {
      Grant grant = hit(a, "k");
      if (grant != null) {
        refreshMillis.add((millis() - start) / 1_000);
        var _ = fails ? grant.fail(new IllegalStateException("down")) : grant.skip();
      }
      fleet.advance(STEP);
    }

    assertThat(refreshMillis).containsExactly(0L, 1L, 3L, 7L, 15L);
    assertThat(millis() - start).isBetween(19_990L, 20_100L);
  }

  @Test
  void failedRefresh_startsNoFailureBackoffForMissesAtExpiry() {
    AdoptedNode a =
        new AdoptedNode(fleet, "a", Duration.ofMinutes(1), builder -> builder.earlyRefreshAt(0.5));
    age(a, "k", 100);
    a.await(hit(a, "k").fail(new IllegalStateException("down")));
    fleet.advance(LOAD);

    Grant load = a.grant("k");
    Claim waiter = a.claim("k");

    assertThat(a.fill(load, "new")).isEqualTo(Fill.STORED);
    assertThat(a.value(waiter)).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void valueWithAFixedExpiryTime_isNeverRefreshed(boolean fraction) {
    long end = millis() + 5_000;
    ttl = () -> Duration.ofMillis(end - millis());
    AdoptedNode a = fraction ? at(0.5, "a") : node("a", builder -> builder.earlyRefresh(1));

    traffic(Duration.ofMillis(4_900), "k", a);

    assertThat(misses).isEqualTo(1);
    assertThat(refreshMillis).isEmpty();
    assertThat(requests).isLessThan(10);
  }

  @Test
  void valueWithoutATtl_isNeverRefreshed() {
    fleet.redis.command("SET", "k", "old");

    traffic(Duration.ofSeconds(50), "k", at(0.1, "a"));

    assertThat(refreshMillis).isEmpty();
    assertThat(requests).isEqualTo(1);
  }

  @Test
  void callerInATransaction_leavesTheRefreshToTheNextCaller() {
    AdoptedNode a = at(0.5, "a");
    age(a, "k", 3_000);

    assertThat(a.protector.earlyRefresher().isDue(bytes("k"), null, true)).isFalse();

    assertThat(hit(a, "k")).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refresh_doesNotQueueForAPermit(boolean fleetWide) {
    AdoptedNode a =
        node(
            "a",
            builder ->
                (fleetWide ? builder.loadLimit("db", 1) : builder.maxConcurrentLoads(1))
                    .earlyRefreshAt(0.5));
    age(a, "k", 4_000);
    Grant busy = a.grant("other");
    long start = millis();

    assertThat(hit(a, "k")).isNull();

    assertThat(millis() - start).isLessThan(STEP.toMillis());
    fleet.advance(Duration.ofSeconds(2));
    a.fill(busy, "v");
    assertThat(a.fill(hit(a, "k"), "new")).isEqualTo(Fill.STORED);
  }

  @Test
  void hungSource_blocksAtMostEightRefreshingCallers() {
    ttl = () -> Duration.ofHours(10);
    AdoptedNode first = at(0.5, "a");
    List<AdoptedNode> caches =
        List.of(first, first.withCache("second", builder -> builder.earlyRefreshAt(0.5)));
    for (int i = 0; i < 100; i++) {
      AdoptedNode cache = caches.get(i % 2);
      cache.await(cache.grant("k" + i).fill(bytes("old"), ttl.get()));
    }
    fleet.advance(Duration.ofHours(6));
    List<Grant> hung = new ArrayList<>();

    for (int i = 0; i < 100; i++) {
      fleet.advance(Duration.ofSeconds(1));
      Optional.ofNullable(hit(caches.get(i % 2), "k" + i)).ifPresent(hung::add);
    }

    assertThat(hung).hasSize(8);
    first.await(hung.get(0).skip());
    assertThat(hit(first, "k98")).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void valueThatIsPutWithAShorterTtl_isRefreshedOnlyLateInThatTtl(boolean fraction) {
    ttl = () -> Duration.ofMinutes(10);
    AdoptedNode a = fraction ? at(0.8, "a") : node("a", builder -> builder.earlyRefresh(10));
    age(a, "k", 900);
    IntStream.range(0, fraction ? 0 : 7).forEach(i -> hit(a, "k"));
    set("k", 5_000);

    traffic(Duration.ofSeconds(8), "k", a);

    assertThat(misses).isZero();
    assertThat(refreshMillis).singleElement().matches(at -> at >= 3_990);
  }

  @ParameterizedTest
  @ValueSource(longs = {1_500, 60_000})
  void ttlChangedByAnotherClient_duringARefresh_rejectsTheRefreshedValue(long millis) {
    AdoptedNode a = at(0.5, "a");
    age(a, "k", 3_000);
    Grant refresh = hit(a, "k");

    fleet.redis.command("PEXPIRE", "k", millis);

    assertThat(a.fill(refresh, "read before that")).isEqualTo(Fill.REFUSED);
    assertThat(stored("k")).isEqualTo("old");
  }

  @Test
  void redisOutOfMemory_startsNoRefresh() {
    AdoptedNode a = at(0.5, "a");
    age(a, "k", 3_000);
    fleet.redis.setOutOfMemory(true);

    assertThat(hit(a, "k")).isNull();
    assertThat(hit(a, "k")).isNull();

    assertThat(requests).isEqualTo(1);
  }

  private Fill fillAfter(AdoptedNode node, Grant grant, Duration load, String value) {
    fleet.advance(load);
    return node.await(grant.fill(bytes(value), TTL));
  }

  /** Repeats cache hits until the node is granted a refresh. */
  private Grant refresh(AdoptedNode node, String key) {
    for (; ; fleet.advance(STEP)) {
      assertThat(stored(key)).isNotNull();
      Grant grant = hit(node, key);
      if (grant != null) {
        return grant;
      }
    }
  }

  @Test
  void hitFromASecondMethod_duringARefresh_doesNotPreventStoringIt() {
    AdoptedNode a = at(0.5, "a");
    fillAfter(a, a.grant("k"), LOAD, "old");
    Grant refresh = refresh(a, "k");

    assertThat(a.protector.earlyRefresher().isDue(bytes("k"), "another method", false)).isFalse();

    assertThat(fillAfter(a, refresh, LOAD.dividedBy(3), "old")).isEqualTo(Fill.STORED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"k", "another key"})
  void refreshReturningTheOldValueFarFasterThanANormalLoad_isNotStored(String missed) {
    AdoptedNode a = at(0.1, "a");
    fillAfter(a, a.grant(missed), LOAD, "old");
    set("k", TTL.toMillis());

    assertThat(fillAfter(a, refresh(a, "k"), LOAD.dividedBy(10), "old")).isEqualTo(Fill.SKIPPED);
    assertThat(fillAfter(a, refresh(a, "k"), LOAD, "old"))
        .as("one slow read of the cache proves nothing")
        .isEqualTo(Fill.SKIPPED);
    assertThat(fillAfter(a, refresh(a, "k"), Duration.ZERO, "new")).isEqualTo(Fill.STORED);
    assertThat(fillAfter(a, refresh(a, "k"), LOAD, "new")).isEqualTo(Fill.STORED);
  }

  @Test
  void loadTime_loaderSetsTheKeyItself_isStillRecordedForThatKey() {
    AdoptedNode a = at(0.5, "a");
    fillAfter(a, a.grant("quick"), Duration.ZERO, "v");
    Grant miss = a.grant("k");
    set("k", TTL.toMillis());
    fillAfter(a, miss, LOAD, "old");

    assertThat(fillAfter(a, refresh(a, "k"), LOAD.dividedBy(10), "old")).isEqualTo(Fill.SKIPPED);
  }

  @Test
  void failedLoad_isNotRecordedAsTheLoadTime() {
    AdoptedNode a = at(0.5, "a");
    Grant miss = a.grant("k");
    fleet.advance(Duration.ofSeconds(5));
    a.await(miss.fail(new IllegalStateException("timed out")));
    set("k", TTL.toMillis());

    assertThat(fillAfter(a, refresh(a, "k"), LOAD, "old")).isEqualTo(Fill.STORED);
  }

  @Test
  void earlyRefresh_afterOneUnusuallySlowLoad_letsTheKeyExpireOnlyOnce() {
    AdoptedNode a = at(0.5, "a");
    fillAfter(a, a.grant("k"), LOAD.multipliedBy(10), "old");

    traffic(Duration.ofSeconds(60), "k", a);

    assertThat(misses).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refreshReturningTheOldValue_withNoKnownLoadTime_isStoredUnlessItTookNoTime(boolean quick) {
    AdoptedNode a = at(0.5, "a");
    set("k", TTL.toMillis());

    assertThat(fillAfter(a, refresh(a, "k"), quick ? Duration.ZERO : STEP, "old"))
        .isEqualTo(quick ? Fill.SKIPPED : Fill.STORED);
  }

  @Test
  void ttlJitter_spreadsTtlsEvenlyAcrossKeys_andGivesAKeyTheSameTtlInEveryProcess() {
    AdoptedNode a = node("a", builder -> builder.jitter(0.2));
    AdoptedNode b = node("b", builder -> builder.jitter(0.2));
    int[] perQuarter = new int[4];

    for (int i = 0; i < 4_000; i++) {
      Duration jittered = a.protector.withJitter(bytes("post::" + i), TTL);
      assertThat(jittered).isEqualTo(b.protector.withJitter(bytes("post::" + i), TTL));
      perQuarter[(int) Math.min(3, (jittered.toMillis() - 8_000) / 500)]++;
      assertThat(jittered).isBetween(Duration.ofSeconds(8), TTL);
    }

    assertThat(IntStream.of(perQuarter)).allMatch(count -> count > 900 && count < 1_100);
    assertThat(a.protector.withJitter(bytes("k"), Duration.ZERO)).isZero();
  }
}
