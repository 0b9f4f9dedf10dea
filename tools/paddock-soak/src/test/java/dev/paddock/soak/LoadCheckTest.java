/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests that the soak test's load check reports unnecessary loads, and no others. */
final class LoadCheckTest {
  private static final long TTL = Parameters.TIME_TO_LIVE.toMillis();
  private static final LoadCheck.UnleasedLoadCauses NONE = (worker, from, to) -> false;

  private static long ms(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private static LoadCheck.Load load(
      String worker, long startNanos, boolean leased, @Nullable String fill) {
    LoadCheck.Load load = new LoadCheck.Load(worker, 1, ms(startNanos), leased);
    load.endNanos = ms(startNanos + 100);
    load.fillOutcome = fill;
    load.fillEndNanos = ms(startNanos + 110);
    return load;
  }

  private static LoadCheck.Load stored(String worker, long startNanos) {
    return load(worker, startNanos, true, "STORED");
  }

  private static List<Violation> check(LoadCheck.Load... loads) {
    return LoadCheck.check(List.of(loads), List.of(), List.of(), NONE).violations();
  }

  @Test
  void check_loadAfterTheValueExpired_isNoViolation() {
    assertThat(check(stored("0", 0), stored("1", 200 + TTL), stored("0", 400 + 2 * TTL))).isEmpty();
  }

  @Test
  void check_discardedLoad_justifiesOneMoreLoad() {
    LoadCheck.Load discarded = load("0", 0, true, "DISCARDED");

    assertThat(check(discarded, stored("1", 120), stored("2", 250)))
        .extracting(Violation::atNanos)
        .containsExactly(ms(250));
  }

  @Test
  void check_twoConcurrentLoads_isAViolation() {
    List<Violation> found = check(stored("0", 0), stored("1", 50));

    assertThat(found).hasSize(1);
    assertThat(found.get(0).atNanos()).isEqualTo(ms(50));
    assertThat(found.get(0).description()).contains("worker 1").contains("without a reason");
  }

  @Test
  void check_loadWhileTheValueIsFresh_isAViolation() {
    assertThat(check(stored("0", 0), stored("1", TTL / 2))).hasSize(1);
  }

  @Test
  void check_twoLoadsForOneInvalidation_flagsTheSecond() {
    List<LoadCheck.Reason> once = List.of(new LoadCheck.Reason("invalidated", ms(300), ms(310)));

    assertThat(
            LoadCheck.check(
                    List.of(stored("0", 0), stored("1", 320), stored("2", 330)),
                    once,
                    List.of(),
                    NONE)
                .violations())
        .extracting(Violation::atNanos)
        .containsExactly(ms(330));
  }

  @Test
  void check_invalidationBeforeThePreviousLoad_doesNotJustifyAnotherLoad() {
    List<LoadCheck.Reason> early = List.of(new LoadCheck.Reason("invalidated", ms(100), ms(110)));

    assertThat(
            LoadCheck.check(List.of(stored("0", 200), stored("1", 500)), early, List.of(), NONE)
                .violations())
        .hasSize(1);
  }

  @Test
  void check_loadAfterALostLease_isNoViolation() {
    LoadCheck.Load lost = stored("0", 0);
    lost.leaseLostNanos = ms(2000);
    lost.endNanos = ms(2100);
    lost.fillEndNanos = ms(2110);

    assertThat(check(lost, stored("1", 1100))).isEmpty();
    assertThat(check(lost, stored("1", 1100), stored("2", 1150))).hasSize(1);
  }

  @Test
  void check_loadAfterAFailedKilledOrDiscardedLoad_isNoViolation() {
    LoadCheck.Load failed = load("0", 0, true, null);
    failed.failed = true;
    LoadCheck.Load killed = new LoadCheck.Load("1", 1, ms(500), true);

    assertThat(check(failed, killed, stored("2", 1600))).isEmpty();
    assertThat(check(load("0", 0, true, "INVALIDATED"), stored("1", 150))).isEmpty();
    assertThat(check(load("0", 0, true, "UNKNOWN"), stored("1", 150))).isEmpty();
  }

  @Test
  void check_loadWithoutALease_isAViolationUnlessItsWorkerReportedWhyItHadNone() {
    LoadCheck.Load unleased = load("1", 50, false, null);

    assertThat(
            LoadCheck.check(List.of(stored("0", 0), unleased), List.of(), List.of(), NONE)
                .violations())
        .singleElement()
        .satisfies(found -> assertThat(found.description()).contains("without a lease"));
    assertThat(
            LoadCheck.check(
                    List.of(stored("0", 0), unleased),
                    List.of(),
                    List.of(),
                    (worker, from, to) -> worker.equals("1"))
                .violations())
        .isEmpty();
  }

  @Test
  void check_loadsDuringPossibleRedisDataLoss_areSkipped() {
    LoadCheck.Outcome outcome =
        LoadCheck.check(
            List.of(stored("0", 0), stored("1", 50), stored("2", 5000), stored("0", 5010)),
            List.of(),
            List.of(new Interval(ms(20), ms(300))),
            NONE);

    assertThat(outcome.skipped()).isEqualTo(2);
    assertThat(outcome.violations()).extracting(Violation::atNanos).containsExactly(ms(5010));
  }
}
