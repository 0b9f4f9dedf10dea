/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.internal.lock.job.JobRecord;
import dev.paddock.internal.lock.job.JobRecord.Outcome;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the last release and this version with the same cron job on one Redis. */
final class JobRollingUpgradeIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private ReleasedProcess<JobOperations> startRelease(String cron) throws Exception {
    return new ReleasedProcess<>(JobOperations.class, redis.uri(), "released", cron);
  }

  private JobRecord awaitRecord(Duration limit, Predicate<JobRecord> condition) {
    return await()
        .atMost(limit)
        .until(
            () ->
                JobRecord.parse(
                        Objects.toString(redis.console().text("GET", JobApplication.RECORD_KEY)))
                    .filter(condition),
            Optional::isPresent)
        .orElseThrow();
  }

  private JobRecord awaitSuccess(Duration limit, String holder) {
    return awaitRecord(
        limit, record -> record.outcome() == Outcome.SUCCEEDED && holder.equals(record.holder()));
  }

  /** A version that saw another schedule in the record would keep starting it afresh. */
  @Test
  void runsOfBothVersions_shareOneRecord_whichKeepsItsScheduleAndWitness() throws Exception {
    String cron = "0 0 0 29 2 *";
    try (var released = startRelease(cron);
        var current = new JobApplication(redis.uri(), "current", cron)) {
      current.run();
      JobRecord first = awaitSuccess(TIMEOUT, "current");
      released.operations().run();
      JobRecord second = awaitSuccess(TIMEOUT, "released");
      current.run();
      JobRecord third = awaitSuccess(TIMEOUT, "current");

      assertThat(first.witness()).isNotNull().isNotEqualTo("none");
      assertThat(second)
          .extracting(JobRecord::schedule, JobRecord::next, JobRecord::witness)
          .containsExactly(first.schedule(), first.next(), first.witness());
      assertThat(second.unknownFields()).isEmpty();
      assertThat(third.lastSuccess()).isAfter(second.lastSuccess());
      assertThat(third.unfinished()).isEmpty();
    }
  }

  @Test
  @Tag("full")
  @Timeout(600)
  void runOfTheLastRelease_thatIsKilled_isCaughtUpOnceByThisVersion() throws Exception {
    Duration startup = Duration.ofSeconds(75);
    Instant tick = Instant.now().plus(startup).truncatedTo(ChronoUnit.SECONDS);
    String cron =
        DateTimeFormatter.ofPattern("s m H '* * *'", Locale.ROOT)
            .format(tick.atZone(ZoneOffset.UTC));
    try (var released = startRelease(cron)) {
      released.operations().hang();
      awaitRecord(startup.plus(TIMEOUT), record -> record.outcome() == Outcome.RUNNING);
    }

    try (var first = new JobApplication(redis.uri(), "current", cron);
        var second = new JobApplication(redis.uri(), "current", cron)) {
      JobRecord record = awaitSuccess(Duration.ofMinutes(4), "current");

      assertThat(record.tick()).isEqualTo(tick);
      assertThat(record.owed()).isNull();
      assertThat(first.runs() + second.runs()).isIn("10", "01");
    }
  }
}
