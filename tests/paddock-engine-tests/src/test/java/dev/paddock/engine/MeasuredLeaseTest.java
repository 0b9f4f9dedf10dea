/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.Loader;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the adaptive duration of fill leases. */
final class MeasuredLeaseTest {
  private final Fleet fleet = new Fleet();
  private int keys;

  @AfterEach
  void restsAfterwards() {
    fleet.assertAtRest();
  }

  private static CacheBuilder<String, String> measured(CacheBuilder<String, String> builder) {
    return builder.timeToLive(Duration.ofHours(1)).jitter(0).maxLoadTime(Duration.ofMinutes(1));
  }

  private void load(Node node, int times, Duration takes) {
    fleet.source.takes = takes;
    for (int i = 0; i < times; i++) {
      node.get("k" + keys++);
      fleet.advance(takes.plusMillis(2));
    }
  }

  /**
   * Returns the duration of the holder's next lease, as another process sees it after the grant.
   */
  private Duration nextLease(Node holder, Node other) {
    fleet.source.takes = Duration.ofMillis(50);
    String key = "probe" + keys++;
    holder.get(key);
    fleet.env.run();
    int before = other.events(CacheEvent.LeaseContended.class).size();
    other.get(key);
    fleet.advance(Duration.ofMillis(100));
    List<CacheEvent.LeaseContended> told = other.events(CacheEvent.LeaseContended.class);
    assertThat(told).hasSize(before + 1);
    return told.get(before).left();
  }

  private Node node(String name, UnaryOperator<CacheBuilder<String, String>> more) {
    return fleet.node(name, builder -> more.apply(measured(builder)));
  }

  private Node nodeWithHighCap(String name) {
    return node(name, builder -> builder.leaseCap(Duration.ofMinutes(5)));
  }

