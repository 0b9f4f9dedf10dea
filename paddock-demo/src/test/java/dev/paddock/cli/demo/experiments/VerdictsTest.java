/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static dev.paddock.cli.demo.experiments.Verdicts.RetryTiming.AFTER_BACKOFF;
import static dev.paddock.cli.demo.experiments.Verdicts.RetryTiming.DURING_BACKOFF;
import static dev.paddock.cli.demo.experiments.Verdicts.RetryTiming.OVERLAPPING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.FenceOutcome;
import dev.paddock.LeaseOutcome;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each verdict can pass, and that each of its conditions can fail it. */
final class VerdictsTest {
  private static final long LEASE = 150;

  private static List<WorkerMessage.ReadResult> answers(int number) {
    return Collections.nCopies(number, new WorkerMessage.ReadResult(0, 1, 7, 1, null));
  }

  private static List<WorkerMessage.ReadResult> failures(int number, String error) {
    return Collections.nCopies(number, new WorkerMessage.ReadResult(0, 1, 0, 0, error));
  }

  /** Returns 200 ms loads whose locks were granted at the given times. */
  private static List<Load> granted(long... millis) {
    List<Load> loads = new ArrayList<>();
    for (long at : millis) {
      loads.add(new Load(0, loads.size() + 1, at * 1000, at * 1000, (at + 200) * 1000, false));
    }
    return loads;
  }

  private static List<Load> loads(int number) {
    return granted(new long[number]);
  }

  @Test
  void unprotectedExperiment_underFourFifthsOfCallersLoad_fails() {
    assertThat(Verdicts.unprotected(200, 200).met()).isTrue();
    assertThat(Verdicts.unprotected(200, 160).met()).isTrue();
    assertThat(Verdicts.unprotected(200, 159).met()).isFalse();
    assertThat(Verdicts.minUnprotectedLoads(11)).isEqualTo(9);
  }

  @Test
  void inProcessLockExperiment_notExactlyOneLoadPerProcess_fails() {
    assertThat(Verdicts.inProcess(4, 4, 1).met()).isTrue();
    assertThat(Verdicts.inProcess(4, 5, 2).met()).isFalse();
    assertThat(Verdicts.inProcess(4, 4, 2).met()).isFalse();
    assertThat(Verdicts.inProcess(4, 3, 1).met()).isFalse();
  }

  @Test
  void checkThenSetExperiment_fewerThanTwoLoads_fails() {
    assertThat(Verdicts.checkThenSet(2).met()).isTrue();
    assertThat(Verdicts.checkThenSet(1).met()).isFalse();
    assertThat(Verdicts.checkThenSet(0).met()).isFalse();
  }

  @Test
  void setnxThenExpireExperiment_passesOnlyIfTheLockNeverExpiresAndNoCallerGetsAValue() {
    assertThat(Verdicts.setnxThenExpire(-1, 0, 150, 2000).met()).isTrue();
    assertThat(Verdicts.setnxThenExpire(90, 0, 150, 2000))
        .isEqualTo(
            new Verdict(false, "lock ends in 90 ms; 0 of 150 callers got a value in 2000 ms"));
    assertThat(Verdicts.setnxThenExpire(-2, 0, 150, 2000).met()).isFalse();
    assertThat(Verdicts.setnxThenExpire(-1, 1, 150, 2000).met()).isFalse();
  }

  @Test
  void expectedMaximumOfLockAcquisitions_isOnePerLeaseDurationOfTheRun() {
    assertThat(Verdicts.maxLockGrants(granted(0, 150, 300), LEASE)).isEqualTo(3);
    assertThat(Verdicts.maxLockGrants(granted(0, 299), LEASE)).isEqualTo(2);
    assertThat(Verdicts.maxLockGrants(List.of(), LEASE)).isZero();
  }

