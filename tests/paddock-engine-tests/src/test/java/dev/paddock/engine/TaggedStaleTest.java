/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.testkit.RequestFate;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks that a stale value that passed a call's tag check is served unless it is invalidated. */
final class TaggedStaleTest {
  private static final Duration LAG = Duration.ofMillis(500);
  private static final Duration KEPT = Duration.ofMinutes(1);
  private static final Duration SLOW_LOAD = LAG.multipliedBy(4);
  private static final Duration MOMENT = Duration.ofMillis(50);

  private final Fleet fleet = new Fleet();
  private final List<Node> nodes = new ArrayList<>();
  private ChangeListener subscriber;
  private boolean resubscribing;

  @AfterEach
  void restsOnceClosed() {
    nodes.forEach(Node::close);
    fleet.assertAtRest();
  }

  @Test
  void pubSubResubscriptionDuringARead_callerStillGetsTheStaleValueWithoutWaiting() {
    fleet.storeWrapper = this::resubscribingAtClockReads;
    Node a = node("a", builder -> builder.serveStaleFor(KEPT).refreshOnCaller(true));
    makeStale(a);
    a.get("k");
    fleet.advance(MOMENT);

    resubscribing = true;
    Answer other = a.get("k");
    fleet.advance(MOMENT);
    resubscribing = false;

    assertThat(other.value()).isEqualTo("v1");
  }

  @Test
  void leaseRequestSlowerThanTagLag_whileAnotherProcessRefreshes_stillReturnsTheStaleValue() {
    Node a = node("a", builder -> builder.serveStaleFor(KEPT).refreshOnCaller(true));
    Node b = node("b", builder -> builder.serveStaleFor(KEPT).refreshOnCaller(true));
    makeStale(a);
    a.get("k");
    b.lookup("k");
    fleet.advance(MOMENT);
    b.lookup("k");
    fleet.redis.setInterceptor(request ->
        request.script() != null
            ? RequestFate.DELIVERED.delayed(Duration.ZERO, LAG.plus(MOMENT))
            : RequestFate.DELIVERED);

    Answer other = b.get("k");
    fleet.advance(LAG.plus(MOMENT.multipliedBy(2)));

    assertThat(other.took()).isGreaterThan(LAG);
    assertThat(other.value()).isEqualTo("v1");
  }

  @Test
  void loadThatFailsAfterTagLagHasPassed_fallsBackToTheStaleValue() {
    Node a = node("a", builder -> builder.failSafeFor(KEPT));
    makeStale(a);
    fleet.source.failure = new IllegalStateException("source");

    Answer answer = a.get("k");
    fleet.advance(SLOW_LOAD.plus(MOMENT));

    assertThat(answer.value()).isEqualTo("v1");
  }

  @Test
  void invalidationDuringAFailingLoad_withdrawsTheStaleValue() {
    Node a = node("a", builder -> builder.failSafeFor(KEPT));
    Node b = node("b", builder -> builder.failSafeFor(KEPT));
    makeStale(a);
    fleet.source.failure = new IllegalStateException("source");
    Answer answer = a.get("k");
    fleet.advance(MOMENT);

    b.invalidateTag("red");
    fleet.advance(SLOW_LOAD);

    assertThat(answer.future).isCompletedExceptionally();
  }

  private Node node(String name, UnaryOperator<CacheBuilder<String, String>> settings) {
    Node node = fleet.node(name, builder -> settings.apply(Fleet.usual(builder).tagLag(LAG)));
    nodes.add(node);
    return node;
  }

  /** Caches a stale "v1", and reads it so that the node knows its tag's invalidation time. */
  private void makeStale(Node node) {
    fleet.source.onLoad = context -> context.tags("red");
    node.get("k");
    fleet.advance(Fleet.LOAD.plus(MOMENT));
    node.expire("k");
    node.lookup("k");
    fleet.advance(MOMENT);
    node.lookup("k");
    fleet.advance(MOMENT);
    fleet.source.change();
    fleet.source.takes = SLOW_LOAD;
  }

  /**
   * Simulates a resubscription whenever the clock is read. A read does that between its tag check
   * and its decision to serve a stale value.
   */
  private FillStore resubscribingAtClockReads(FillStore store) {
    return (FillStore)
        Proxy.newProxyInstance(
            FillStore.class.getClassLoader(),
            store.getClass().getInterfaces(),
            (proxy, method, arguments) -> {
              if (method.getName().equals("watch")) {
                subscriber = (ChangeListener) arguments[1];
              } else if (resubscribing && method.getName().equals("nowMillis")) {
                subscriber.missed();
              }
              return method.invoke(store, arguments);
            });
  }
}
