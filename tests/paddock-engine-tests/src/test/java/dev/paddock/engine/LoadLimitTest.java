/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codecs;
import dev.paddock.LoadLimit;
import dev.paddock.Otherwise;
import dev.paddock.TooManyLoadsException;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fairness, priority and waiting under a fleet-wide load limit. */
final class LoadLimitTest extends LoadLimitSuite {
  private static CacheBuilder<String, String> stale(CacheBuilder<String, String> builder) {
    return builder.timeToLive(ofSeconds(1)).serveStaleFor(ofSeconds(100));
  }

  @ParameterizedTest
  @CsvSource({"8, 16, 50", "5, 16, 60", "6, 1, 20", "7, 3, 30", "20, 2, 14"})
  void coldStart_usesAllPermits_andStarvesNoProcess(int processes, int permits, int each) {
    source.takes = ofMillis(20);
    List<Node> nodes = new ArrayList<>();
    for (int i = 0; i < processes; i++) {
      nodes.add(node("p" + i, permits));
    }
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED.delayed(ofMillis(1), ofMillis(1)));
    List<List<Answer>> answers = nodes.stream().map(node -> cold(node, each)).toList();
    long ideal = 20L * processes * each / permits;
    pass(ideal / 2);
    answers.forEach(own -> assertThat(own).anyMatch(Answer::isDone));
    pass(ideal * 3 / 4);
    answers.forEach(LoadLimitSuite::assertLoaded);
    assertThat(source.mostAtOnce).isEqualTo(permits);
  }

  @Test
  void lastFreePermit_rotatesBetweenProcesses_whileLongLoadsHoldTheRest() {
    Node a = node("a", 3);
    Node b = node("b", 3);
    Node c = node("c", 3);
    var slow = List.of(occupy(a), occupy(a));
    cold(b, 20);
    pass(10);
    Answer late = c.get("late");
    pass(700);
    assertThat(late.value()).isEqualTo("v1");
    slow.forEach(end -> end.complete("x"));
  }

  @Test
  void hitsAndBackToBackLoads_sendNoExtraPermitCommands() {
    Node a = node("a", 1);
    source.takes = ofMillis(10);
    cold(a, 50);
    pass(5);
    AtomicInteger reports = new AtomicInteger();
    fleet.redis.setInterceptor(request -> {
      reports.addAndGet(request.runs("-- PERMITS:") ? 1 : 0);
      return RequestFate.DELIVERED;
    });
    pass(3000);
    assertThat(reports).hasValue(1);
    fleet.redis.resetCommandCounts();
    a.get("k0");
    pass(10);
    assertThat(fleet.commands()).isEqualTo(1);
  }

  @Test
  void freePermit_isGrantedEvenWithZeroMaxWaitAndNoQueue() {
    Node a = node("a", 1, builder -> builder.maxWait(Duration.ZERO).maxQueuedLoads(0));
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED.delayed(ofMillis(1), ofMillis(1)));
    List<Answer> answers = cold(a, 2);
    pass(300);
    assertThat(answers)
        .filteredOn(answer -> answer.error != null)
        .singleElement()
        .satisfies(answer -> assertThat(answer.error).hasMessageContaining("maxQueuedLoads"));
    assertThat(source.loads).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void callerCancelledDuringAPermitRequest_takesNoQueueSlot(boolean several) {
    Node a = node("a", 1, builder -> builder.maxQueuedLoads(1));
    var end = occupy(node("b", 1));
    fleet.redis.setInterceptor(request ->
        request.runs("-- PERMITS:")
            ? RequestFate.DELIVERED.delayed(ofMillis(1), ofMillis(400))
            : RequestFate.DELIVERED);
    // This call's permit request is slow, so the second and third calls share the next request.
    var first = a.cache.getAsync("first", source.loader());
    pass(10);
    CompletableFuture<?> second =
        several
            ? a.cache.getAllAsync(List.of("m", "n"), bulk())
            : a.cache.getAsync("second", source.loader());
    pass(10);
    Answer third = a.get("third");
    pass(10);

    first.cancel(false);
    second.cancel(false);
    pass(1000);
    end.complete("x");
    pass(3000);

    assertThat(third.value()).isEqualTo("v1");
  }

  @Test
  void noPermitWithinMaxWait_callersGetTheStaleValueTheFallbackOrTooManyLoadsException() {
    Node a = node("a", 1, builder -> builder.timeToLive(ofSeconds(1)).failSafeFor(ofSeconds(100)));
    Node b = node("b", 1, builder -> builder.otherwise(Otherwise.fallback(key -> "fallback")));
    a.put("old", "stale");
    pass(1100);
    var end = occupy(a);
    Answer stale = a.get("old");
    Answer failed = a.get("x");
    Answer fallback = b.get("y");
    var several = b.cache.getAllAsync(List.of("m", "n"), bulk());
    pass(4900);
    assertThat(several).isNotDone();
    assertThat(state(b).queued()).isEqualTo(2);
    pass(200);
    assertThat(stale.value()).isEqualTo("stale");
    assertThat(fallback.value()).isEqualTo("fallback");
    assertThat(failed.error)
        .isInstanceOf(TooManyLoadsException.class)
        .hasMessageContaining("loadLimit db");
    assertThat(several).isCompletedWithValue(Map.of("m", "fallback", "n", "fallback"));
    assertThat(b.paddock.state().leasesHeld()).isZero();
    end.complete("x");
    pass(500);
    assertThat(source.loads).isZero();
  }

  @Test
  void permit_isHeldUntilTheLoaderEnds_evenAfterTimeoutsAndLeaseExpiry() {
    Node a =
        node(
            "a",
            1,
            builder ->
                builder
                    .hardLoadTimeout(ofSeconds(1))
                    .leaseTime(ofSeconds(1))
                    .maxLoadTime(ofSeconds(3)));
    Node b = node("b", 1);
    var end = occupy(a);
    pass(4000);
    Answer next = b.get("x");
    pass(4000);
    assertThat(source.loads).isZero();
    end.complete("x");
    pass(210);
    assertThat(next.value()).isEqualTo("v1");
  }

  @Test
  void permitReleasedEarly_goesToTheNextLoad_andIsNotReleasedTwice() {
    Node a = node("a", 1);
    source.onLoad =
        context -> {
          if (source.loads == 1) {
            context.releasePermit();
          }
        };
    cold(a, 4);
    pass(10);
    assertThat(source.running).isEqualTo(2);
    pass(200);
    assertThat(source.running).isEqualTo(1);
  }

  @Test
  void asyncLoadThatNeverCompletes_eventuallyLosesItsPermitToTheNextLoad() {
    Node a = node("a", 1, builder -> builder.leaseTime(ofSeconds(1)).maxLoadTime(ofSeconds(1)));
    var _ = occupy(a);
    Answer next = a.get("x");
    pass(3300);
    assertThat(next.value()).isEqualTo("v1");
  }

  @Test
  void fallbackLoadsForcedRefreshesAndUnstoredLoads_allNeedAPermit() {
    Node a = node("a", 1, builder -> builder.holdOff(ofSeconds(10)));
    Node b =
        node("b", 1, builder -> builder.maxWait(ofMillis(100)).otherwise(Otherwise.loadDegraded()));
    var end = occupy(a);
    a.invalidate("held");
    a.get("held");
    var forced = a.cache.refresh("forced", source.loader());
    Answer degraded = b.get("k0");
    pass(1000);
    assertThat(source.loads).isZero();
    assertThat(degraded.error).isInstanceOf(TooManyLoadsException.class);
    end.complete("x");
    pass(500);
    assertThat(started).containsExactly("held", "forced");
    assertThat(forced).isCompleted();
  }

  @Test
  void waitingForAnotherProcess_takesNoPermit() {
    Node a = node("a", 2);
    Node b = node("b", 2);
    var end = occupy(a);
    b.get("k0");
    pass(500);
    Answer other = a.get("x");
    pass(210);
    assertThat(other.value()).isEqualTo("v1");
    assertThat(state(b).held()).isZero();
    end.complete("x");
  }

  @Test
  void permits_goToWaitingCallersInAnyProcessBeforeBackgroundRefreshes() {
    Node a = node("a", 1, LoadLimitTest::stale);
    Node b = node("b", 1);
    a.put("r1", "old");
    a.put("r2", "old");
    pass(1100);
    a.get("r1");
    pass(10);
    a.get("r2");
    pass(10);
    cold(b, 5);
    pass(2000);
    assertThat(started).hasSize(7).startsWith("r1").endsWith("r2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"joins", "waits elsewhere", "needs its bulkhead place"})
  void queuedBackgroundRefresh_isPrioritizedWhenACallerDependsOnIt(String how) {
    Node a = node("a", 1, builder -> stale(builder).maxConcurrentLoads(1));
    Node b = node("b", 1);
    a.put("r", "old");
    pass(1100);
    cold(b, 20);
    pass(10);
    a.get("r");
    pass(500);
    assertThat(started).doesNotContain("r");
    Cache<String, String> cache = how.equals("waits elsewhere") ? b.cache : a.cache;
    var fresh =
        cache.getAsync(
            how.startsWith("needs") ? "x" : "r", source.loader(), cache.options().alwaysFresh());
    pass(1500);
    assertThat(fresh).isCompletedWithValue("v1");
    assertThat(source.mostAtOnce).isEqualTo(1);
  }

  @Test
  void refreshOnCaller_withoutAPermit_servesTheOldValueImmediately() {
    Node a = node("a", 1, builder -> stale(builder).refreshOnCaller(true));
    a.put("r", "old");
    pass(1100);
    var end = occupy(a);
    Answer answer = a.get("r");
    pass(10);
    assertThat(answer.value()).isEqualTo("old");
    end.complete("x");
  }

  @Test
  void maxConcurrentLoads_leavesTheRemainingPermitsToOtherProcesses() {
    Node a = node("a", 4, builder -> builder.maxConcurrentLoads(1));
    Node b = node("b", 4);
    List<Answer> answers = cold(a, 5);
    answers.addAll(cold(b, 15));
    pass(500);
    assertThat(state(a).running()).isEqualTo(1);
    assertThat(state(b).running()).isEqualTo(3);
    pass(800);
    assertLoaded(answers);
  }

  @Test
  void bulkAndCoalescedLoads_takeOnePermitPerCall() {
    Node a = node("a", 1, builder -> stale(builder).maxBulkSize(2));
    Node b = node("b", 1, builder -> builder.bulkLoader(bulk()));
    a.put("r", "old");
    pass(1100);
    var all = a.cache.getAllAsync(List.of("1", "2", "3", "4", "r"), bulk());
    var single = List.of(b.watch("x", b.cache.getAsync("x")), b.watch("y", b.cache.getAsync("y")));
    pass(900);
    assertThat(all.getNow(Map.of())).hasSize(5);
    assertLoaded(single);
    assertThat(source.loads).isEqualTo(4);
    assertThat(source.mostAtOnce).isEqualTo(1);
  }

  @Test
  void callerWaitingOnAQueuedBulkLoad_whenThatTimesOut_loadsItsKeyItself() {
    Node a = node("a", 1);
    var end = occupy(a);
    var all = a.cache.getAllAsync(List.of("x", "y"), bulk());
    pass(3000);
    Answer joined = a.get("x");
    pass(3000);
    assertThat(all).isCompletedExceptionally();
    assertThat(started).isEmpty();
    end.complete("x");
    pass(300);
    assertThat(joined.value()).isEqualTo("v1");
  }

  @Test
  void oneLimitWithTwoPermitCounts_isRejectedInAProcess_andTheSmallerWinsAcrossProcesses() {
    Node a = node("a", 2);
    Node b = node("b", 6);
    assertThatThrownBy(() -> a.paddock.cache("d", Codecs.string()).loadLimit("db", 3).build())
        .hasMessageContaining("same settings");
    cold(a, 10);
    pass(10);
    cold(b, 10);
    pass(1000);
    assertThat(source.mostAtOnce).isEqualTo(2);
    assertThat(b.paddock.problems())
        .anyMatch(problem -> problem.message().contains("6 permits here but 2"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', 1, 100, name",
    "a}b, 1, 100, name",
    "db, 0, 100, permits",
    "db, 1, 99, leaseTime"
  })
  void loadLimit_withAnInvalidNameZeroPermitsOrTooShortALease_isRejected(
      String name, int permits, long millis, String culprit) {
    assertThatThrownBy(() -> new LoadLimit(name, permits, ofMillis(millis)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(culprit);
  }

  @Test
  void releaseLeases_leavesAllPermitsToOtherProcesses_soCloseSendsNoRedisCommands() {
    Node a = node("a", 4);
    Node b = node("b", 4);
    cold(a, 4);
    pass(300);

    // Release twice, as happens when two caches share the limit.
    var _ = Protector.of(a.cache).releaseLeases();
    fleet.env.await(Protector.of(a.cache).releaseLeases(), ofMillis(100));
    pass(10);
    assertThat(state(b).share()).isEqualTo(4);
    fleet.redis.resetCommandCounts();
    pass(2_000);
    a.close();

    assertThat(fleet.commands()).isZero();
  }

  @Test
  void loadAfterReleaseLeases_regainsAShareOfThePermits() {
    Node a = node("a", 4);
    Node b = node("b", 4);
    fleet.env.await(Protector.of(a.cache).releaseLeases(), ofMillis(100));

    Answer answer = a.get("k");
    pass(2_000);

    assertThat(answer.value()).isEqualTo("v1");
    assertThat(state(b).share()).isEqualTo(2);
  }
}
