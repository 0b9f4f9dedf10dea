/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.LoadContext;
import dev.paddock.LoadFailedException;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.cache.loader.ConditionalPut;
import dev.paddock.testkit.InMemoryPaddock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the options for loaders and values that depend on their caller, such as on its tenant. */
final class CallerOptionsTest {
  private final Fleet fleet = new Fleet();

  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  private Node staleNode(String name) {
    Node node = fleet.node(name, b -> b.serveStaleFor(ofHours(1)).refreshOnCaller(true));
    node.put("k", "old");
    node.expire("k");
    return node;
  }

  @Test
  void refreshOnCaller_onlyTheRefreshingCallerWaits() {
    Node a = staleNode("a");
    Node b = staleNode("b");
    Answer winner = a.get("k");
    fleet.advance(ofMillis(20));
    Answer local = a.get("k");
    Answer remote = b.get("k");
    fleet.advance(ofMillis(20));
    assertThat(List.of(local.value(), remote.value())).containsOnly("old");
    fleet.advance(ofSeconds(1));
    assertThat(winner.value()).isEqualTo("v1");
    assertThat(fleet.source.loads).isOne();
    fleet.assertAtRest();
  }

  @Test
  void refreshOnCaller_earlyRefreshFails_returnsTheCachedValue() {
    Node a = fleet.node("a", b -> Fleet.usual(b).earlyRefreshAt(0.05).refreshOnCaller(true));
    a.put("k", "old");
    fleet.advance(ofSeconds(1));
    fleet.source.failure = new IllegalStateException();
    Answer winner = a.get("k");
    fleet.advance(ofSeconds(1));
    assertThat(winner.value()).isEqualTo("old");
    assertThat(winner.took()).isGreaterThanOrEqualTo(Fleet.LOAD);
  }

