/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheProblem;
import dev.paddock.LoadLimitState;
import dev.paddock.PaddockClosedException;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fleet-wide load limit while Redis or processes fail. */
final class LoadLimitFaultTest extends LoadLimitSuite {
  @Test
  void permitsOfADeadProcess_returnWithinOneLease() {
    Node a = node("a", 1);
    Node b = node("b", 1);
    var end = occupy(a);
    fleet.redis.setInterceptor(
        request -> request.client().equals("a") ? RequestFate.NOT_SENT : RequestFate.DELIVERED);
    pass(400);
    b.get("x");
    pass(2500);
    assertThat(started).isEmpty();
    pass(100);
    assertThat(started).containsExactly("x");
    end.complete("x");
  }

  @ParameterizedTest
  @ValueSource(strings = {"flush", "flush and new process", "restart"})
  void redisDataLoss_doesNotFreeThePermitsOfRunningLoads(String fault) {
    Node a = node("a", 2);
    Node b = node("b", 2);
    source.takes = ofSeconds(2);
    cold(a, 2);
    pass(10);
    fleet.redis.setInterceptor(request ->
        RequestFate.DELIVERED.delayed(
            ofMillis(request.client().equals("a") ? 100 : 0), Duration.ZERO));
    if (fault.equals("restart")) {
      fleet.redis.restartEmpty();
    } else {
      fleet.redis.flushAll();
    }
    if (fault.endsWith("process")) {
      fleet.redis.setInterceptor(request ->
          RequestFate.DELIVERED.delayed(
              ofMillis(request.client().equals("c") ? 0 : 100), Duration.ZERO));
      b = node("c", 2);
    }
    List<Answer> answers = cold(b, 2);
    pass(4500);
    assertLoaded(answers);
    assertThat(source.mostAtOnce).isEqualTo(2);
  }

  @Test
  void redisFlush_whileAllProcessesAreIdle_delaysNoLoad() {
    Node a = node("a", 2);
    node("b", 2);
    fleet.redis.flushAll();
    cold(a, 2);
    pass(10);
    assertThat(source.running).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"full", "no channels", "sharded channels", "lost reply", "repeated reports"})
  void loadLimit_underRedisFaultsAndRestrictions_isNeverExceeded(String fault) {
    fleet.redis.setChannelsDenied(fault.equals("no channels"));
    fleet.redis.setShardedChannels(fault.equals("sharded channels"));
    Node a = node("a", 1);
    Node b = node("b", 1);
    fleet.redis.setOutOfMemory(fault.equals("full"));
    AtomicBoolean lose = new AtomicBoolean(fault.equals("lost reply"));
    fleet.redis.setInterceptor(request -> {
      if (!request.runs("-- PERMITS:")) {
        return RequestFate.DELIVERED;
      }
      if (request.client().equals("b") && lose.getAndSet(false)) {
        return RequestFate.LOST_REPLY;
      }
      return fault.equals("repeated reports")
          ? RequestFate.DELIVERED.repeated(ofMillis(50))
          : RequestFate.DELIVERED;
    });
    List<Answer> answers = cold(a, 6);
    pass(10);
    answers.addAll(cold(b, 6));
    pass(4000);
    assertLoaded(answers);
    assertThat(source.mostAtOnce).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void outage_eachProcessUsesItsLastKnownShareOfPermits_andRecovers(boolean silent) {
    Node a = node("a", 6);
    Node b = node("b", 6);
    node("c", 6);
    fleet.redis.setInterceptor(request -> silent ? RequestFate.LOST_REQUEST : RequestFate.NOT_SENT);
    List<Answer> answers = cold(a, 20);
    answers.addAll(cold(b, 20));
    pass(silent ? 2100 : 100);
    assertThat(state(a).running()).isEqualTo(2);
    assertThat(state(a).coordinated()).isFalse();
    assertThat(a.paddock.problems())
        .extracting(CacheProblem::kind)
        .contains(CacheProblem.Kind.LOAD_LIMIT_DEGRADED);
    pass(2500);
    assertLoaded(answers);
    assertThat(source.mostAtOnce).isEqualTo(4);
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED);
    pass(3000);
    cold(a, 7);
    pass(10);
    assertThat(state(a)).isEqualTo(new LoadLimitState("db", 6, 6, 6, 1, 2, true));
    pass(500);
    assertThat(a.paddock.problems()).isEmpty();
  }

  @Test
  void twoProcessesSharingSixPermits_afterAnIdlePeriod_shareIsStillThreePermits() {
    Node a = node("a", 6);
    node("b", 6);
    fleet.assertAtRest();
    cold(a, 1);
    pass(300);
    assertThat(state(a).share()).isEqualTo(3);
  }

  @Test
  void redisUnreachableSinceStartup_processRunsOneLoadAtATime() {
    fleet.storeWrapper =
        store -> {
          fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
          return store;
        };
    List<Answer> answers = cold(node("a", 6), 3);
    pass(700);
    assertLoaded(answers);
    assertThat(source.mostAtOnce).isEqualTo(1);
  }

  @Test
  void close_failsQueuedLoads_andReturnsOnlyUnusedPermits() {
    Node a = node("a", 2);
    Node b = node("b", 2);
    Node c = node("c", 2);
    var end = occupy(a);
    cold(a, 1);
    pass(300);
    a.close();
    cold(b, 2);
    pass(10);
    assertThat(source.running).isEqualTo(1);
    Answer queued = c.get("x");
    var batch = c.cache.getAllAsync(List.of("y"), bulk());
    pass(10);
    c.close();
    pass(500);
    assertThat(queued.error).isInstanceOf(PaddockClosedException.class);
    assertThat(batch).isCompletedExceptionally();
    assertThat(started).hasSize(3);
    assertThat(state(b).share()).isEqualTo(2);
    end.complete("x");
    pass(3000);
    b.close();
    assertThat(fleet.redis.state(StoreKey.of("pdk:limit:{db}"))).isNull();
  }
}
