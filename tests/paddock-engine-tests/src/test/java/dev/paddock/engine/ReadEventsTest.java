/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import dev.paddock.engine.Fleet.Node;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each call is reported as one read, and a shared result as one avoided load. */
final class ReadEventsTest {
  private final Fleet fleet = new Fleet();

  @Test
  void concurrentCallersInTwoProcesses_emitMisses_andLoadAvoidedForAllButOne() {
    Node a = fleet.node("a");
    Node b = fleet.node("b");

    for (int i = 0; i < 5; i++) {
      a.get("k");
      fleet.advance(ofMillis(10));
      b.get("k");
    }
    fleet.advance(ofSeconds(1));

    assertThat(fleet.source.loads).isEqualTo(1);
    for (Node node : List.of(a, b)) {
      assertThat(node.events(CacheEvent.Miss.class)).hasSize(5);
      assertThat(node.events(CacheEvent.Hit.class)).isEmpty();
      assertThat(node.events(CacheEvent.Refreshed.class)).isEmpty();
      assertThat(node.events(CacheEvent.LoadAvoided.class))
          .hasSize(node.equals(a) ? 4 : 5)
          .allMatch(CacheEvent.LoadAvoided::waited);
    }
  }

  @Test
  void staleRead_emitsStaleServedAndRefreshed_butNoMiss() {
    Node a = fleet.node("a", b -> Fleet.usual(b).serveStaleFor(ofMinutes(1)));
    a.put("k", "old");
    fleet.advance(ofSeconds(11));

    a.get("k");
    fleet.advance(ofSeconds(1));

    assertThat(a.events(CacheEvent.StaleServed.class)).singleElement().matches(e -> !e.afterMiss());
    assertThat(a.events(CacheEvent.Miss.class)).isEmpty();
    assertThat(a.events(CacheEvent.Refreshed.class)).hasSize(1);
  }

  @Test
  void staleFallbackAfterAFailedLoad_emitsMissAndStaleServed() {
    Node a = fleet.node("a", b -> Fleet.usual(b).failSafeFor(ofMinutes(1)));
    a.put("k", "old");
    fleet.advance(ofSeconds(11));
    fleet.source.failure = new ArithmeticException();

    a.get("k");
    fleet.advance(ofSeconds(1));

    assertThat(a.events(CacheEvent.Miss.class)).hasSize(1);
    assertThat(a.events(CacheEvent.StaleServed.class)).singleElement().matches(e -> e.afterMiss());
    assertThat(a.events(CacheEvent.Refreshed.class)).isEmpty();
  }
}
