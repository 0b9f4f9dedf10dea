/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static org.assertj.core.api.Assertions.assertThat;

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

/** Tests waiters whose loads are invalidated, rolled back, or started during an outage. */
@SuppressWarnings("FutureReturnValueIgnored") // The ignored futures never fail.
final class LostLoadsTest {
  private static final Duration MOMENT = Duration.ofMillis(10);

  private final Fleet fleet = new Fleet();
  private final AdoptedNode a = node("a");
  private final AdoptedNode b = node("b");
  private final AdoptedNode c = node("c");

  private AdoptedNode node(String name) {
    return new AdoptedNode(
        fleet, name, builder -> builder.adaptiveWaiting(true).maxWait(Duration.ofMinutes(1)));
  }

  /** Revokes the lease as another instance's eviction would, and grants it to the given node. */
  private Grant evictAndGrant(AdoptedNode next) {
    fleet.redis.command("DEL", AdoptedForm.leaseKey(bytes("k")));
    return next.grant("k");
  }

  /**
   * Revokes two loads in a row, so that their fills are rejected and a third load holds the lease.
   */
  private void loseTwoLoads(Grant first) {
    Grant second = evictAndGrant(c);
    assertThat(a.fill(first, "old")).isEqualTo(Fill.REFUSED);
    fleet.advance(MOMENT);
    evictAndGrant(a);
    assertThat(c.fill(second, "old")).isEqualTo(Fill.REFUSED);
    fleet.advance(MOMENT);
  }

  @Test
  void waiters_afterTwoLoadsStoredNothing_shareOneLoadThatIsStored() {
    Grant first = a.grant("k");
    Claim older = b.claim("k");
    fleet.advance(MOMENT);
    Claim newer = b.claim("k");

    loseTwoLoads(first);

    assertThat(b.fill(b.granted(newer), "v")).isEqualTo(Fill.STORED);
    assertThat(b.value(older)).isEqualTo("v");
    assertThat(fleet.redis.command("GET", "k")).isEqualTo(bytes("v"));
  }

  @Test
  void lateWaiter_loadsItselfAfterTwoLoadsItWaitedForStoredNothing() {
    Grant first = a.grant("k");
    Claim leaving = b.claim("k");
    fleet.advance(MOMENT);
    Claim staying = b.claim("k");
    leaving.answer().cancel(false);

    loseTwoLoads(first);

    assertThat(staying.answer().getNow(null)).isInstanceOf(Grant.class);
  }

  @Test
  void waiter_afterOneAbandonedLocalLoadAndOneEvictedRemoteLoad_stopsWaitingAndLoads() {
    Grant own = b.grant("k");
    Claim waiter = b.claim("k");
    Grant second = evictAndGrant(a);
    b.await(own.giveUp());
    fleet.advance(MOMENT);

    evictAndGrant(c);
    a.fill(second, "old");
    fleet.advance(MOMENT);

    assertThat(waiter.answer().getNow(null)).isInstanceOf(Grant.class);
  }

  @Test
  void loadsAbandonedBeforeACallerArrived_doNotShortenItsWait() {
    Duration lag = Duration.ofMillis(1);
    fleet.redis.setInterceptor(request ->
        request.client().equals("b")
            ? RequestFate.DELIVERED.delayed(lag, lag)
            : RequestFate.DELIVERED);
    Grant holder = a.grant("k");
    Claim leaving = b.claim("k");
    holder = giveUpAndRetry(holder);
    Claim staying = b.claim("k");
    leaving.answer().cancel(false);

    holder = giveUpAndRetry(holder);
    assertThat(staying.answer()).isNotDone();

    giveUpAndRetry(holder);
    assertThat(b.fill(b.granted(staying), "v")).isEqualTo(Fill.STORED);
  }

  /** Abandons the holder's load, and returns the grant of a waiter in the same process. */
  private Grant giveUpAndRetry(Grant holder) {
    Claim next = a.claim("k");
    fleet.advance(MOMENT);
    holder.giveUp();
    fleet.advance(MOMENT);
    return a.granted(next);
  }