  @Test
  void expectedMaximumOfConcurrentHolders_isTheLongestLoadDividedByTheLeaseRoundedUp() {
    assertThat(Verdicts.maxConcurrentHolders(granted(0), LEASE)).isEqualTo(2);
    assertThat(Verdicts.maxConcurrentHolders(granted(0), 201)).isEqualTo(1);
    assertThat(Verdicts.maxConcurrentHolders(granted(0), 100)).isEqualTo(3);
  }

  @Test
  void unlockByPlainDelExperiment_passesOnlyIfItShowsMoreThanOneLoadPerLeaseDuration() {
    assertThat(Verdicts.plainDel(granted(0, 150, 200), LEASE).met()).isTrue();
    assertThat(Verdicts.plainDel(granted(0, 150, 300), LEASE).met()).isFalse();
    assertThat(Verdicts.plainDel(List.of(), LEASE).met()).isFalse();
  }

  @Test
  void unlockByTokenExperiment_moreThanOneLoadPerLease_fails() {
    assertThat(Verdicts.tokenRelease(granted(0, 150, 300), LEASE).met()).isTrue();
    assertThat(Verdicts.tokenRelease(granted(0, 150, 200), LEASE).met()).isFalse();
    assertThat(Verdicts.tokenRelease(List.of(), LEASE).met()).isFalse();
  }

  @Test
  void lockExperimentVerdicts_stateTheLimitsThatWereChecked() {
    assertThat(Verdicts.tokenRelease(granted(0, 150, 300), LEASE).observed())
        .isEqualTo(
            "3 loads in the time of 3 leases; 2 concurrent, where the longest load (200 ms) allows 2");
    assertThat(Verdicts.plainDel(granted(0, 150, 200), LEASE).observed())
        .isEqualTo("3 loads in the time of 2 leases; 2 concurrent");
  }

  @Test
  void unlockByTokenExperiment_tooManyConcurrentLoads_fails() {
    // The total of four loads is acceptable, but three of them run concurrently.
    assertThat(Verdicts.tokenRelease(granted(0, 0, 1, 450), LEASE).met()).isFalse();
  }

  @Test
  void waitExperiment_secondLoadOrCallerWithoutAValue_fails() {
    assertThat(Verdicts.paddockWait(200, 1, answers(200), 3))
        .isEqualTo(new Verdict(true, "1 load, lease renewed 3 times; 200 of 200 callers answered"));
    assertThat(Verdicts.paddockWait(200, 1, answers(200), 1).observed())
        .isEqualTo("1 load, lease renewed once; 200 of 200 callers answered");
    assertThat(Verdicts.paddockWait(200, 2, answers(200), 3).met()).isFalse();
    assertThat(Verdicts.paddockWait(200, 0, answers(200), 3).met()).isFalse();
    assertThat(Verdicts.paddockWait(200, 1, answers(199), 3).met()).isFalse();
  }

  @Test
  void serveStaleExperiment_passesOnlyWithOneLoadAndEveryCallerAnsweredWithoutWaiting() {
    assertThat(Verdicts.paddockStale(200, 1, 200, answers(200), 0).met()).isTrue();
    assertThat(Verdicts.paddockStale(200, 1, 150, answers(200), 0))
        .isEqualTo(
            new Verdict(
                true,
                "1 load; 150 of 200 callers got the stale value, and 50 a fresh one; 0 waited"));
    assertThat(Verdicts.paddockStale(200, 2, 200, answers(200), 0).met()).isFalse();
    assertThat(Verdicts.paddockStale(200, 1, 200, answers(200), 1).met()).isFalse();
    assertThat(Verdicts.paddockStale(200, 1, 199, answers(199), 0).met()).isFalse();
    assertThat(Verdicts.paddockStale(200, 1, 0, answers(200), 0).met()).isFalse();
  }

