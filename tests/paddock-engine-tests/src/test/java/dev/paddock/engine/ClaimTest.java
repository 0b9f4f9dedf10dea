/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.FillTimeoutException;
import dev.paddock.PaddockClosedException;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how callers of an adopted cache get the right to load a key, and a permit to run the load.
 */
final class ClaimTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Fleet fleet = new Fleet();

  private AdoptedNode node(String name) {
    return new AdoptedNode(fleet, name, builder -> builder);
  }

  private AdoptedNode limitedToOneLoad() {
    return new AdoptedNode(
        fleet,
        "a",
        builder -> builder.loadLimit("db", 1).maxLoadTime(SECOND).maxWait(Duration.ofHours(1)));
  }

  @Test
  void storingTheLoadedValue_answersWaitersInEveryProcess() {
    AdoptedNode a = node("a");
    AdoptedNode b = node("b");
    Grant grant = a.grant("k");
    Claim here = a.claim("k");
    Claim there = b.claim("k");
    assertThat(here.whenWaitStarts()).isDone();
    assertThat(there.whenWaitStarts()).isDone();

    assertThat(a.fill(grant, "v")).isEqualTo(Fill.STORED);

    assertThat(a.value(here)).isEqualTo("v");
    assertThat(b.value(there)).isEqualTo("v");
    assertThat(a.fill(grant, "again")).isEqualTo(Fill.SKIPPED);
    fleet.assertAtRest();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void loadWhoseLeaseWasDeleted_wakesTheWaitersInOtherProcesses(boolean fills) {
    AdoptedNode a = node("a");
    AdoptedNode b = node("b");
    Grant revoked = a.grant("k");
    Claim waiter = b.claim("k");
    fleet.advance(Duration.ofMillis(100));
    fleet.redis.command("DEL", new String(AdoptedForm.leaseKey(bytes("k")), ISO_8859_1));

    var _ = fills ? revoked.fill(bytes("old"), null) : revoked.skip();
    fleet.advance(Duration.ofMillis(20));

    assertThat(waiter.answer().getNow(null)).isInstanceOf(Grant.class);
  }

  @Test
  void loadThatSkipsStoringItsValue_leavesNoKeysInRedis() {
    AdoptedNode a = node("a");

    a.await(a.grant("k").skip());
    fleet.env.run();

    assertThat(fleet.redis.snapshot()).isEmpty();
  }

  @Test
  void unreadableValue_concurrentCallers_isReplacedByOneLoad() {
    AdoptedNode a = node("a");
    AdoptedNode b = node("b");
    fleet.redis.command("SET", "k", "broken");
    Grant grant = a.granted(a.protector.claim(bytes("k"), true, bytes("broken"), Claimant.UNKNOWN));
    Claim other = b.protector.claim(bytes("k"), true, bytes("broken"), Claimant.UNKNOWN);

    assertThat(a.fill(grant, "good")).isEqualTo(Fill.STORED);
    assertThat(b.value(other)).isEqualTo("good");
  }

  @Test
  void callerThatHasAlreadyWaited_waitsOnlyTheRestOfMaxWait() {
    AdoptedNode a = node("a");
    a.grant("k");
    long waited = a.cache.configuration().maxWait().minusMillis(50).toNanos();
    Claim impatient =
        a.protector.claim(bytes("k"), true, null, Claimant.UNKNOWN.withWaitedNanos(waited));

    fleet.advance(Duration.ofMillis(51));

    assertThatThrownBy(() -> impatient.answer().getNow(null))
        .hasCauseInstanceOf(FillTimeoutException.class);
  }

  @Test
  void leaseHolderAbandonsItsLoad_newestWaiterLoadsAndOlderWaiterGetsThatValue() {
    AdoptedNode a = new AdoptedNode(fleet, "a", builder -> builder.adaptiveWaiting(true));
    Grant first = a.grant("k");
    Claim older = a.claim("k");
    fleet.advance(Duration.ofMillis(10));
    Claim newer = a.claim("k");

    a.await(first.giveUp());
    a.fill(a.granted(newer), "v");

    assertThat(a.value(older)).isEqualTo("v");
  }

  @Test
  void whenUnneeded_underALoadLimit_completesOnlyAtMaxLoadTime() {
    AdoptedNode limited =
        new AdoptedNode(
            fleet, "a", cache -> cache.loadLimit("db", 1).maxLoadTime(Duration.ofSeconds(10)));
    var unneeded = limited.grant("k").whenUnneeded();

    fleet.advance(Duration.ofSeconds(9));
    assertThat(unneeded).isNotDone();

    fleet.advance(Duration.ofSeconds(2));
    assertThat(unneeded).isDone();
  }

  @Test
  void whenUnneeded_completesWhenTheLastWaiterHasLeft() {
    AdoptedNode a = node("a");
    Grant grant = a.grant("k");
    Claim waiter = a.claim("k");
    var unawaited = grant.whenUnneeded();
    fleet.advance(SECOND);
    assertThat(unawaited).isNotDone();

    waiter.answer().cancel(false);
    fleet.advance(SECOND);

    assertThat(unawaited).isDone();
  }

  @Test
  void whenUnneeded_afterAHedge_alsoCountsWaitersThatArriveLater() {
    AdoptedNode a = new AdoptedNode(fleet, "a", ClaimTest::adaptive);
    Grant slow = a.grant("k");
    Claim hedge = a.claim("k");
    fleet.advance(Duration.ofSeconds(6));
    Claim later = a.claim("k");
    Grant hedgeGrant = a.granted(hedge);
    var unneeded = List.of(slow.whenUnneeded(), hedgeGrant.whenUnneeded());
    var _ = unneeded.get(1).thenCompose(done -> hedgeGrant.giveUp());
    fleet.advance(SECOND);
    assertThat(unneeded).noneMatch(each -> each.isDone());

    later.answer().cancel(false);
    fleet.advance(SECOND);

    assertThat(unneeded).allMatch(each -> each.isDone());
  }

  @Test
  void hedgedLoad_isStoredInsteadOfTheHungLoadsValue_unlessTheKeyIsEvictedMeanwhile() {
    AdoptedNode a = new AdoptedNode(fleet, "a", ClaimTest::adaptive);
    AdoptedNode b = new AdoptedNode(fleet, "b", ClaimTest::adaptive);
    Grant hung = a.grant("k");
    Claim waiter = b.claim("k");
    fleet.advance(Duration.ofSeconds(6));
    assertThat(b.fill(b.granted(waiter), "new")).isEqualTo(Grant.Fill.STORED);
    assertThat(a.fill(hung, "old")).isEqualTo(Grant.Fill.REFUSED);
    assertThat(a.value(a.claim("k"))).isEqualTo("new");

    a.grant("other");
    Claim hedged = b.claim("other");
    fleet.advance(Duration.ofSeconds(6));
    Grant fenced = b.granted(hedged);
    a.await(a.cache.invalidateAsync(bytes("other")));
    assertThat(b.fill(fenced, "old")).isEqualTo(Grant.Fill.REFUSED);
  }

  private static CacheBuilder<Object, Object> adaptive(CacheBuilder<Object, Object> builder) {
    return builder.adaptiveWaiting(true).maxWait(Duration.ofSeconds(30));
  }

  @Test
  void callerCancelledJustAsItsLoadStarts_nextWaiterLoadsInstead() {
    Claim[] first = new Claim[1];
    fleet.paddockSettings =
        builder ->
            builder.listener(event -> {
              if (event instanceof CacheEvent.LoadStarted) {
                first[0].answer().cancel(false);
              }
            });
    AdoptedNode a = limitedToOneLoad();
    first[0] = a.protector.claim(bytes("k"), true, null, Claimant.UNKNOWN);
    Claim second = a.protector.claim(bytes("k"), true, null, Claimant.UNKNOWN);

    assertThat(a.fill(a.granted(second), "v")).isEqualTo(Fill.STORED);
    assertThat(first[0].answer()).isCancelled();
    assertThat(a.fill(a.grant("other"), "v")).as("the permit is back").isEqualTo(Fill.STORED);
  }

  @Test
  void callerCancelledBeforeItGetsTheLease_leavesNoLeaseInRedis() {
    AdoptedNode a = node("a");

    a.protector.claim(bytes("k"), false, null, Claimant.UNKNOWN).answer().cancel(false);
    fleet.env.run();

    assertThat(fleet.redis.snapshot()).isEmpty();
    fleet.assertAtRest();
  }

  @Test
  void acquirePermit_waitsForARunningLoad_andStoresNoValue() {
    AdoptedNode a = limitedToOneLoad();
    Grant load = a.grant("k");
    Claim queued = a.protector.acquirePermit(true, Claimant.UNKNOWN);
    fleet.advance(Duration.ofMillis(500));
    assertThat(queued.whenWaitStarts()).isDone();
    assertThat(queued.answer()).isNotDone();

    a.await(load.skip());
    Grant permit = a.granted(queued);
    Claim next = a.protector.acquirePermit(true, Claimant.UNKNOWN);
    fleet.advance(Duration.ofMillis(500));
    assertThat(next.answer()).isNotDone();
    assertThat(permit.isStorable()).isFalse();
    assertThat(a.fill(permit, "v")).isEqualTo(Fill.SKIPPED);

    a.granted(next);
    assertThat(fleet.redis.snapshot().keySet()).allMatch(key -> key.toString().contains("limit"));
  }

  @Test
  void acquirePermit_ofADisabledCache_doesNotWait() {
    AdoptedNode a = limitedToOneLoad();
    a.grant("k");
    a.cache.setEnabled(false);

    assertThat(a.protector.acquirePermit(true, Claimant.UNKNOWN).answer())
        .isCompletedWithValue(new Claim.NotGranted(null));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void loadThatNeverEnds_keepsItsPermitOnlyIfItsCallerIsBlocking(boolean blocking) {
    AdoptedNode a = limitedToOneLoad();
    a.granted(a.protector.claim(bytes("k"), blocking, null, Claimant.UNKNOWN));
    Claim next = a.protector.acquirePermit(true, Claimant.UNKNOWN);

    fleet.advance(Duration.ofMinutes(30));

    assertThat(next.answer().isDone()).isEqualTo(!blocking);
    assertThat(next.answer()).isNotCompletedExceptionally();
  }

  @Test
  void loadWhoseWriteIsDeferred_releasesItsPermit_andItsWaitersGetTheValueOnceStored() {
    AdoptedNode a = limitedToOneLoad();
    Grant grant = a.grant("k");
    Claim waiter = a.claim("k");

    grant.deferFill(Duration.ofSeconds(20));

    a.grant("other");
    fleet.advance(Duration.ofSeconds(10));
    assertThat(a.fill(grant, "v")).isEqualTo(Fill.STORED);
    assertThat(a.value(waiter)).isEqualTo("v");
  }

  @Test
  void deferredWrite_pastItsDeadline_letsAWaiterLoadButCanStillBeStored() {
    AdoptedNode a = node("a");
    Grant first = a.grant("k");
    Claim waiter = a.claim("k");
    first.deferFill(SECOND);

    Grant second = a.granted(waiter);

    assertThat(a.fill(first, "first")).isEqualTo(Fill.STORED);
    assertThat(fleet.redis.text("GET", "k")).isEqualTo("first");
    assertThat(a.fill(second, "second")).isEqualTo(Fill.STORED);
    assertThat(fleet.redis.text("GET", "k")).isEqualTo("second");
    fleet.assertAtRest();
  }

  @Test
  void deferredWrite_pastItsDeadlineWithNoWaiters_isStillStored() {
    AdoptedNode a = node("a");
    Grant grant = a.grant("k");
    grant.deferFill(SECOND);
    fleet.advance(Duration.ofSeconds(5));

    assertThat(a.fill(grant, "late")).isEqualTo(Fill.STORED);
    assertThat(fleet.redis.text("GET", "k")).isEqualTo("late");
  }

  @Test
  void deferredWrite_afterAnotherProcessStoredAValue_doesNotOverwriteIt() {
    AdoptedNode a = node("a");
    AdoptedNode b = node("b");
    Grant first = a.grant("k");
    first.deferFill(SECOND);
    b.fill(b.grant("k"), "second");

    assertThat(a.fill(first, "first")).isEqualTo(Fill.REFUSED);
    assertThat(fleet.redis.text("GET", "k")).isEqualTo("second");
  }

  @Test
  void failedWriteOfALoadedValue_isNotRetried_andReleasesTheLease() {
    AdoptedNode a = node("a");
    Grant grant = a.grant("k");
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);

    assertThat(a.fill(grant, "old")).isEqualTo(Fill.FAILED);
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED);
    fleet.advance(Duration.ofSeconds(5));

    assertThat(fleet.redis.command("EXISTS", "k")).isEqualTo(0L);
    assertThat(node("b").claim("k").whenWaitStarts()).as("the lease is free").isNotDone();
  }

  @Test
  void storingAValue_redisOutOfMemory_reportsFailedWithALeaseAndUnprotectedWithoutOne() {
    AdoptedNode a = node("a");
    Grant leased = a.grant("k");
    fleet.redis.setOutOfMemory(true);

    assertThat(a.fill(leased, "v")).isEqualTo(Fill.FAILED);
    assertThat(a.fill(a.grant("other"), "v")).isEqualTo(Fill.UNPROTECTED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void close_duringALoad_failsWaitersAndDoesNotStoreTheLoadedValue(boolean blocking) {
    AdoptedNode a = node("a");
    Grant grant = a.granted(a.protector.claim(bytes("k"), blocking, null, Claimant.UNKNOWN));
    Claim waiter = a.claim("k");

    a.node.close();

    assertThatThrownBy(() -> waiter.answer().getNow(null))
        .hasCauseInstanceOf(PaddockClosedException.class);
    assertThatThrownBy(() -> a.claim("k").answer().getNow(null))
        .hasCauseInstanceOf(PaddockClosedException.class);
    assertThat(a.fill(grant, "v")).isEqualTo(Fill.FAILED);
    assertThat(fleet.redis.snapshot()).isEmpty();
    fleet.assertAtRest();
  }
}
