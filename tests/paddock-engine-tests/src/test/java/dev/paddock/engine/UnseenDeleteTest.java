/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent.ExtraLoad;
import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.KeyState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests receipts and confirming loads after a delete by a client that does not use Paddock. */
final class UnseenDeleteTest {
  private static final Duration TTL = Duration.ofMinutes(1);
  private static final Duration MOMENT = Duration.ofMillis(20);

  private final Fleet fleet = new Fleet();
  private AdoptedNode a = new AdoptedNode(fleet, "a", ConfirmLoads.AUTO);
  private AdoptedNode b = new AdoptedNode(fleet, "b", ConfirmLoads.AUTO);

  @AfterEach
  void nothingButReceiptsIsLeft() {
    fleet.assertAtRest();
  }

  private void use(ConfirmLoads setting) {
    a = new AdoptedNode(fleet, "a2", setting);
    b = new AdoptedNode(fleet, "b2", setting);
  }

  private Fill fill(Grant grant, String value, Duration timeToLive) {
    Fill fill = a.await(grant.fill(bytes(value), timeToLive));
    fleet.advance(MOMENT);
    return fill;
  }

  private Fill fill(Grant grant, String value) {
    return fill(grant, value, TTL);
  }

  private Claim waiter(AdoptedNode node) {
    Claim claim = node.claim("k");
    fleet.advance(MOMENT);
    assertThat(claim.answer()).isNotDone();
    return claim;
  }

  private void delete() {
    fleet.redis.command("DEL", "k");
  }

  /** Starts the load that follows a plain delete of a cached key. */
  private Grant loadAfterDelete() {
    fill(a.grant("k"), "first");
    delete();
    return a.grant("k");
  }

  private String stored() {
    KeyState state = fleet.redis.state(StoreKey.of("k"));
    return state == null ? null : state.string();
  }

  private static String leaseKey(String key) {
    return new String(AdoptedForm.leaseKey(bytes(key)), ISO_8859_1);
  }

  private KeyState receipt(String key) {
    return fleet.redis.state(StoreKey.of(leaseKey(key)));
  }

  private long ownKeys() {
    return fleet.redis.snapshot().keySet().stream()
        .filter(key -> key.toString().startsWith("pdk:"))
        .count();
  }

  private long confirmingLoads() {
    return List.of(a, b).stream()
        .flatMap(node -> node.node.events(ExtraLoad.class).stream())
        .filter(extra -> extra.cause() == ExtraLoad.Cause.CONFIRMING)
        .count();
  }

  /** Lets four callers in each process miss together, and returns how many of them load. */
  private int loadsOfAHerd() {
    List<Claim> open = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      open.add((i % 2 == 0 ? a : b).claim("k"));
    }
    int loads = 0;
    while (!open.isEmpty()) {
      fleet.advance(MOMENT);
      for (Claim claim : open.stream().filter(each -> each.answer().isDone()).toList()) {
        open.remove(claim);
        if (claim.answer().join() instanceof Grant grant) {
          fill(grant, "load " + ++loads);
        } else {
          assertThat(claim.answer().join()).isInstanceOf(Claim.Value.class);
        }
      }
    }
    return loads;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void externalDeleteDuringALoad_waitersShareOneReloadInsteadOfGettingTheOldValue(
      boolean sameProcess) {
    AdoptedNode other = sameProcess ? a : b;
    Grant first = loadAfterDelete();
    delete();
    Claim older = waiter(other);
    Claim newer = waiter(other);

    assertThat(fill(first, "old")).isEqualTo(Fill.STORED);
    assertThat(stored()).isEqualTo("old");
    Claim loading = older.answer().isDone() ? older : newer;
    assertThat(fill(other.granted(loading), "new")).isEqualTo(Fill.STORED);

    assertThat(other.value(loading.equals(older) ? newer : older)).isEqualTo("new");
    assertThat(stored()).isEqualTo("new");
    assertThat(confirmingLoads()).isOne();
  }

  @Test
  void callerRightAfterTheFirstLoadSinceAnExternalDelete_loadsAgainAndReplacesTheValue() {
    fill(loadAfterDelete(), "old");

    fill(b.grant("k"), "new");

    assertThat(stored()).isEqualTo("new");
    assertThat(a.value(a.claim("k"))).isEqualTo("new");
  }

  @Test
  void loadAfterExternalDelete_withoutWaiters_runsOnce_andNextDeleteIsDetected() {
    fill(loadAfterDelete(), "second");
    fleet.advance(TTL.dividedBy(2));
    assertThat(confirmingLoads()).isZero();
    assertThat(stored()).isEqualTo("second");

    delete();

    assertThat(loadsOfAHerd()).isEqualTo(2);
  }