  @Test
  void killedHolderExperiment_passesOnlyWithExactlyTwoLoadsAndEveryCallerAnsweredInTime() {
    assertThat(Verdicts.paddockKilledHolder(150, loads(2), answers(150), 500, 3350).met()).isTrue();
    assertThat(Verdicts.paddockKilledHolder(150, loads(1), answers(150), 500, 3350).met())
        .isFalse();
    assertThat(Verdicts.paddockKilledHolder(150, loads(3), answers(150), 500, 3350).met())
        .isFalse();
    assertThat(Verdicts.paddockKilledHolder(150, loads(2), answers(149), 500, 3350).met())
        .isFalse();
    assertThat(Verdicts.paddockKilledHolder(150, loads(2), answers(150), 3351, 3350).met())
        .isFalse();
  }

  @Test
  void pausedHolderExperiment_olderValueIsStoredOrRead_fails() {
    assertThat(Verdicts.paddockPausedHolder(4, "SUPERSEDED", "STORED_LATE", true, 0).met())
        .isTrue();
    assertThat(Verdicts.paddockPausedHolder(4, "STORED_LATE", "STORED_LATE", true, 0).met())
        .isFalse();
    assertThat(Verdicts.paddockPausedHolder(4, "SUPERSEDED", "STORED", true, 0).met()).isFalse();
    assertThat(Verdicts.paddockPausedHolder(4, "SUPERSEDED", "STORED_LATE", false, 0).met())
        .isFalse();
    assertThat(Verdicts.paddockPausedHolder(4, "SUPERSEDED", "STORED_LATE", true, 1).met())
        .isFalse();
  }

  @Test
  void invalidationExperiment_passesOnlyIfTheOldValueIsNeverStoredAndOnlyTheControlReadsIt() {
    List<String> fills = List.of("INVALIDATED", "STORED");
    assertThat(Verdicts.paddockInvalidated(0, 600, 200, 200, fills).met()).isTrue();
    List<String> repeated = List.of("INVALIDATED", "DISCARDED", "STORED");
    assertThat(Verdicts.paddockInvalidated(0, 600, 200, 200, repeated).met()).isTrue();
    List<String> repeatedTwice = List.of("INVALIDATED", "DISCARDED", "DISCARDED", "STORED");
    assertThat(Verdicts.paddockInvalidated(0, 600, 200, 200, repeatedTwice).met()).isFalse();
    assertThat(Verdicts.paddockInvalidated(1, 600, 200, 200, fills).met()).isFalse();
    assertThat(Verdicts.paddockInvalidated(0, 600, 0, 200, fills).met()).isFalse();
    assertThat(Verdicts.paddockInvalidated(0, 600, 200, 200, List.of("STORED", "STORED")).met())
        .isFalse();
    assertThat(Verdicts.paddockInvalidated(0, 600, 200, 200, List.of("INVALIDATED")).met())
        .isFalse();
    assertThat(
            Verdicts.paddockInvalidated(
                    0, 600, 200, 200, List.of("INVALIDATED", "STORED", "STORED_LATE"))
                .met())
        .isFalse();
  }

  @Test
  void repeatedInvalidationExperiment_passesOnlyWithNoOutdatedReadNoErrorAndNothingStored() {
    assertThat(Verdicts.paddockRepeatedInvalidation(0, 900, 0, 36, 0, false).met()).isTrue();
    assertThat(Verdicts.paddockRepeatedInvalidation(0, 900, 1, 1, 1, false).observed())
        .isEqualTo(
            "0 of 900 reads got an outdated value, 1 error, 1 invalidation; 1 result stored");
    assertThat(Verdicts.paddockRepeatedInvalidation(1, 900, 0, 36, 0, false).met()).isFalse();
    assertThat(Verdicts.paddockRepeatedInvalidation(0, 900, 1, 36, 0, false).met()).isFalse();
    assertThat(Verdicts.paddockRepeatedInvalidation(0, 0, 0, 36, 0, false).met()).isFalse();
    assertThat(Verdicts.paddockRepeatedInvalidation(0, 900, 0, 36, 1, false).met()).isFalse();
    assertThat(Verdicts.paddockRepeatedInvalidation(0, 900, 0, 36, 0, true).met()).isFalse();
  }

