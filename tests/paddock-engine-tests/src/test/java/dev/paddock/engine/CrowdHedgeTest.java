/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when callers without a time limit hedge a method's first load before five seconds. */
final class CrowdHedgeTest {
  private final Fleet fleet = new Fleet();
  private final AdoptedNode first = start("first");
  private final List<Claim> claims = new ArrayList<>();
  private boolean blocking = true;

  private AdoptedNode start(String name) {
    return new AdoptedNode(
        fleet,
        name,
        Duration.ZERO,
        builder -> builder.adaptiveWaiting(true).maxWait(ofSeconds(30)));
  }

  private void arrive(AdoptedNode node, int callers) {
    for (int i = 0; i < callers; i++) {
      claims.add(node.protector.claim(bytes("k"), blocking, null, Claimant.UNKNOWN));
      fleet.env.run();
    }
    fleet.advance(ofMillis(10));
  }

  private List<Grant> hedges() {
    return claims.stream()
        .map(claim -> claim.answer().getNow(null))
        .filter(Grant.class::isInstance)
        .map(Grant.class::cast)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void growingCrowd_behindAStuckFirstLoad_sharesOneHedge(boolean elsewhere) {
    AdoptedNode node = elsewhere ? start("second") : first;
    first.grant("k");
    arrive(node, 90);
    fleet.advance(ofSeconds(2));
    arrive(node, 9);
    assertThat(hedges()).isEmpty();

    arrive(node, 1);
    assertThat(hedges()).hasSize(1);
    fleet.advance(ofSeconds(2));
    arrive(node, 200);
    assertThat(hedges()).hasSize(1);

    node.fill(hedges().get(0), "value");
    fleet.advance(ofMillis(10));
    assertThat(claims)
        .filteredOn(claim -> claim.answer().getNow(null) instanceof Claim.Value)
        .hasSize(299);
  }

  @ParameterizedTest
  @CsvSource({"1000, 0, true", "1000, 9, true", "0, 99, true", "100, 100, false"})
  void slowHerd_smallCrowd_orCallersWithoutThreads_waitFiveSeconds(
      int early, int late, boolean block) {
    blocking = block;
    first.grant("k");
    fleet.advance(ofMillis(1_900));
    arrive(first, early);
    fleet.advance(ofMillis(100));
    arrive(first, late);

    fleet.advance(ofMillis(2_900));
    assertThat(hedges()).isEmpty();
    fleet.advance(ofMillis(300));
    assertThat(hedges()).hasSize(1);
  }

  @Test
  void growingCrowd_onceTheLoadTimeIsKnown_waitsThreeTimesThatLong() {
    Grant earlier = first.grant("other");
    fleet.advance(ofSeconds(1));
    first.fill(earlier, "value");
    first.grant("k");
    fleet.advance(ofMillis(2_100));

    arrive(first, 200);
    fleet.advance(ofMillis(800));

    assertThat(hedges()).isEmpty();
  }
}