  @Test
  void concurrentMisses_afterAColdStartExpiryOrEviction_loadOnce() {
    assertThat(loadsOfAHerd()).as("cold start").isOne();

    fleet.advance(Duration.ofMillis(fleet.redis.state(StoreKey.of("k")).ttlMillis() + 1));
    assertThat(stored()).isNull();
    assertThat(loadsOfAHerd()).as("expiry").isOne();

    fleet.redis.command("DEL", leaseKey("k"), "k");
    assertThat(loadsOfAHerd()).as("eviction").isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void concurrentMisses_anHourAfterAnExternalDelete_loadOnce(boolean confirmed) {
    fill(loadAfterDelete(), "second");
    if (confirmed) {
      fill(b.grant("k"), "third");
    }

    fleet.advance(Duration.ofHours(1));

    assertThat(loadsOfAHerd()).isOne();
  }

  @Test
  void externalDelete_duringTheSecondLoadAfterAnEarlierDelete_thatLoadIsNotStored() {
    fill(loadAfterDelete(), "old");
    Grant confirming = b.grant("k");
    delete();

    assertThat(fill(confirming, "old too")).isEqualTo(Fill.REFUSED);

    assertThat(stored()).isNull();
    assertThat(loadsOfAHerd()).isEqualTo(2);
  }

  @Test
  void externalDelete_duringTheSecondLoadAfterAnEarlierDelete_valueWithoutTtlIsNotStored() {
    fill(loadAfterDelete(), "old", null);
    Grant confirming = b.grant("k");
    delete();

    assertThat(fill(confirming, "old too", null)).isEqualTo(Fill.REFUSED);
  }

  @Test
  void secondLoadAfterAnExternalDelete_replacesTheFirstValueEvenIfItsTtlWasExtended() {
    fill(loadAfterDelete(), "old");
    Grant confirming = b.grant("k");
    fleet.redis.command("PEXPIRE", "k", 2 * TTL.toMillis());

    fill(confirming, "new");

    assertThat(stored()).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void put_afterTheFirstLoadSinceAnExternalDelete_isNotOverwrittenByTheSecondLoad(
      boolean duringTheConfirmingLoad) {
    fill(loadAfterDelete(), "old");
    Grant confirming = duringTheConfirmingLoad ? b.grant("k") : null;
    fleet.redis.command("SET", "k", "put");

    if (duringTheConfirmingLoad) {
      assertThat(fill(confirming, "loaded")).isEqualTo(Fill.REFUSED);
    }

    assertThat(b.value(b.claim("k"))).isEqualTo("put");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void putDuringALoad_thenAnExternalDelete_concurrentMissesStillLoadTwice(boolean confirming) {
    Grant load = loadAfterDelete();
    if (confirming) {
      fill(load, "old");
      load = b.grant("k");
    }
    fleet.redis.command("SET", "k", "put", "PX", TTL.toMillis());
    assertThat(fill(load, "loaded")).isEqualTo(Fill.REFUSED);

    delete();

    assertThat(loadsOfAHerd()).isEqualTo(2);
  }

  @Test
  void secondLoadAfterAnExternalDelete_fails_isRetriedByAWaiter() {
    fill(loadAfterDelete(), "old");
    Grant failing = b.grant("k");
    Claim waiter = waiter(a);

    b.await(failing.fail(new IllegalStateException()));
    fill(a.granted(waiter), "new");

    assertThat(stored()).isEqualTo("new");
  }

  @Test
  void failedSecondLoad_thenAnotherExternalDelete_concurrentMissesStillLoadTwice() {
    fill(loadAfterDelete(), "old");
    b.await(b.grant("k").fail(new IllegalStateException()));
    fleet.advance(MOMENT);

    delete();

    assertThat(loadsOfAHerd()).isEqualTo(2);
  }

  @Test
  void failedLoadAfterAnExternalDelete_nextConcurrentMissesStillLoadTwice() {
    a.await(loadAfterDelete().fail(new IllegalStateException()));
    fleet.advance(MOMENT);

    assertThat(loadsOfAHerd()).isEqualTo(2);
  }

  @Test
  void hedgedLoad_afterAnExternalDelete_replacesTheSlowLoadsValue() {
    Grant slow = loadAfterDelete();
    delete();
    Grant hedge = b.granted(waiter(b));
    Claim waiter = waiter(a);

    fill(slow, "old");
    assertThat(waiter.answer()).isNotDone();
    fill(hedge, "new");
    assertThat(stored()).isEqualTo("new");

    assertThat(a.granted(waiter).isConfirmingLoad()).isTrue();
    a.await(a.granted(waiter).skip());
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "ALWAYS"})
  void methodThatDeletesItsOwnKeyOnEveryLoad_isNotReloadedEndlessly(ConfirmLoads setting) {
    use(setting);
    Claim next = a.claim("k");
    if (setting == ConfirmLoads.AUTO) {
      fill(a.granted(next), "first");
      delete();
      next = a.claim("k");
    }

    int loads = 0;
    while (loads < 20 && a.await(next.answer()) instanceof Grant grant) {
      loads++;
      delete();
      next = waiter(a);
      fill(grant, "load " + loads);
    }

    assertThat(confirmingLoads()).isEqualTo(3);
    assertThat(stored()).isEqualTo("load 7");
  }

  @Test
  void concurrentMisses_afterThreeReloadsWereEachDeleted_loadOnceUntilALaterDelete() {
    fill(a.grant("k"), "first");
    for (int i = 0; i < 3; i++) {
      delete();
      fill(a.grant("k"), "unconfirmed");
      Grant confirming = a.grant("k");
      delete();
      fill(confirming, "refused");
    }
    fill(a.grant("k"), "kept");

    delete();
    assertThat(loadsOfAHerd()).as("a delete by a load that was still running").isOne();

    delete();
    assertThat(loadsOfAHerd()).as("a later delete").isEqualTo(2);
  }

  @Test
  void concurrentMisses_afterEachDeleteByAnotherClient_loadExactlyTwice() {
    loadsOfAHerd();

    for (int i = 0; i < 6; i++) {
      delete();
      assertThat(loadsOfAHerd()).isEqualTo(2);
    }
  }

  @Test
  void confirmLoadsAlways_loadsAColdKeyTwice_andItsHelperKeysExpireInSeconds() {
    use(ConfirmLoads.ALWAYS);

    assertThat(loadsOfAHerd()).isEqualTo(2);
    fill(a.grant("alone"), "v", null);
    fleet.advance(Duration.ofSeconds(5));

    assertThat(stored()).isEqualTo("load 2");
    assertThat(ownKeys()).isZero();
  }

  @Test
  void confirmLoadsNever_afterAnExternalDelete_loadsOnceAndLeavesNoHelperKey() {
    loadsOfAHerd();
    use(ConfirmLoads.NEVER);
    delete();

    assertThat(loadsOfAHerd()).isOne();
    assertThat(ownKeys()).isZero();
  }

  @ParameterizedTest
  @EnumSource(ConfirmLoads.class)
  void loadOfAnInternalWakeUpKey_writesNoDeleteDetectionKey_andAnswersItsWaiters(
      ConfirmLoads setting) {
    use(setting);
    fill(a.grant(KeyRange.SIGNAL_PREFIX + "alone"), "");
    assertThat(ownKeys()).as("the signal").isOne();

    Grant grant = a.grant(KeyRange.SIGNAL_PREFIX + "k");
    Claim waiter = a.claim(KeyRange.SIGNAL_PREFIX + "k");
    fill(grant, "");

    assertThat(a.value(waiter)).isEmpty();
  }

  @Test
  void deleteDetectionKey_isOneByteAndExpiresBeforeItsValue() {
    fill(a.grant("k"), "v");
    fill(a.grant("forever"), "v", null);
    fill(a.grant("brief"), "v", Duration.ofMillis(100));

    assertThat(receipt("k").string()).isEqualTo("0");
    assertThat(fleet.redis.state(StoreKey.of("k")).ttlMillis() - receipt("k").ttlMillis())
        .isEqualTo(100);
    assertThat(Duration.ofMillis(receipt("forever").ttlMillis()))
        .isBetween(Duration.ofDays(29), Duration.ofDays(30));
    assertThat(receipt("brief")).isNull();
  }

  private void spendTheBudget() {
    IntStream.range(0, 1_200).forEach(i -> a.await(a.grant("key" + i).fill(bytes("v"), TTL)));
  }

  @Test
  void loadsWithoutWaiters_writeAtMost1000DeleteDetectionKeysPerTtl() {
    spendTheBudget();
    assertThat(ownKeys()).isEqualTo(1_000);

    fleet.advance(TTL.plus(MOMENT));
    assertThat(ownKeys()).isZero();
    spendTheBudget();

    assertThat(ownKeys()).isEqualTo(1_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void loadWithAWaiter_writesADeleteDetectionKeyEvenBeyondTheCapOf1000(boolean sameProcess) {
    spendTheBudget();
    Grant grant = a.grant("k");
    waiter(sameProcess ? a : b);

    fill(grant, "v");

    assertThat(receipt("k").string()).isEqualTo("0");
  }

  @Test
  void loadThatReplacesAValue_keepsItsDeleteDetectionKeyEvenBeyondTheCapOf1000() {
    fill(a.grant("k"), "rejected");
    spendTheBudget();

    fill(
        a.granted(
            a.protector.claimInPlaceOf(bytes("k"), true, bytes("rejected"), Claimant.UNKNOWN)),
        "v");

    assertThat(receipt("k").string()).isEqualTo("0");
  }
}
