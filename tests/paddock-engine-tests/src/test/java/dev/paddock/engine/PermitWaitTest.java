/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.cache.adopt.miss.AppKey.SharingScope;
import java.net.ConnectException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How long a call waits for one of four permits. A query times out after 2 s. */
@Tag("ci")
final class PermitWaitTest extends ClaimLoopFixture {
  private static final Duration TIMEOUT = ofSeconds(2);

  private void startWithLimit(int processes) {
    limit = builder -> builder.loadLimit("db", 4);
    start(processes);
    timeout = TIMEOUT;
  }

  /** Sends twenty calls a second for the given time. */
  private List<Request> send(Duration time, IntFunction<Request> next) {
    List<Request> all = new ArrayList<>();
    for (int i = 0; i < time.toMillis() / 50; i++) {
      all.add(next.apply(i).send());
      fleet.advance(ofMillis(50));
    }
    return all;
  }

  private void assertFailedWithin(List<Request> calls, Duration time) {
    fleet.advance(ofSeconds(60));
    assertThat(calls)
        .allSatisfy(call -> {
          assertThat(call.answer)
              .isInstanceOfAny(SQLTimeoutException.class, TooManyLoadsException.class);
          assertThat(call.took).isLessThanOrEqualTo(time);
        });
  }

  @ParameterizedTest
  @CsvSource({"1, 11", "2, 11", "2, 31", "1, 10000", "2, 10000"})
  void sourceDown_callsFailWithinAFewSourceTimeouts(int processes, int keys) {
    startWithLimit(processes);
    source = load -> new SQLTimeoutException();

    List<Request> calls = send(ofSeconds(40), i -> request(i, "k" + i % keys));

    // A call may wait for a permit, then for the load that gets the permit, and then for a retry.
    assertFailedWithin(calls, TIMEOUT.multipliedBy(7).dividedBy(2));
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // An equal value is not the same object.
  void sourceDown_callsWithDifferentArgumentsFailSoon_withoutSharingExceptions() {
    startWithLimit(2);
    source = load -> new SQLTimeoutException();

    List<Request> calls =
        send(
            ofSeconds(40),
            i -> {
              Request call = request(i, "k" + i % 11);
              call.arguments = List.of(i);
              return call;
            });

    assertFailedWithin(calls, TIMEOUT.multipliedBy(4));
    assertThat(calls)
        .allMatch(call -> call.answer == call.own || call.answer instanceof TooManyLoadsException);
  }

  @Test
  void sourceDown_uncachedCallsFailWithinAFewSourceTimeouts() {
    startWithLimit(1);
    source = load -> new SQLTimeoutException();

    List<Request> calls =
        send(
            ofSeconds(20),
            i -> {
              Request call = request(i, "k");
              call.reach = SharingScope.CALLER;
              return call;
            });

    assertFailedWithin(calls, TIMEOUT.multipliedBy(5).dividedBy(2));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void queuedColdKeys_withRareTimeoutsAndQuickFailures_keepWaitingForPermits(int processes) {
    startWithLimit(processes);
    source =
        load ->
            load % 50 == 25
                ? new SQLTimeoutException()
                : load % 10 == 3 ? new ConnectException() : "value";

    List<Request> calls =
        IntStream.range(0, 300).mapToObj(i -> request(i, "k" + i).send()).toList();
    fleet.advance(ofSeconds(30));

    assertOwnOutcomes(calls, ofSeconds(25));
    assertThat(calls).anyMatch(call -> call.took.compareTo(TIMEOUT.multipliedBy(5)) > 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void queuedColdKeys_afterTheSourceRecoversFromTimeouts_waitForPermitsInsteadOfFailing(
      boolean idle) {
    startWithLimit(1);
    source = load -> new SQLTimeoutException();
    send(ofSeconds(10), i -> request(i, "down" + i));
    fleet.advance(ofSeconds(5));
    source = load -> "value";
    if (idle) {
      // After the idle period, make loads slower than the earlier timeout. Then no load finishes
      // early enough to show the waiters that the source has recovered.
      fleet.advance(TIMEOUT.multipliedBy(10));
      takes = ofSeconds(3);
    }

    int count = idle ? 20 : 200;
    List<Request> calls =
        IntStream.range(0, count).mapToObj(i -> request(i, "k" + i).send()).toList();
    fleet.advance(ofSeconds(30));

    assertOwnOutcomes(calls, ofSeconds(20));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void queuedColdKeys_afterTimeoutsAndOneSuccessfulLoad_waitForPermitsInsteadOfFailing(
      boolean awaitsCommit) {
    startWithLimit(1);
    source = load -> new SQLTimeoutException();
    send(ofSeconds(10), i -> request(i, "down" + i));
    fleet.advance(ofSeconds(5));
    source = load -> "value";
    Request first = request(0, "first");
    first.transaction = awaitsCommit;
    first.send();
    fleet.advance(TIMEOUT.multipliedBy(2));
    takes = ofSeconds(3);

    List<Request> calls = IntStream.range(0, 20).mapToObj(i -> request(i, "k" + i).send()).toList();
    fleet.advance(ofSeconds(30));

    assertOwnOutcomes(calls, ofSeconds(20));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7})
  void keysThatAlwaysTimeOut_doNotStarveHealthyKeys(int users) {
    startWithLimit(1);
    outcome = call -> call.key.startsWith("slow") ? new SQLTimeoutException() : "value";
    send(ofSeconds(20), i -> request(i, "slow" + i % 20));

    List<Request> calls =
        send(
            ofSeconds(40),
            i -> {
              Request call = request(i, i % 41 == 0 ? "healthy" + i : "slow" + i % 20);
              call.arguments = List.of(i % users);
              return call;
            });
    fleet.advance(ofSeconds(30));

    assertThat(calls)
        .filteredOn(call -> call.key.startsWith("healthy"))
        .hasSize(20)
        .allMatch(call -> call.answer.equals("value"));
  }

  /** Starts one process whose caches share a limit. A request's number selects its cache. */
  private void startWithSharedLimit(int caches) {
    startWithLimit(1);
    for (int i = 1; i < caches; i++) {
      nodes.add(
          nodes
              .get(0)
              .withCache(
                  "table" + i,
                  builder ->
                      limit.apply(
                          builder
                              .adaptiveWaiting(true)
                              .coolDown(Duration.ZERO)
                              .maxWait(ofSeconds(30)))));
    }
  }

  @Test
  void sourceDown_callsOfTwelveCachesSharingALimitFailWithinAFewTimeouts() {
    startWithSharedLimit(12);
    source = load -> new SQLTimeoutException();

    List<Request> calls = send(ofSeconds(20), i -> request(i, "k" + i));

    assertFailedWithin(calls, TIMEOUT.multipliedBy(4).plusMillis(200));
  }

  @Test
  void cacheThatAlwaysTimesOut_failsNoCallOfAnotherCacheSharingItsLimit() {
    startWithSharedLimit(2);
    outcome = call -> call.key.startsWith("slow") ? new SQLTimeoutException() : "value";

    List<Request> calls =
        send(ofSeconds(20), i -> i % 5 == 0 ? request(1, "k" + i) : request(0, "slow" + i));
    fleet.advance(ofSeconds(30));

    calls.removeIf(call -> call.key.startsWith("slow"));
    assertOwnOutcomes(calls, TIMEOUT.multipliedBy(3));
  }
}
