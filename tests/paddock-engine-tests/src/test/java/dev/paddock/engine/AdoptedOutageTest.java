/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.testkit.RequestFate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An adopted cache whose application cannot read from Redis. */
final class AdoptedOutageTest {
  private final Throwable timeout = new TimeoutException();
  private final Fleet fleet = new Fleet();
  private final AdoptedNode a =
      new AdoptedNode(fleet, "a", builder -> builder.adaptiveWaiting(true).maxWait(ofSeconds(30)));
  private final ReadCircuitBreaker circuit = a.protector.circuitBreakerFor(bytes("k"), 0);
  private final List<CompletableFuture<Boolean>> probes = new ArrayList<>();

  private Claim claimInProcess() {
    Claim claim = a.protector.claimInProcess(bytes("k"), true, true, Claimant.UNKNOWN);
    fleet.env.run();
    return claim;
  }

  private void timeOut(int times) {
    for (int i = 0; i < times; i++) {
      circuit.recordTimeout(
          timeout,
          () -> {
            probes.add(new CompletableFuture<>());
            return probes.get(probes.size() - 1);
          });
    }
    fleet.env.run();
  }

  @Test
  void concurrentCallers_afterFailedRedisReads_shareTheNextLoadAndSendNoCommands() {
    fleet.advance(ofSeconds(1));
    fleet.redis.resetCommandCounts();
    Grant grant = a.granted(claimInProcess());
    fleet.advance(ofMillis(10));
    Claim late = claimInProcess();
    Claim later = claimInProcess();
    fleet.advance(ofMillis(10));

    assertThat(a.fill(grant, "old")).isEqualTo(Grant.Fill.UNPROTECTED);
    assertThat(a.fill(a.granted(late), "new")).isEqualTo(Grant.Fill.UNPROTECTED);

    assertThat(a.value(later)).isEqualTo("new");
    assertThat(fleet.commands()).isZero();
    a.granted(claimInProcess()).skip().join();
    fleet.assertAtRest();
  }

  private AdoptedNode limited(String name) {
    AdoptedNode node = new AdoptedNode(fleet, name, builder -> builder.loadLimit("db", 1));
    fleet.advance(ofSeconds(2));
    return node;
  }

  @Test
  void acquirePermit_duringASuspectedOutage_doesNotWaitForARedisTimeout() {
    AdoptedNode b = limited("b");
    fleet.redis.setInterceptor(request -> RequestFate.LOST_REQUEST);

    b.protector.suspectOutage();
    Claim first = b.protector.acquirePermit(true, Claimant.UNKNOWN);
    Claim second = b.protector.acquirePermit(true, Claimant.UNKNOWN);
    fleet.advance(ofMillis(100));

    assertThat(first.answer()).isCompletedWithValueMatching(Grant.class::isInstance);
    assertThat(second.answer()).isNotDone();
  }

  @Test
  void outageSuspectedButRedisResponds_callerStillWaitsForTheCrossProcessLoadLimit() {
    AdoptedNode b = limited("b");
    AdoptedNode c = limited("c");
    c.granted(c.protector.acquirePermit(true, Claimant.UNKNOWN));

    b.protector.suspectOutage();
    Claim claim = b.protector.acquirePermit(true, Claimant.UNKNOWN);
    fleet.advance(ofMillis(500));

    assertThat(claim.answer()).isNotDone();
  }

  @Test
  void suspectedOutage_ofAnIdleProcess_endsWhenRedisAnswersAgain() {
    AdoptedNode b = limited("b");
    AdoptedNode c = limited("c");
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    b.protector.suspectOutage();
    fleet.advance(ofSeconds(30));
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED);
    fleet.advance(ofSeconds(10));

    c.granted(c.protector.acquirePermit(true, Claimant.UNKNOWN));
    Claim claim = b.protector.acquirePermit(true, Claimant.UNKNOWN);
    fleet.advance(ofMillis(500));

