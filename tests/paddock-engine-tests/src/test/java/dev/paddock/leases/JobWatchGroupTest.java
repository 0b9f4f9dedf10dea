/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.lock.JobStore;
import dev.paddock.internal.lock.job.CronJob;
import dev.paddock.internal.lock.job.JobWatch;
import dev.paddock.internal.lock.job.JobWatchGroup;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what the watches of many hourly jobs send and log, in virtual time. */
@Tag("ci")
final class JobWatchGroupTest {
  private final LeaseFleet fleet = new LeaseFleet();
  private final JobWatchGroup group =
      new JobWatchGroup(JobStore.of(fleet.node("node").lock).orElseThrow());
  private final Logger logger = Logger.getLogger("dev.paddock");
  private final List<String> warnings = new ArrayList<>();

  JobWatchGroupTest() {
    fleet.env.setWallMillis(Instant.parse("2027-03-01T03:01:00Z").toEpochMilli());
    logger.setFilter(
        line -> !(line.getMessage().startsWith("The job") && warnings.add(line.getMessage())));
  }

  @AfterEach
  void restoreLog() {
    logger.setFilter(null);
  }

  private JobWatch watch(String name) {
    CronJob job =
        new CronJob(
            name,
            name,
            "hourly",
            time -> time.truncatedTo(ChronoUnit.HOURS).plus(1, ChronoUnit.HOURS),
            tick -> name + "@" + tick,
            ZERO,
            ZERO,
            ZERO);
    JobWatch watch =
        new JobWatch(job, group, () -> JobWatch.Timer.SET, _ -> {}, _ -> completedFuture(false));
    watch.start();
    return watch;
  }

  private void watchMany(int jobs) {
    for (int i = 0; i < jobs; i++) {
      watch("job" + i);
    }
  }

  private void loseRequestsFor(Duration outage) {
    fleet.fate("JOB_RECORD", RequestFate.LOST_REQUEST);
    fleet.env.advance(outage);
    fleet.allDelivered();
  }

  @Test
  void checks_areSpreadOverTheirInterval() {
    watchMany(600);
    fleet.env.advance(ofSeconds(31));
    Map<Long, Integer> checksBySecond = new HashMap<>();
    fleet.redis.setInterceptor(_ -> {
      checksBySecond.merge(fleet.env.wallMillis() / 1_000, 1, Integer::sum);
      return RequestFate.DELIVERED;
    });

    fleet.env.advance(ofSeconds(30));

    assertThat(checksBySecond.values()).hasSizeBetween(30, 31).allMatch(checks -> checks <= 22);
  }

  @Test
  void eachOutage_isLoggedOnce() {
    watchMany(100);
    fleet.env.advance(ofSeconds(30));

    loseRequestsFor(ofSeconds(100));
    fleet.env.advance(ofMinutes(1));
    assertThat(warnings).singleElement().asString().contains("its record cannot be kept up");
    loseRequestsFor(ofSeconds(40));
    assertThat(warnings).hasSize(2);
  }

  @Test
  void refusedWrites_areLoggedOnce_althoughOtherJobsOnlyRead() {
    watchMany(10);
    fleet.env.advance(ofSeconds(30));
    fleet.redis.setOutOfMemory(true);

    watch("new");
    fleet.env.advance(ofMinutes(5));

    assertThat(warnings).hasSize(1);
  }

  @Test
  void watchThatStopsDuringAnOutage_doesNotHideTheNext() {
    watch("kept");
    JobWatch replaced = watch("replaced");
    loseRequestsFor(ofSeconds(40));

    replaced.stop();
    fleet.env.advance(ofMinutes(1));
    loseRequestsFor(ofSeconds(40));

    assertThat(warnings).hasSize(2);
  }
}