  private static List<Load> failing(long... beginMillis) {
    return granted(beginMillis).stream()
        .map(load ->
            new Load(
                0,
                load.version(),
                load.requestedMicros(),
                load.beganMicros(),
                load.endedMicros(),
                true))
        .toList();
  }

  @Test
  void retryTimings_labelsEachRetryAsOverlappingTheFailedLoadDuringBackoffOrAfterBackoff() {
    assertThat(Verdicts.retryTimings(failing(0, 700, 1500), 500)).containsExactly(AFTER_BACKOFF);
    assertThat(Verdicts.retryTimings(failing(0, 698), 500)).containsExactly(AFTER_BACKOFF);
    assertThat(Verdicts.retryTimings(failing(0, 697), 500)).containsExactly(DURING_BACKOFF);
    assertThat(Verdicts.retryTimings(failing(0, 199), 500)).containsExactly(OVERLAPPING);
    assertThat(Verdicts.retryTimings(failing(0, 700, 1300), 500))
        .containsExactly(AFTER_BACKOFF, DURING_BACKOFF);
    assertThat(Verdicts.retryTimings(granted(0, 10), 500)).isEmpty();
    assertThat(Verdicts.retryTimings(List.of(), 500)).isEmpty();
  }

  @Test
  void failingLoaderExperiment_passesIfCallersGetTheErrorThenStaleValuesThenFreshValues() {
    assertThat(failingVerdict(failures(200, LOAD_FAILED), 600, 600, 400, failing(0, 700)))
        .isEqualTo(
            new Verdict(
                true,
                "200 of 200 callers got an error while the cache was empty; 600 of 600 later reads"
                    + " got the stale value; backoff respected; after recovery, 400 of 400 reads"
                    + " (two for each caller) got a fresh value"));
  }

  @Test
  void failingLoaderExperiment_failsOnAWrongErrorAMissingAnswerOrARetryDuringBackoff() {
    List<WorkerMessage.ReadResult> clear = failures(200, LOAD_FAILED);
    assertThat(failingVerdict(failures(200, "java.lang.Error"), 6, 6, 400, failing(0)).met())
        .isFalse();
    assertThat(failingVerdict(failures(199, LOAD_FAILED), 6, 6, 400, failing(0)).met()).isFalse();
    assertThat(failingVerdict(clear, 6, 5, 400, failing(0)).met()).isFalse();
    assertThat(failingVerdict(clear, 0, 0, 400, failing(0)).met()).isFalse();
    assertThat(failingVerdict(clear, 6, 6, 399, failing(0)).met()).isFalse();
    assertThat(failingVerdict(clear, 6, 6, 400, failing(0, 697)).met()).isFalse();
  }

  @Test
  void slotMigrationExperiment_extraLoadOrValueNotOnTheNewMaster_fails() {
    assertThat(Verdicts.paddockSlotMigration(400, 1, answers(400), true, true).met()).isTrue();
    assertThat(Verdicts.paddockSlotMigration(400, 2, answers(400), true, true).met()).isFalse();
    assertThat(Verdicts.paddockSlotMigration(400, 1, answers(399), true, true).met()).isFalse();
    assertThat(Verdicts.paddockSlotMigration(400, 1, answers(400), false, true).met()).isFalse();
    assertThat(Verdicts.paddockSlotMigration(400, 1, answers(400), true, false).met()).isFalse();
  }

  @Test
  void failoverExperiment_unansweredCallerOrOverlappingOrExtraLoads_fails() {
    assertThat(failoverVerdict(granted(0, 200), 200, 1, 200, 0).met()).isTrue();
    assertThat(failoverVerdict(granted(0, 199), 200, 1, 200, 0).met()).isFalse();
    assertThat(failoverVerdict(List.of(), 200, 1, 200, 0).met()).isFalse();
    assertThat(failoverVerdict(granted(0), 199, 1, 200, 0).met()).isFalse();
    assertThat(failoverVerdict(granted(0), 200, 2, 200, 0).met()).isTrue();
    assertThat(failoverVerdict(granted(0), 200, 3, 200, 0).met()).isFalse();
    assertThat(failoverVerdict(granted(0), 200, 0, 200, 0).met()).isFalse();
    assertThat(failoverVerdict(granted(0), 200, 1, 199, 0).met()).isFalse();
    assertThat(failoverVerdict(granted(0), 200, 1, 200, 1).met()).isFalse();
  }