  @Test
  void leaseDuration_isTwoSecondsAtFirst_thenTwiceTheSlowestLoad() {
    Node a = node("a", builder -> builder);
    Node b = node("b", builder -> builder);
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofSeconds(2));
    load(a, 1, Duration.ofMillis(800));
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofMillis(1_602));
  }

  @ParameterizedTest
  @CsvSource({"2000, 15", "60000, 6"})
  void lease_ofALoadThatIsSlowerThanAllBefore_growsUpToItsCap(int capMillis, int renewals) {
    Node a = node("a", builder -> builder.leaseCap(Duration.ofMillis(capMillis)));
    load(a, 1, Duration.ofMillis(10));

    load(a, 1, Duration.ofSeconds(10));

    // A lease that stayed at one second would need 29 renewals.
    assertThat(a.events(CacheEvent.LeaseRenewed.class)).hasSize(renewals);
    assertThat(a.events(CacheEvent.LeaseLost.class)).isEmpty();
    assertThat(a.events(CacheEvent.LeaseEnded.class).getLast().margin())
        .isBetween(Duration.ofSeconds(1), Duration.ofMillis(capMillis));
  }

  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "1000, false", "1000, true"})
  void key_withAMaxWaitWithinTheFloor_isFreeASecondAfterAHangOrACrash(
      int maxWaitMillis, boolean crashes) {
    Node a = fleet.node("a", builder -> builder.maxWait(Duration.ofMillis(maxWaitMillis)));
    Node b = fleet.node("b", builder -> builder.maxWait(Duration.ofMillis(maxWaitMillis)));
    load(a, 1, Duration.ofMillis(10));
    fleet.source.loads = 0;
    a.watch("hot", a.cache.getAsync("hot", Loader.async(_ -> new CompletableFuture<>())));

    // Renewals end with the crash, or at the default maxLoadTime.
    fleet.advance(Duration.ofSeconds(crashes ? 20 : 30));
    if (crashes) {
      fleet.redis.setInterceptor(
          request -> request.client().equals("a") ? RequestFate.NOT_SENT : RequestFate.DELIVERED);
    }
    fleet.advance(Duration.ofMillis(1_001));
    Fleet.Answer next = b.get("hot");
    fleet.advance(Duration.ofMillis(20));
    fleet.redis.setInterceptor(_ -> RequestFate.DELIVERED);

    assertThat(next.value()).isEqualTo("v1");
  }

  @Test
  void leaseDuration_withRareLoads_stillAdaptsToLoadTimes() {
    Node a = node("a", builder -> builder);
    Node b = node("b", builder -> builder);
    for (int millis : new int[] {600, 700, 200}) {
      load(a, 1, Duration.ofMillis(millis));
      fleet.advance(Duration.ofHours(1));
    }
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofMillis(1_402));
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 200", "0, 1500, 1600", "200, 100, 200", "4000, 100, 200", "25000, 100, 200"})
  void waiters_withDefaultSettings_getAValueAfterTheLoaderCrashes(
      int earlierLoad, int crashAfter, int nextLoad) {
    Node a = fleet.node("a", builder -> builder);
    Node b = fleet.node("b", builder -> builder);
    Node c = fleet.node("c", builder -> builder);
    load(a, earlierLoad == 0 ? 0 : 1, Duration.ofMillis(earlierLoad));
    fleet.source.loads = 0;
    fleet.source.takes = Duration.ofMillis(nextLoad);
    a.watch("hot", a.cache.getAsync("hot", Loader.async(key -> new CompletableFuture<>())));
    fleet.env.run();
    List<Fleet.Answer> waiters = new ArrayList<>(b.getMany("hot", 25));
    waiters.addAll(c.getMany("hot", 25));

    fleet.advance(Duration.ofMillis(crashAfter));
    fleet.redis.setInterceptor(
        request -> request.client().equals("a") ? RequestFate.NOT_SENT : RequestFate.DELIVERED);
    fleet.advance(Duration.ofSeconds(5));

    assertThat(waiters).allSatisfy(waiter -> assertThat(waiter.value()).isEqualTo("v1"));
    assertThat(fleet.source.loads).isEqualTo(1);
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED);
  }

  @Test
  void leaseDuration_withoutRenewal_isLongEnoughForTheWholeLoad() {
    Node a = node("a", builder -> builder.renewal(false));
    Node b = node("b", builder -> builder);
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofSeconds(10));
    load(a, 1, Duration.ofSeconds(8));
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofMillis(16_002));
  }

  @Test
  void longLoads_underAnAdaptiveLease_areRenewedWithoutAWarning() {
    Node a = node("a", builder -> builder);
    load(a, 60, Duration.ofSeconds(3));
    assertThat(a.events(CacheEvent.LeaseRenewed.class)).hasSizeGreaterThanOrEqualTo(60);
    assertThat(a.events(CacheEvent.LeaseLost.class)).isEmpty();
    assertThat(a.events(CacheEvent.LeaseTooShort.class)).isEmpty();
  }

  @Test
  void leaseDuration_staysWithinItsMinimumAndMaximum() {
    Node a = node("a", builder -> builder);
    Node b = node("b", builder -> builder);
    load(a, 20, Duration.ofMillis(5));
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofSeconds(1));
    Node capped = node("c", builder -> builder.leaseCap(Duration.ofSeconds(3)));
    load(capped, 20, Duration.ofSeconds(4));
    assertThat(nextLease(capped, b)).isEqualTo(Duration.ofSeconds(3));
  }

  @Test
  void leaseDuration_growsWhenLoadsSlowDown_andShrinksWhenTheyRecover() {
    Node a = nodeWithHighCap("a");
    Node b = node("b", builder -> builder);
    load(a, 100, Duration.ofMillis(5));
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofSeconds(1));
    load(a, 20, Duration.ofSeconds(5));
    assertThat(nextLease(a, b)).isBetween(Duration.ofSeconds(10), Duration.ofMillis(10_200));
    for (int minute = 0; minute < 13; minute++) {
      load(a, 20, Duration.ofMillis(5));
      fleet.advance(Duration.ofMinutes(1));
    }
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void leaseDuration_isRememberedWhileNothingIsLoaded() {
    Node a = nodeWithHighCap("a");
    Node b = node("b", builder -> builder);
    load(a, 20, Duration.ofSeconds(2));
    fleet.advance(Duration.ofHours(3));
    assertThat(nextLease(a, b)).isBetween(Duration.ofSeconds(4), Duration.ofMillis(4_100));
  }

  @Test
  void loadThatExceedsMaxLoadTime_raisesTheLeaseDurationOnlyToTwiceMaxLoadTime() {
    Node a = nodeWithHighCap("a");
    Node b = node("b", builder -> builder);
    load(a, 19, Duration.ofMillis(5));
    load(a, 1, Duration.ofSeconds(90));
    assertThat(nextLease(a, b)).isBetween(Duration.ofSeconds(120), Duration.ofSeconds(122));
  }

  @Test
  void fixedLeaseTime_doesNotAdaptToLoadTimes() {
    Node a = node("a", builder -> builder.leaseTime(Duration.ofSeconds(7)));
    Node b = node("b", builder -> builder);
    load(a, 40, Duration.ofMillis(5));
    assertThat(nextLease(a, b)).isEqualTo(Duration.ofSeconds(7));
  }

  @Test
  void loadsOfTypicalDuration_needNoRenewal() {
    Node a = node("a", builder -> builder);
    load(a, 20, Duration.ofMillis(800));
    fleet.redis.resetCommandCounts();
    load(a, 10, Duration.ofMillis(800));
    assertThat(fleet.redis.commandCounts().get("EVALSHA")).isEqualTo(20L);
    assertThat(a.events(CacheEvent.LeaseRenewed.class)).isEmpty();
    assertThat(a.events(CacheEvent.LeaseTooShort.class)).isEmpty();
  }

  @Test
  void loadMuchSlowerThanUsual_keepsItsLeaseByRenewal_soNoOtherProcessLoads() {
    Node a = node("a", builder -> builder);
    Node b = node("b", builder -> builder);
    load(a, 20, Duration.ofMillis(800));
    fleet.source.takes = Duration.ofSeconds(20);
    fleet.source.loads = 0;
    a.get("slow");
    fleet.advance(Duration.ofSeconds(15));
    b.watch(
        "slow",
        b.cache.getAsync(
            "slow", fleet.source.loader(), b.cache.options().maxWait(Duration.ofMinutes(1))));
    fleet.advance(Duration.ofSeconds(10));
    assertThat(fleet.source.loads).isEqualTo(1);
    assertThat(a.events(CacheEvent.LeaseLost.class)).isEmpty();
  }

  @Test
  void frequentRenewals_emitLeaseTooShortAtMostEveryTenMinutes() {
    Node a = node("a", builder -> builder.leaseTime(Duration.ofSeconds(1)));
    load(a, 49, Duration.ofMillis(900));
    assertThat(a.events(CacheEvent.LeaseTooShort.class)).isEmpty();
    load(a, 200, Duration.ofMillis(900));
    assertThat(a.events(CacheEvent.LeaseTooShort.class))
        .singleElement()
        .satisfies(told -> {
          assertThat(told.leaseTime()).isEqualTo(Duration.ofSeconds(1));
          assertThat(told.part()).isEqualTo(1.0);
          assertThat(told.key()).isEqualTo("c:k49");
        });
    fleet.advance(Duration.ofMinutes(10));
    load(a, 50, Duration.ofMillis(900));
    assertThat(a.events(CacheEvent.LeaseTooShort.class)).hasSize(2);
  }
}
