/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.lock.job.JobRecord.Outcome;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JobRecordTest {
  private static final String SMALLEST =
      "job=jobs.report\nlock=report\nnext=2027-03-01T03:00:00Z\noutcome=new\nschedule=@daily Z";

  @Test
  void edit_keepsEveryField_includingThoseOfANewerVersion() {
    String text =
        """
        alive=2027-03-01T03:00:01Z
        catchUp=true
        end=2027-03-01T03:00:02.500Z
        future=a=b
        gapFirst=2027-03-01T03:00:03Z
        gapLast=2027-03-01T03:00:04Z
        holder=host:1
        job=jobs.report
        lastSuccess=2027-03-01T03:00:05Z
        lock=report
        next=2027-03-01T03:00:06Z
        outcome=unknown
        owed=2027-03-01T03:00:07Z
        problem=missed
        report=-8
        schedule=@daily Z
        start=2027-03-01T03:00:09Z
        tick=2027-03-01T03:00:10Z
        token=11
        unfinished=one\ttwo
        witness=\
        """;
    JobRecord record = JobRecord.parse(text).orElseThrow();

    assertThat(record.unknownFields()).containsOnlyKeys("future");
    assertThat(record.edit(draft -> draft.outcome = Outcome.FAILED))
        .hasToString(text.replace("=unknown", "=failed"));
  }

  @Test
  void lineBreakInAValue_addsNoField() {
    JobRecord record =
        JobRecord.parse(SMALLEST).orElseThrow().edit(draft -> draft.holder = "a\ntoken=1");

    assertThat(JobRecord.parse(record.toString()).orElseThrow())
        .extracting(JobRecord::holder, JobRecord::token)
        .containsExactly("a token=1", 0L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"next=soon", "owed=", "token=x", "outcome=odd", "problem=odd", "outcome=running"})
  void damagedField_makesTheTextNoRecord(String line) {
    assertThat(JobRecord.parse(SMALLEST + "\n" + line)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"job=", "lock=", "next=", "outcome=", "schedule="})
  void missingField_makesTheTextNoRecord(String field) {
    assertThat(JobRecord.parse(SMALLEST.replace(field, "other="))).isEmpty();
  }
}