  private static Verdict failoverVerdict(
      List<Load> loads, int answered, int loadsAfter, int answeredAfter, int outdated) {
    return Verdicts.paddockFailover(
        200, loads, answers(answered), loadsAfter, answers(answeredAfter), outdated, 900);
  }

  private static final String LOAD_FAILED = "dev.paddock.LoadFailedException";

  private static Verdict failingVerdict(
      List<WorkerMessage.ReadResult> cold, int asked, int stale, int recovered, List<Load> loads) {
    return Verdicts.paddockFailingSource(
        200, cold, asked, stale, 0, recovered, List.of(loads), 0, 500);
  }

  /**
   * Of 600 reads during the failure, {@code stale} got the stale value and {@code early} a fresh
   * one.
   */
  @ParameterizedTest
  @CsvSource({
    // An overlapping load outlasts the failure, whether or not the first has reported its loss.
    "400, 200, 400, 50, 1, false, true",
    "400, 200, 400, 50, 0, false, true",
    // A load fails without its lease, and so starts no backoff.
    "600, 0, 400, 300, 1, false, true",
    // A lost lease has done no harm.
    "600, 0, 400, 700, 1, true, false",
    // No lease was lost.
    "600, 0, 400, 300, 0, false, false",
    "400, 200, 400, 700, 0, false, false",
    // A lost lease does not excuse a missing value, or a stale one after recovery.
    "400, 199, 400, 50, 1, false, false",
    "400, 200, 399, 50, 1, false, false"
  })
  void failingLoaderExperiment_isAttributedToAStallOnlyForWhatALostLeaseCauses(
      int stale,
      int early,
      int recovered,
      long secondLoadMillis,
      int lostLeases,
      boolean met,
      boolean explained) {
    List<List<Load>> loads = List.of(failing(0, secondLoadMillis));

    Verdict verdict =
        Verdicts.paddockFailingSource(
            200, failures(200, LOAD_FAILED), 600, stale, early, recovered, loads, lostLeases, 500);

    assertThat(verdict.met()).isEqualTo(met);
    assertThat(verdict.explainedByStall()).isEqualTo(explained);
  }

  @Test
  void verdict_failedOnlyByOneExtraLoad_isAttributedToAPossibleProcessPause() {
    List<String> fills = List.of("INVALIDATED", "STORED", "STORED_LATE");
    List<WorkerMessage.ReadResult> clear = failures(200, LOAD_FAILED);
    assertThat(
            List.of(
                Verdicts.paddockWait(200, 2, answers(200), 3),
                Verdicts.paddockStale(200, 2, 200, answers(200), 0),
                Verdicts.paddockKilledHolder(150, loads(3), answers(150), 500, 3350),
                Verdicts.paddockPausedHolder(5, "STORED", "STORED_LATE", true, 0),
                Verdicts.paddockInvalidated(0, 600, 200, 200, fills),
                Verdicts.paddockSlotMigration(400, 2, answers(400), true, true),
                failoverVerdict(granted(0), 200, 3, 200, 0),
                failingVerdict(clear, 6, 6, 400, failing(0, 199))))
        .allSatisfy(verdict -> {
          assertThat(verdict.met()).isFalse();
          assertThat(verdict.explainedByStall()).isTrue();
        });
  }

