/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OutboxReportTest {
  @ParameterizedTest
  @CsvSource({
    "10000,0,4,900,true",
    "9999,0,4,900,false",
    "10000,1,4,900,false",
    "10000,0,0,900,false",
    "10000,0,4,,false"
  })
  void report_passesOnlyIfTheOutboxFixesStaleKeysInTimeAndTheRunWithoutItLeavesSome(
      long updates, int stale, int control, Long cleanAfter, boolean passed) {
    OutboxReport report =
        OutboxReport.of(
            1,
            "PostgreSQL",
            List.of(new OutboxReport.Round("kill", updates, stale, control, cleanAfter)));

    assertThat(report.passed()).isEqualTo(passed);
    assertThat(report.table()).contains(passed ? "Passed" : "Failed");
  }
}
