/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

/** Tests how {@link History} finds violations in the messages of the soak test's workers. */
final class HistoryTest {
  private final History history = new History();

  private static long ms(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private static History.FinalValues values(long fenced, long unfenced) {
    return new History.FinalValues() {
      @Override
      public long fenced(int register) {
        return register == 0 ? fenced : 0;
      }

      @Override
      public long unfenced(int register) {
        return register == 0 ? unfenced : 0;
      }
    };
  }

  private List<String> checks() {
    return history.check(values(0, 0)).violations().stream().map(Violation::check).toList();
  }

  private void load(String worker, int number, long startNanos) {
    history.record(worker, new WorkerMessage.LoadBegan(1, number, ms(startNanos), true));
    history.record(worker, new WorkerMessage.LoadEnded(1, number, ms(startNanos + 100), false));
    history.record(worker, new WorkerMessage.FillEnded(1, ms(startNanos + 110), "STORED"));
  }

  private void read(long startNanos, long version, boolean leased) {
    history.record(
        "0.0",
        new WorkerMessage.Reads(
            new long[] {
              1, ms(startNanos), ms(startNanos + 1), WorkerMessage.Reads.encode(version, leased)
            }));
  }

  @Test
  void check_correctHistory_findsNoViolation() {
    load("0.0", 1, 0);
    history.record("0.0", new WorkerMessage.Invalidating(1, 2, ms(400)));
    history.record("0.0", new WorkerMessage.Invalidated(1, 2, ms(400), ms(402), true));
    load("1.1", 1, 500);
    read(600, 2, true);

    assertThat(checks()).isEmpty();
  }

  private void invalidatedBefore400() {
    load("0.0", 1, 0);
    history.record("0.0", new WorkerMessage.Invalidating(1, 2, ms(390)));
    history.record("0.0", new WorkerMessage.Invalidated(1, 2, ms(390), ms(392), true));
  }

  @Test
  void check_invalidatedValueReadFromRedis_isAViolation() {
    invalidatedBefore400();
    read(400, 1, true);

    assertThat(checks()).containsExactly("freshness");
  }

  @Test
  void check_staleFallbackServedDuringAnOutage_isNoViolation() {
    invalidatedBefore400();
    history.record("0.0", new WorkerMessage.OutageServed(1, ms(400)));
    read(400, 1, true);

    assertThat(checks()).isEmpty();
  }

  @Test
  void check_staleRead_isAViolationIfOutageFallbacksWereOnlyForOtherKeysWorkersOrTimes() {
    invalidatedBefore400();
    history.record("0.0", new WorkerMessage.OutageServed(1, ms(395)));
    history.record("0.0", new WorkerMessage.OutageServed(2, ms(400)));
    history.record("1.0", new WorkerMessage.OutageServed(1, ms(400)));
    history.record("0.0", new WorkerMessage.OutageServed(1, ms(402)));
    read(400, 1, true);

    assertThat(checks()).containsExactly("freshness");
  }

  @Test
  void check_twoLoadsAfterOneInvalidation_isAViolation() {
    load("0.0", 1, 0);
    history.record("0.0", new WorkerMessage.Invalidating(1, 2, ms(400)));
    history.record("0.0", new WorkerMessage.Invalidated(1, 2, ms(400), ms(402), true));
    load("1.1", 1, 405);
    load("1.1", 2, 520);

    assertThat(checks()).containsExactly("loads");
  }

  @Test
  void violation_listsTheNearbyEventsOfItsKey() {
    load("0.0", 1, 0);
    history.record("0.0", new WorkerMessage.Invalidating(1, 2, ms(400)));
    history.record("0.0", new WorkerMessage.Invalidated(1, 2, ms(400), ms(402), true));
    load("1.1", 1, 405);
    load("1.1", 2, 520);

    assertThat(history.check(values(0, 0)).violations())
        .singleElement()
        .extracting(Violation::nearbyEvents)
        .asInstanceOf(InstanceOfAssertFactories.list(String.class))
        .containsSubsequence(
            "  -0.520 s  load of worker 0.0 begins under a lease",
            "  -0.410 s  load of worker 0.0: its fill outcome is STORED",
            "  -0.120 s  an invalidation begins",
            "  -0.118 s  an invalidation is acknowledged",
            "  -0.115 s  load of worker 1.1 begins under a lease",
            "  +0.000 s  load of worker 1.1 begins under a lease",
            "  +0.100 s  load of worker 1.1 ends");
  }

  @Test
  void staleReadViolation_listsTheInvalidationAndOtherReads() {
    history.record("0.0", new WorkerMessage.Invalidating(1, 2, ms(400)));
    history.record("0.0", new WorkerMessage.Invalidated(1, 2, ms(400), ms(402), true));
    read(500, 2, true);
    read(600, 1, true);

    assertThat(history.check(values(0, 0)).violations())
        .singleElement()
        .extracting(Violation::nearbyEvents)
        .asInstanceOf(InstanceOfAssertFactories.list(String.class))
        .containsExactly(
            "  -0.200 s  an invalidation begins",
            "  -0.198 s  an invalidation is acknowledged",
            "  -0.100 s  read by worker 0.0 begins; version 2 after 1 ms",
            "  +0.000 s  read by worker 0.0 begins; version 1 after 1 ms");
  }

  @Test
  void eventExcerpt_tooManyNearbyEvents_keepsTheLatest() {
    EventExcerpt recent = new EventExcerpt(ms(10_000));
    for (int i = 0; i < 100; i++) {
      recent.add(ms(9_000 + 20 * i), "event " + i);
    }
    recent.add(Long.MAX_VALUE, "never");
    recent.add(ms(60_000), "much later");

    assertThat(recent.lines())
        .hasSize(EventExcerpt.LINES_MAX)
        .startsWith("  -0.380 s  event 31")
        .contains("  +0.000 s  event 50")
        .endsWith("  +0.080 s  event 54");
  }

  @Test
  void check_twoLoadsAfterAnUnacknowledgedInvalidation_isNoViolation() {
    load("0.0", 1, 0);
    history.record("0.0", new WorkerMessage.Invalidating(1, 2, ms(400)));
    history.record("0.0", new WorkerMessage.Invalidated(1, 2, ms(400), ms(900), false));
    load("1.1", 1, 405);
    load("1.1", 2, 520);

    assertThat(checks()).isEmpty();
  }

  @Test
  void check_concurrentLoadsOfOneKey_isAViolation() {
    load("0.0", 1, 0);
    load("1.1", 1, 50);

    assertThat(checks()).containsExactly("loads");
  }

  @Test
  void check_loadWithoutALease_isAViolationUnlessTheWorkerReportedALostLease() {
    history.record("0.0", new WorkerMessage.LeaseLost(1, ms(10)));
    for (String worker : List.of("0.0", "1.1")) {
      history.record(worker, new WorkerMessage.LoadBegan(1, 1, ms(20), false));
      history.record(worker, new WorkerMessage.LoadEnded(1, 1, ms(120), false));
    }

    assertThat(history.check(values(0, 0)).violations())
        .singleElement()
        .satisfies(found -> assertThat(found.description()).contains("by worker 1.1"));
  }

  @Test
  void check_invalidatedValue_isAViolationIfReadFromRedisButOtherwiseNotJudged() {
    history.record("1.1", new WorkerMessage.Invalidated(1, 3, ms(10), ms(20), true));
    read(30, 2, true);
    read(40, 2, false);

    History.Findings findings = history.check(values(0, 0));
    assertThat(findings.violations()).extracting(Violation::check).containsExactly("freshness");
    assertThat(findings.counts()).containsEntry("callsNotJudged", 1L);
  }

  @Test
  void check_oldValueAfterAFailedInvalidation_isNoViolation() {
    history.record("1.1", new WorkerMessage.Invalidated(1, 3, ms(10), ms(20), false));
    read(30, 2, true);

    assertThat(checks()).isEmpty();
  }

  @Test
  void check_longWait_isAViolationUnlessTheWorkerStalled() {
    long cap = Parameters.MAX_CALL_TIME.toMillis();
    history.record(
        "0.0",
        new WorkerMessage.Reads(new long[] {1, 0, ms(cap + 1000), WorkerMessage.Reads.TIMED_OUT}));
    history.record("1.1", new WorkerMessage.Stalled(ms(100), ms(1200)));
    history.record(
        "1.1",
        new WorkerMessage.Reads(new long[] {1, 0, ms(cap + 1000), WorkerMessage.Reads.TIMED_OUT}));

    assertThat(history.check(values(0, 0)).violations())
        .singleElement()
        .satisfies(found -> assertThat(found.description()).contains("worker 0.0"));
  }

  @Test
  void check_unexpectedErrorsAndWorkerExits_areViolations() {
    history.record("0.0", new WorkerMessage.UnexpectedResult(1, 1, 2, "StoreException"));
    history.record("0.0", new WorkerMessage.Unreadable(3, "foreign bytes"));
    history.record("0.0", new WorkerMessage.Failed("it exited unexpectedly"));

    assertThat(checks()).containsExactly("errors", "errors", "errors");
  }

  @Test
  void check_keyMissingAfterAnAcknowledgedPut_isAViolation() {
    history.record("0.0", new WorkerMessage.CanaryPut(ms(0), ms(1), true));
    history.record("1.1", new WorkerMessage.CanaryMissed(ms(50), ms(51)));

    assertThat(checks()).containsExactly("anchor");
  }

  @Test
  void check_missingCanaryKeyAfterAFailedPut_isNoViolation() {
    history.record("0.0", new WorkerMessage.CanaryPut(ms(0), ms(1), true));
    history.record("1.1", new WorkerMessage.CanaryPut(ms(10), ms(20), false));
    history.record("0.0", new WorkerMessage.CanaryMissed(ms(50), ms(51)));

    assertThat(checks()).isEmpty();
  }

  @Test
  void check_lostUpdates_areViolationsOnlyForTheFencedCounter() {
    for (boolean fenced : new boolean[] {true, false}) {
      for (long token : new long[] {7, 8}) {
        history.record(
            "0.0",
            new WorkerMessage.RegisterUpdate(
                fenced, 0, token, 1, ms(token), WorkerMessage.WriteOutcome.ACKNOWLEDGED));
      }
    }

    History.Findings findings = history.check(values(1, 1));
    assertThat(findings.violations()).extracting(Violation::check).containsExactly("register");
    assertThat(findings.counts())
        .containsAllEntriesOf(Map.of("fenced.lost", 1L, "unfenced.lost", 1L));
  }

  @Test
  void check_noProgressAfterTheLastFault_isAViolation() {
    read(150, 1, true);
    read(50, 1, true);
    history.record(
        "0.0",
        new WorkerMessage.RegisterUpdate(
            true, 0, 7, 1, ms(50), WorkerMessage.WriteOutcome.ACKNOWLEDGED));
    history.expectRecovery(
        new Interval(ms(100), ms(200)),
        Set.of(
            History.storedValueLabel(0),
            History.storedValueLabel(1),
            History.updateLabel(true, 0)));

    assertThat(history.check(values(1, 0)).violations())
        .extracting(Violation::description)
        .containsExactly(
            "no update of fenced register 0 after the last fault ended",
            "no value from the store in worker 1 after the last fault ended");
  }

  @Test
  void check_eventsAfterTheEndOfTheRun_areIgnored() {
    load("0.0", 1, 0);
    load("1.1", 1, 50);
    history.ignoreAfter(ms(40));

    assertThat(checks()).isEmpty();
  }

  @Test
  void check_duplicateLoadWhileRedisMayHaveLostData_isNoViolation() {
    History.OpenPeriod time = history.startDataLoss(ms(30));
    load("0.0", 1, 0);
    load("1.1", 1, 50);
    time.end(ms(100));

    History.Findings findings = history.check(values(0, 0));
    assertThat(findings.violations()).isEmpty();
    assertThat(findings.counts()).containsEntry("loadsPassedOver", 1L);
  }
}