  @Test
  void verdict_stampedeWithFewerLoadsThanExpected_isAttributedToAPossibleProcessPause() {
    assertThat(
            List.of(
                Verdicts.unprotected(200, 77),
                Verdicts.inProcess(4, 3, 1),
                Verdicts.checkThenSet(1)))
        .allSatisfy(verdict -> {
          assertThat(verdict.met()).isFalse();
          assertThat(verdict.explainedByStall()).isTrue();
        });
    assertThat(Verdicts.inProcess(4, 5, 2).explainedByStall()).isFalse();
  }

  @Test
  void verdictText_afterARetriedRun_saysThatTheMachineWasTooBusy() {
    RunResult runResult = RunResult.aborted("2 loads");
    assertThat(runResult.with(Verdicts.retriedRemark(2)).verdict().observed())
        .isEqualTo("2 loads (run 2; the first does not count, as the machine was too busy)");
    assertThat(runResult.with(Verdicts.retriedRemark(3)).verdict().observed())
        .isEqualTo("2 loads (run 3; those before do not count, as the machine was too busy)");
    assertThat(runResult.with(Verdicts.inconclusiveRemark(5, 90)).verdict().observed())
        .isEqualTo(
            "2 loads (inconclusive, the machine is too busy: a process stalled in each of 5 runs, in"
                + " the last for 90 ms)");
  }

  @Test
  void verdict_failedByAnythingButAnExtraLoad_isNotAttributedToAProcessPause() {
    List<String> fills = List.of("INVALIDATED", "STORED", "STORED_LATE");
    List<WorkerMessage.ReadResult> clear = failures(200, LOAD_FAILED);
    assertThat(
            List.of(
                Verdicts.paddockWait(200, 2, answers(199), 3),
                Verdicts.paddockWait(200, 0, answers(200), 3),
                Verdicts.paddockStale(200, 2, 200, answers(200), 1),
                Verdicts.paddockKilledHolder(150, loads(1), answers(150), 500, 3350),
                Verdicts.paddockKilledHolder(150, loads(3), answers(150), 4000, 3350),
                Verdicts.paddockPausedHolder(5, "STORED", "STORED_LATE", false, 0),
                Verdicts.paddockPausedHolder(4, "STORED", "STORED_LATE", true, 0),
                Verdicts.paddockInvalidated(1, 600, 200, 200, fills),
                Verdicts.paddockInvalidated(0, 600, 200, 200, List.of("STORED", "STORED")),
                Verdicts.paddockRepeatedInvalidation(1, 900, 0, 36, 0, false),
                Verdicts.paddockSlotMigration(400, 2, answers(400), false, true),
                failoverVerdict(granted(0, 100), 200, 2, 200, 0),
                failoverVerdict(granted(0), 200, 2, 200, 1),
                failingVerdict(clear, 6, 6, 400, failing(0, 300))))
        .allSatisfy(verdict -> {
          assertThat(verdict.met()).isFalse();
          assertThat(verdict.explainedByStall()).isFalse();
        });
  }

  @Test
  void twoLockHoldersExperiment_staleWriteRejectedByFencing_passes() {
    assertThat(twoHolders(true, 7, 9, true, new FenceOutcome.Rejected(7, 9), "new", "stale").met())
        .isTrue();
  }

  @Test
  void twoLockHoldersExperiment_failsUnlessOnlyTheUnfencedCopyTakesTheStaleWrite() {
    FenceOutcome refused = new FenceOutcome.Rejected(7, 9);
    assertThat(twoHolders(false, 7, 9, true, refused, "new", "stale").met()).isFalse();
    assertThat(twoHolders(true, 9, 7, true, new FenceOutcome.Rejected(9, 7), "new", "stale").met())
        .isFalse();
    assertThat(twoHolders(true, 7, 9, false, refused, "new", "stale").met()).isFalse();
    assertThat(twoHolders(true, 7, 9, true, new FenceOutcome.Accepted(7), "new", "stale").met())
        .isFalse();
    assertThat(twoHolders(true, 7, 9, true, refused, "stale", "stale").met()).isFalse();
    assertThat(twoHolders(true, 7, 9, true, refused, "new", "new").met())
        .as("the unfenced twin has to lose an update, or nothing was shown")
        .isFalse();
  }