    assertThat(claim.answer()).isNotDone();
  }

  @Test
  void callerThatReachesRedis_duringAnotherCallersLeaselessLoad_loadsAndStoresItsValue() {
    a.granted(claimInProcess());
    assertThat(a.fill(a.grant("k"), "v")).isEqualTo(Grant.Fill.STORED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void callerThatArrivesDuringALoadWithoutALease_doesNotWaitForIt(boolean full) {
    fleet.redis.setOutOfMemory(full);
    fleet.redis.setInterceptor(request -> full ? RequestFate.DELIVERED : RequestFate.NOT_SENT);
    Grant first = a.grant("k");
    fleet.advance(ofMillis(10));

    Claim later = a.claim("k");
    fleet.advance(ofMillis(10));

    assertThat(later.answer()).isCompletedWithValueMatching(Grant.class::isInstance);
    assertThat(a.fill(first, "v")).isEqualTo(Grant.Fill.UNPROTECTED);
  }

  @Test
  void waiter_redisOutOfMemoryRejectsTheValue_stillGetsTheValue() {
    Grant load = a.grant("k");
    fleet.advance(ofMillis(10));
    Claim waiter = a.claim("k");
    fleet.redis.setOutOfMemory(true);

    assertThat(a.fill(load, "v")).isEqualTo(Grant.Fill.FAILED);
    assertThat(a.value(waiter)).isEqualTo("v");
  }

  @Test
  void hungLoadDuringAnOutage_oneWaiterLoadsAndTheOtherGetsItsValue() {
    a.granted(claimInProcess());
    Claim older = claimInProcess();
    Claim newer = claimInProcess();
    fleet.advance(ofSeconds(6));
    boolean newerLoads = newer.answer().isDone();
    a.fill(a.granted(newerLoads ? newer : older), "hedged");
    assertThat(a.value(newerLoads ? older : newer)).isEqualTo("hedged");
  }

  @Test
  void circuitBreaker_opensAfterThreeConsecutiveTimeouts_forThatShardOnly() {
    timeOut(2);
    circuit.recordReply();
    timeOut(2);
    circuit.recordFailure(new IllegalStateException("secret"));
    assertThat(circuit.lastTimeoutIfOpen()).isNull();

    timeOut(1);

    assertThat(circuit.lastTimeoutIfOpen()).isSameAs(timeout);
    assertThat(a.protector.circuitBreakerFor(bytes("k"), 1).lastTimeoutIfOpen()).isNull();
    assertThat(a.node.paddock.problems())
        .extracting(CacheProblem::kind)
        .containsExactly(CacheProblem.Kind.STORE_UNAVAILABLE);
  }

  @Test
  void openCircuitBreaker_sendsOneProbeAtATime_andClosesOnTheFirstReply() {
    timeOut(3);
    assertThat(probes).hasSize(1);
    fleet.advance(ofSeconds(10));
    assertThat(probes).hasSize(1);
    probes.get(0).complete(false);
    fleet.advance(ofSeconds(1));
    assertThat(probes).hasSize(2);
    assertThat(circuit.lastTimeoutIfOpen()).isNotNull();

    probes.get(1).complete(true);

    assertThat(circuit.lastTimeoutIfOpen()).isNull();
    assertThat(a.node.events(CacheEvent.BreakerChanged.class))
        .extracting(CacheEvent.BreakerChanged::open)
        .containsExactly(true, false);
    circuit.recordReply();
    assertThat(a.node.paddock.problems()).isEmpty();
    fleet.assertAtRest();
    assertThat(probes).hasSize(2);
  }

  @Test
  void circuitBreaker_remembersThatCallersIgnoreReadErrors_onlyForTheCurrentOutage() {
    circuit.onReadErrorIgnored();
    timeOut(3);
    assertThat(circuit.callersIgnoreReadErrors()).isFalse();
    circuit.onReadErrorIgnored();
    assertThat(circuit.callersIgnoreReadErrors()).isTrue();
    circuit.recordReply();
    timeOut(3);
    assertThat(circuit.callersIgnoreReadErrors()).isFalse();
  }

  @Test
  void timeoutsOfInternalCommands_doNotFailTheApplicationsReads() {
    fleet.redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    for (int key = 0; key < 4; key++) {
      a.fill(a.grant("k" + key), "v");
    }
    assertThat(a.node.events(CacheEvent.BreakerChanged.class)).hasSize(1);
    assertThat(circuit.lastTimeoutIfOpen()).isNull();
  }
}
