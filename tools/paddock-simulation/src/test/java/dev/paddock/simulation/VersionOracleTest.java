/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** What is asked of reads, and what is not. */
final class VersionOracleTest {
  private final VersionOracle oracle = new VersionOracle();

  @Test
  void floor_invalidateReturned_isItsVersion() {
    oracle.change();
    VersionOracle.WriteStart begun = oracle.begin();
    oracle.change();
    assertThat(oracle.minVersion()).isZero();
    oracle.onWriteSucceeded(begun);
    assertThat(oracle.minVersion()).isEqualTo(2);
  }

  @Test
  void floor_putUnderWay_isNoHigherThanWhatItBrings() {
    VersionOracle.WriteStart put = oracle.beginPut();
    oracle.change();
    oracle.onWriteSucceeded(oracle.begin());
    assertThat(oracle.minVersion()).isEqualTo(1);
    oracle.onWriteSucceeded(put);
    oracle.onWriteSucceeded(oracle.begin());
    assertThat(oracle.minVersion()).isEqualTo(2);
  }

  @Test
  void floor_putsAtTheSameTime_isThatOfTheOlder() {
    oracle.change();
    VersionOracle.WriteStart older = oracle.beginPut();
    oracle.change();
    VersionOracle.WriteStart newer = oracle.beginPut();
    oracle.onWriteSucceeded(older);
    oracle.onWriteSucceeded(newer);
    assertThat(oracle.minVersion()).isEqualTo(2);
  }

  @Test
  void floor_serverSetBack_beginsAnewWithWhatBeganAfterIt() {
    oracle.change();
    VersionOracle.WriteStart before = oracle.begin();
    oracle.onRollback();
    oracle.onWriteSucceeded(before);
    assertThat(oracle.minVersion()).isZero();
    oracle.onWriteSucceeded(oracle.begin());
    assertThat(oracle.minVersion()).isEqualTo(2);
  }
}