  private static Verdict twoHolders(
      boolean both,
      long old,
      long next,
      boolean accepted,
      FenceOutcome late,
      String fenced,
      String unfenced) {
    return Verdicts.twoHolders(both, old, next, accepted, late, fenced, unfenced);
  }

  @Test
  void redlockServerLossExperiment_passesIfAMajorityKeepsTheLockAndAMinorityRefusesInTime() {
    assertThat(Verdicts.redlockServerLoss(true, LeaseOutcome.RELEASED, 7, 9, 1000, 5000).met())
        .isTrue();
  }

  @Test
  void redlockServerLossExperiment_failsOnALostLockALowerTokenOrAMissingOrLateRefusal() {
    assertThat(Verdicts.redlockServerLoss(false, LeaseOutcome.RELEASED, 7, 9, 1000, 5000).met())
        .isFalse();
    assertThat(Verdicts.redlockServerLoss(true, LeaseOutcome.EXPIRED, 7, 9, 1000, 5000).met())
        .isFalse();
    assertThat(Verdicts.redlockServerLoss(true, LeaseOutcome.RELEASED, 9, 7, 1000, 5000).met())
        .isFalse();
    assertThat(Verdicts.redlockServerLoss(true, LeaseOutcome.RELEASED, 7, 9, -1, 5000).met())
        .isFalse();
    assertThat(Verdicts.redlockServerLoss(true, LeaseOutcome.RELEASED, 7, 9, 5001, 5000).met())
        .isFalse();
  }

  @Test
  void customExperiment_twoLoadsInsteadOfOne_failsButIsAttributedToAPossibleProcessPause() {
    List<WorkerMessage.ReadResult> readResults =
        List.of(new WorkerMessage.ReadResult(1, 2, 7, 1, null));
    assertThat(Verdicts.customExperiment(1, 1, readResults, "later", 0))
        .isEqualTo(new Verdict(true, false, "1 load; 1 of 1 read answered; 0 outdated values"));
    assertThat(Verdicts.customExperiment(2, 1, readResults, "later", 0))
        .isEqualTo(new Verdict(false, true, "2 loads; 1 of 1 read answered; 0 outdated values"));
  }

  @Test
  void customExperiment_callerWithoutAValueOrWithAnOutdatedOne_fails() {
    List<WorkerMessage.ReadResult> gaveUp =
        List.of(new WorkerMessage.ReadResult(1, 2, 0, 0, "later"));
    assertThat(Verdicts.customExperiment(1, 1, gaveUp, "later", 0))
        .isEqualTo(
            new Verdict(
                false, "1 load; 0 of 1 read answered, 1 given a retry time; 0 outdated values"));
    assertThat(Verdicts.customExperiment(1, 1, gaveUp, "other", 0).met()).isFalse();
    assertThat(Verdicts.customExperiment(1, 1, answers(1), "later", 1).met()).isFalse();
  }

  @Test
  void customLockExperiment_twoConcurrentHolders_fails() {
    Load first = new Load(0, 1, 0, 0, 100, false);
    assertThat(Verdicts.customLock(List.of(first, new Load(1, 2, 100, 100, 200, false))).met())
        .isTrue();
    assertThat(Verdicts.customLock(List.of(first, new Load(1, 2, 99, 99, 200, false))).met())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1,10,true,false", "2,10,false,true", "1,9,false,false", "2,9,false,false"})
  void handWrittenLockExperiments_expectOneLoadWithALongTtlMoreWithAShortTtlAndAllAnswered(
      int loads, int answered, boolean longLock, boolean shortLock) {
    assertThat(Verdicts.recipe(10, loads, answered).met()).isEqualTo(longLock);
    assertThat(Verdicts.recipeShortLock(10, loads, answered).met()).isEqualTo(shortLock);
  }
}