  @Test
  void invalidatedLoadThatFails_wakesTheWaitersInOtherProcesses() {
    Grant first = a.grant("k");
    Claim waiter = b.claim("k");
    fleet.advance(Duration.ofMillis(100));
    Grant second = evictAndGrant(c);

    first.fail(new IllegalStateException());
    fleet.advance(MOMENT);
    // This fill notifies the waiter only if the waiter has already polled the new holder's lease.
    c.fill(second, "v");
    fleet.advance(MOMENT);

    assertThat(waiter.answer()).isDone();
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 25, 35, 45, 55, 65})
  void uncachedResultInAnotherProcess_wakesTheWaiter_evenIfANewCallerJoins(int afterMillis) {
    Grant vetoed = a.grant("k");
    Claim waiter = b.claim("k");
    fleet.advance(MOMENT);
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED.delayed(MOMENT, MOMENT));
    vetoed.skip();
    fleet.advance(Duration.ofMillis(afterMillis));
    b.claim("k");

    fleet.advance(MOMENT.multipliedBy(10));

    assertThat(waiter.answer()).isDone();
  }

  @Test
  void loadingTransactionRollsBack_exactlyOneWaiterRetries() {
    Grant deferred = a.grant("k");
    List<Claim> waiters = List.of(a.claim("k"), a.claim("k"), b.claim("k"), b.claim("k"));
    deferred.deferFill(Duration.ofSeconds(2));
    fleet.advance(Duration.ofMillis(100));

    deferred.skip();
    fleet.advance(MOMENT);

    assertThat(waiters)
        .filteredOn(waiter -> waiter.answer().isDone())
        .singleElement()
        .satisfies(waiter -> assertThat(waiter.answer().join()).isInstanceOf(Grant.class));
  }

  @Test
  void uncachedResult_afterADeferredLoadWasGivenUp_letsEveryWaiterLoadAlone() {
    Grant deferred = a.grant("k");
    Claim next = a.claim("k");
    deferred.deferFill(Duration.ofSeconds(2));
    a.await(deferred.giveUp());
    Grant retry = a.granted(next);
    List<Claim> waiters = List.of(a.claim("k"), a.claim("k"));

    // Unlike the first load, this one is not waiting for a commit, so skipping its fill must not
    // count as a rollback.
    retry.skip();
    fleet.advance(MOMENT);

    assertThat(waiters)
        .allSatisfy(waiter ->
            assertThat(waiter.answer().getNow(null)).isInstanceOf(Claim.NotGranted.class));
  }

  @Test
  void waiterForAnUncommittedLoad_afterRedisRecovers_getsTheValueLoadedByAnotherProcess() {
    Grant deferred = a.granted(claimInOutage());
    Claim waiter = claimInOutage();
    deferred.deferFill(Duration.ofSeconds(2));
    a.protector.onRead(bytes("another key"), false);
    Grant holder = b.grant("k");

    fleet.advance(Duration.ofSeconds(3));
    b.fill(holder, "v");

    assertThat(a.value(waiter)).isEqualTo("v");
  }

  private Claim claimInOutage() {
    return a.protector.claimInProcess(bytes("k"), true, true, Claimant.UNKNOWN);
  }

  @Test
  void afterTwoFailedLoadsOfAKey_callersLoadWithoutWaiting_despiteAHitOnAnotherKey() {
    Grant first = a.grant("k");
    fleet.advance(Duration.ofMillis(100));
    a.await(first.fail(new IllegalStateException()));
    fleet.advance(Duration.ofMillis(150));
    Grant second = a.grant("k");
    fleet.advance(Duration.ofMillis(100));
    a.protector.onRead(bytes("another key"), true);
    a.await(second.fail(new IllegalStateException()));

    a.grant("k");

    assertThat(a.claim("k").answer().getNow(null)).isInstanceOf(Grant.class);
  }
}
