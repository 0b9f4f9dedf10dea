/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the permit that is reserved for callers with a database connection. Without it, loads that
 * need a connection could be stuck behind the callers that hold them all.
 */
final class ReservedPermitTest {
  private static final Claimant CONNECTED = Claimant.UNKNOWN.withDbConnection(true);

  private final Fleet fleet = new Fleet();
  private int keys;

  private AdoptedNode node(String name, UnaryOperator<CacheBuilder<Object, Object>> limit) {
    AdoptedNode node =
        new AdoptedNode(fleet, name, builder -> limit.apply(builder).maxWait(Duration.ofHours(1)));
    node.protector.reserveDbConnectionPermits();
    fleet.advance(ofMillis(10));
    return node;
  }

  private AdoptedNode node(String name, int permits) {
    return node(name, builder -> builder.loadLimit("db", permits));
  }

  private AdoptedNode limitedToThree(boolean fleetWide) {
    return fleetWide ? node("a", 3) : node("a", builder -> builder.maxConcurrentLoads(3));
  }

  private Claim claim(AdoptedNode node, String key, Claimant claimant) {
    Claim claim = node.protector.claim(bytes(key), true, null, claimant);
    fleet.advance(ofMillis(10));
    return claim;
  }

  private List<Claim> claims(AdoptedNode node, int count, Claimant claimant) {
    return IntStream.range(0, count).mapToObj(i -> claim(node, "k" + keys++, claimant)).toList();
  }

  private static long granted(List<Claim> claims) {
    return claims.stream().filter(claim -> claim.answer().isDone()).count();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lastPermit_goesOnlyToACallerHoldingADbConnection(boolean fleetWide) {
    AdoptedNode a = limitedToThree(fleetWide);
    List<Claim> stuck = claims(a, 4, Claimant.UNKNOWN);
    List<Claim> connected = claims(a, 3, CONNECTED);
    for (int turn = 1; turn <= 3; turn++) {
      assertThat(granted(connected)).isEqualTo(turn);
      a.fill(a.granted(connected.get(turn - 1)), "v");
      fleet.advance(ofMillis(10));
    }
    assertThat(granted(stuck)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void callersHoldingDbConnections_mayUseEveryPermit(boolean fleetWide) {
    assertThat(granted(claims(limitedToThree(fleetWide), 5, CONNECTED))).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void callerHoldingADbConnection_runsTheQueuedLoadThatItJoins(boolean fleetWide) {
    AdoptedNode a = limitedToThree(fleetWide);
    claims(a, 2, Claimant.UNKNOWN);
    Claim first = claim(a, "k", Claimant.UNKNOWN);
    a.fill(a.granted(claim(a, "k", CONNECTED)), "v");
    assertThat(a.value(first)).isEqualTo("v");
  }

  @Test
  void asyncCallerHoldingADbConnection_doesNotGetTheReservedPermit() {
    AdoptedNode a = node("a", 2);
    claims(a, 1, Claimant.UNKNOWN);
    Claim claim = a.protector.claim(bytes("k"), false, null, CONNECTED);
    fleet.advance(ofSeconds(1));
    assertThat(claim.answer()).isNotDone();
  }

  @Test
  void callersHoldingDbConnections_goFirst_butStarveNobody() {
    AdoptedNode a = node("a", 2);
    Grant running = a.granted(claims(a, 2, CONNECTED).get(0));
    List<Claim> waiting = new ArrayList<>(claims(a, 1, Claimant.UNKNOWN));
    waiting.addAll(claims(a, 5, CONNECTED));
    for (int next : List.of(1, 2, 3, 0, 4)) {
      a.fill(running, "v");
      running = a.granted(waiting.get(next));
    }
    assertThat(granted(waiting)).isEqualTo(5);
  }

  @Test
  void processes_shareOneReservedPermit() {
    List<AdoptedNode> nodes = List.of(node("a", 3), node("b", 3), node("c", 3));
    List<Claim> stuck = new ArrayList<>();
    nodes.forEach(node -> stuck.addAll(claims(node, 1, Claimant.UNKNOWN)));
    List<Claim> connected = nodes.stream().map(node -> claims(node, 1, CONNECTED).get(0)).toList();
    for (int turn = 0; turn < 3; turn++) {
      fleet.advance(ofSeconds(1));
      assertThat(granted(connected)).isEqualTo(turn + 1);
      assertThat(nodes.get(turn).node.paddock.loadLimits().get(0).permits()).isEqualTo(3);
      nodes.get(turn).fill(nodes.get(turn).granted(connected.get(turn)), "v");
    }
    assertThat(granted(stuck)).isEqualTo(2);
    assertThat(fleet.redis.snapshot().keySet())
        .as("keys that the documented ACL has to allow")
        .map(Object::toString)
        .contains("pdk:limit:{db}", "pdk:limit:{db/reserve}");
    assertThat(nodes).flatMap(node -> node.node.paddock.problems()).isEmpty();
  }

  @Test
  void permitReservedForDbConnectionHolders_isNotTakenByAProcessThatReservesNone() {
    AdoptedNode a = node("a", 3);
    List<Claim> connected = claims(a, 3, CONNECTED);
    a.fill(a.granted(connected.get(0)), "v");
    a.fill(a.granted(connected.get(1)), "v");
    fleet.advance(ofSeconds(2));
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder.loadLimit("db", 3));
    List<Claim> others = claims(b, 3, Claimant.UNKNOWN);
    fleet.advance(ofSeconds(2));
    assertThat(granted(others)).isEqualTo(2);
  }

  @Test
  void callerHoldingADbConnection_whenTheQueueIsFull_stillGetsTheReservedPermit() {
    AdoptedNode a = node("a", builder -> builder.loadLimit("db", 2).maxQueuedLoads(0));
    claims(a, 1, Claimant.UNKNOWN);
    List<Claim> connected = claims(a, 2, CONNECTED);
    a.granted(connected.get(0));
    assertThat(connected.get(1).answer()).isCompletedExceptionally();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 6})
  void redisDown_loadsIncludingTheReservedPermit_stayWithinThePerProcessShareOfTheLimit(
      int permits) {
    AdoptedNode a = node("a", permits);
    node("b", permits);
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    List<Claim> stuck = claims(a, 4, Claimant.UNKNOWN);
    List<Claim> connected = claims(a, 4, CONNECTED);
    fleet.advance(ofSeconds(3));
    assertThat(granted(stuck)).isEqualTo(permits == 2 ? 1 : 2);
    assertThat(granted(stuck) + granted(connected)).isEqualTo(permits / 2);
  }

  @Test
  void limitOfOneOrTwoPermits_loadsCompleteAndLeakNothing() {
    AdoptedNode a = node("a", 1);
    AdoptedNode b = node("b", builder -> builder.loadLimit("other", 2));
    a.fill(a.grant("k"), "v");
    claims(b, 2, CONNECTED).forEach(claim -> b.fill(b.granted(claim), "v"));
    fleet.assertAtRest();
  }
}