  @Test
  void refreshOnCaller_usesTheCallingThread() {
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      Cache<String, String> cache =
          memory
              .paddock()
              .cache("c", Codecs.string())
              .serveStaleFor(ofHours(1))
              .refreshOnCaller(true)
              .build();
      cache.put("k", "old");
      cache.expire("k");
      assertThat(cache.get("k", key -> Thread.currentThread().getName()))
          .isEqualTo(Thread.currentThread().getName());
    }
  }

  @Test
  void taskDecorator_propagatesAThreadLocalToBackgroundRefreshesAndBulkLoads() {
    Node a =
        fleet.node(
            "a",
            b ->
                b.serveStaleFor(ofHours(1))
                    .taskDecorator(task -> {
                      String captured = TENANT.get();
                      return () -> {
                        TENANT.set(captured);
                        task.run();
                        TENANT.remove();
                      };
                    }));
    a.put("k", "old");
    a.expire("k");
    TENANT.set("acme");
    a.watch("k", a.cache.getAsync("k", key -> TENANT.get()));
    var all = a.cache.getAllAsync(List.of("l"), (keys, context) -> Map.of("l", TENANT.get()));
    TENANT.remove();
    fleet.advance(ofSeconds(1));
    assertThat(a.lookup("k").value()).isEqualTo("acme");
    assertThat(all).isCompletedWithValue(Map.of("l", "acme"));
  }

  @Test
  void taskDecorator_thatDropsItsTask_failsTheCall() {
    Answer answer = fleet.node("a", b -> b.taskDecorator(task -> () -> {})).get("k");
    fleet.advance(ofSeconds(1));
    assertThat(answer.error).cause().hasMessageContaining("taskDecorator");
  }

  @Test
  void copyValues_givesEachCallerItsOwnObject_inAnOutageToo() {
    Node a = fleet.node("a", b -> b.copyValues(true));
    for (boolean full : List.of(false, true)) {
      fleet.redis.setOutOfMemory(full);
      List<Answer> herd = a.getMany("k" + full, 2);
      fleet.advance(ofSeconds(1));
      Answer later = a.get("k" + full);
      fleet.advance(ofSeconds(1));
      assertThat(herd.get(0).value())
          .isEqualTo(later.value())
          .isNotSameAs(later.value())
          .isEqualTo(herd.get(1).value())
          .isNotSameAs(herd.get(1).value());
    }
    assertThat(fleet.source.loads).isEqualTo(2);
  }

  @Test
  void failedLoad_withResultSharingOff_isRetriedOnceForAllWaiters() {
    Node a = fleet.node("a", b -> b.shareUncachedResults(false).coolDown(ZERO));
    fleet.source.failure = new IllegalStateException();
    Answer first = a.get("k");
    fleet.advance(ofMillis(20));
    fleet.source.failure = null;
    List<Answer> herd = a.getMany("k", 20);
    fleet.advance(ofSeconds(1));
    assertThat(first.error).isInstanceOf(LoadFailedException.class);
    assertThat(herd).extracting(Answer::value).containsOnly("v1");
    assertThat(fleet.source.loads).isEqualTo(2);
  }

  @Test
  void skippedOrFailedLoads_withResultSharingOff_eachCallerRunsItsOwnLoadPromptly() {
    Node a = fleet.node("a", b -> b.shareUncachedResults(false).coolDown(ZERO));
    fleet.source.onLoad = LoadContext::skipCaching;
    List<Answer> skipped = a.getMany("k", 20);
    fleet.advance(ofSeconds(1));
    assertThat(skipped).allMatch(Answer::isDone);
    fleet.source.failure = new IllegalStateException();
    List<Answer> failed = a.getMany("k", 20);
    fleet.advance(ofSeconds(1));
    assertThat(failed).allMatch(Answer::isDone);
    assertThat(fleet.source.loads).isEqualTo(40);
    fleet.assertAtRest();
  }

  @Test
  void loaderThatSkipsCaching_callersInTwelveProcesses_doNotWaitForEachOtherInTurn() {
    fleet.source.onLoad = LoadContext::skipCaching;
    List<Answer> all = IntStream.range(0, 12).mapToObj(i -> fleet.node("n" + i).get("k")).toList();
    fleet.advance(ofSeconds(1));
    assertThat(all).extracting(Answer::value).containsOnly("v1");
  }

  @Test
  void refresh_withATtlInItsCallOptions_storesTheValueWithThatTtl() {
    Node a = fleet.node("a");
    a.watch(
        "k",
        a.cache.refresh("k", fleet.source.loader(), a.cache.options().timeToLive(ofSeconds(3))));
    fleet.advance(ofSeconds(1));
    assertThat(fleet.stored("k").ttlMillis()).isLessThan(3000);
  }

  /** Reads a key with a loader that returns its caller's name and skips caching. */
  private Answer getPersonal(Node node, String user) {
    AsyncLoader<String, String> loader =
        (key, context) -> {
          context.skipCaching();
          return fleet.source.loader().loadAsync(key, context).thenApply(row -> user);
        };
    Answer answer = node.watch("k", node.cache.getAsync("k", loader));
    fleet.env.run();
    return answer;
  }

  @ParameterizedTest
  @CsvSource({"1, true", "4, true", "1, false"})
  void loadThatSkipsCaching_makesItsWaitersLoadTheirOwnValuesConcurrently(
      int processes, boolean getsLease) {
    List<Node> nodes = IntStream.range(0, processes).mapToObj(i -> fleet.node("n" + i)).toList();
    fleet.redis.setReadOnly(!getsLease);
    List<String> users = IntStream.range(0, 20).mapToObj(i -> "user " + i).toList();

    List<Answer> answers = new ArrayList<>();
    for (String user : users) {
      answers.add(getPersonal(nodes.get(answers.size() % processes), user));
      fleet.advance(ofMillis(5));
    }
    fleet.advance(ofSeconds(1));

    assertThat(answers).extracting(Answer::value).isEqualTo(users);
    assertThat(answers).allMatch(call -> call.took().compareTo(Fleet.LOAD.multipliedBy(2)) <= 0);
    assertThat(fleet.source.loads).isEqualTo(20);
    fleet.assertAtRest();
  }

  @Test
  void loadThatSkipsCaching_keepsTheStaleValue_andTheNextFailureIsStillShared() {
    Node a = fleet.node("a", b -> b.timeToLive(ofSeconds(1)).failSafeFor(ofSeconds(60)));
    a.get("k");
    fleet.advance(ofSeconds(2));
    getPersonal(a, "ann");
    getPersonal(a, "bob");
    fleet.advance(ofSeconds(1));
    fleet.source.failure = new IllegalStateException();
    fleet.source.loads = 0;

    List<Answer> herd = a.getMany("k", 5);
    fleet.advance(ofSeconds(1));

    assertThat(herd).extracting(Answer::value).containsOnly("v1");
    assertThat(fleet.source.loads).isOne();
  }

  @Test
  void conditionalPuts_afterALoadThatSkipsCaching_takeTurns() {
    Node a = fleet.node("a");
    getPersonal(a, "ann");
    List<Answer> puts = new ArrayList<>();
    for (String value : List.of("first", "second")) {
      ConditionalPut<String, String> put = (key, context) -> value;
      puts.add(a.watch("k", a.cache.getAsync("k", put)));
    }
    fleet.advance(ofSeconds(1));

    assertThat(puts).extracting(Answer::value).containsOnly(a.lookup("k").value());
  }
}
