/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the soak test's checks on made-up histories of reads, waits, lookups and updates. */
final class ChecksTest {
  private static long ms(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private static FreshnessCheck.Read read(long startNanos, long version) {
    return new FreshnessCheck.Read("0", 1, ms(startNanos), ms(startNanos + 5), version);
  }

  private static final List<FreshnessCheck.Invalidation> TO_SEVEN =
      List.of(
          new FreshnessCheck.Invalidation(6, ms(50), ms(60)),
          new FreshnessCheck.Invalidation(7, ms(100), ms(120)));

  @Test
  void freshness_oldValueAfterTheInvalidationReturned_isAViolation() {
    assertThat(FreshnessCheck.check(read(121, 6), TO_SEVEN, List.of()))
        .singleElement()
        .satisfies(found -> {
          assertThat(found.expected()).contains("version 7");
          assertThat(found.actual()).isEqualTo("version 6");
        });
  }

  @Test
  void freshness_readBeforeTheInvalidationOrOfANewValue_isNoViolation() {
    assertThat(FreshnessCheck.check(read(119, 6), TO_SEVEN, List.of())).isEmpty();
    assertThat(FreshnessCheck.check(read(121, 7), TO_SEVEN, List.of())).isEmpty();
    assertThat(FreshnessCheck.check(read(121, 8), TO_SEVEN, List.of())).isEmpty();
    assertThat(FreshnessCheck.check(read(119, 5), TO_SEVEN, List.of())).hasSize(1);
  }

  @Test
  void freshness_readAfterPossibleRedisDataLoss_isNotChecked() {
    assertThat(
            FreshnessCheck.check(read(500, 6), TO_SEVEN, List.of(new Interval(ms(200), ms(300)))))
        .isEmpty();
    assertThat(
            FreshnessCheck.check(read(500, 6), TO_SEVEN, List.of(new Interval(ms(600), ms(700)))))
        .hasSize(1);
  }

  @Test
  void callExceedingTheTimeLimit_isAViolationUnlessTheProcessStalled() {
    long cap = Parameters.MAX_CALL_TIME.toMillis();

    assertThat(WaitCheck.check("0", 1, 0, ms(cap), List.of())).isNull();
    assertThat(WaitCheck.check("0", 1, 0, ms(cap + 1), List.of())).isNotNull();
    assertThat(WaitCheck.check("0", 1, 0, ms(cap + 1), List.of(new Interval(ms(-50), ms(1)))))
        .isNull();
    assertThat(WaitCheck.check("0", 1, 0, ms(cap + 100), List.of(new Interval(ms(10), ms(60)))))
        .isNotNull();
  }

  @Test
  void canaryKey_missingAfterAPut_isAViolationUnlessRedisMayHaveLostData() {
    List<Interval> puts = List.of(new Interval(ms(0), ms(10)));
    List<Interval> misses = List.of(new Interval(ms(1000), ms(1001)));

    assertThat(CanaryCheck.check(puts, misses, List.of())).hasSize(1);
    assertThat(CanaryCheck.check(puts, misses, List.of(new Interval(ms(500), ms(600))))).isEmpty();
    assertThat(CanaryCheck.check(List.of(), misses, List.of())).isEmpty();
    assertThat(CanaryCheck.check(List.of(new Interval(ms(1002), ms(1003))), misses, List.of()))
        .isEmpty();
  }

  @Test
  void counter_twoUpdatesToTheSameValue_countAsOneLostUpdate() {
    List<RegisterCheck.Update> updates =
        List.of(
            new RegisterCheck.Update(10, 1, 1),
            new RegisterCheck.Update(12, 2, 2),
            new RegisterCheck.Update(11, 2, 3));

    assertThat(RegisterCheck.countLost(updates, 2)).isEqualTo(1);
    assertThat(RegisterCheck.check(0, updates, 2))
        .extracting(Violation::description)
        .anySatisfy(what -> assertThat(what).contains("lost updates"))
        .anySatisfy(what -> assertThat(what).contains("smaller token"));
  }

  @Test
  void counter_finalValueBelowTheLastUpdate_countsAsALostUpdate() {
    List<RegisterCheck.Update> updates =
        List.of(new RegisterCheck.Update(10, 1, 1), new RegisterCheck.Update(11, 2, 2));

    assertThat(RegisterCheck.countLost(updates, 2)).isZero();
    assertThat(RegisterCheck.countLost(updates, RegisterCheck.UNKNOWN)).isZero();
    assertThat(RegisterCheck.countLost(updates, 1)).isEqualTo(1);
    assertThat(RegisterCheck.check(0, updates, 2)).isEmpty();
  }

  @Test
  void counter_unacknowledgedUpdate_doesNotHideALostUpdate() {
    List<RegisterCheck.Update> updates =
        List.of(
            new RegisterCheck.Update(10, 1, 1),
            new RegisterCheck.Update(12, 3, 2),
            new RegisterCheck.Update(13, 3, 3));

    assertThat(RegisterCheck.countLost(updates, 3)).isEqualTo(1);
  }
}
