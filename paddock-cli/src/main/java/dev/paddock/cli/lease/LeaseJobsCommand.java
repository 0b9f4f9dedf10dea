/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.internal.lock.job.JobRecord;
import dev.paddock.internal.lock.job.JobReport;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "jobs",
    description = {"Shows the last run of each @Leased cron job, using SCAN. Changes nothing.", ""},
    footer = {
      "",
      "Examples:",
      "  ./paddock lease jobs --redis redis://localhost:6379",
      "  ./paddock lease jobs --redis redis://node1:6379,node2:6379 --json",
      "",
      "Only a running application detects problems. If all its instances are down, look for a",
      "next tick in the past.",
      "",
      "Exit code: 0 if no job has a problem, 1 if there are no jobs, 2 if a run was abandoned,",
      "missed or failed, 3 if Redis is unreachable, 64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class LeaseJobsCommand implements Callable<Integer> {
  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Mixin private ScanLimitMixin scanLimit = new ScanLimitMixin();

  @Option(names = "--json", description = "print one JSON array instead of text")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    long scanKeys = scanLimit.validate(options);
    options.requireRedis("Paddock keeps no record of jobs on etcd, ZooKeeper or a Redlock");
    return options.run((inspector, terminal) -> {
      LeaseInspector.ScanResult<JobRecord> found = inspector.scanJobs(scanKeys, terminal);
      List<JobRecord> jobs = found.items();
      if (json) {
        terminal.println(Json.write(jobs.stream().map(JobReport::fields).toList()));
      } else if (jobs.isEmpty()) {
        terminal.println("no jobs");
      } else {
        jobs.forEach(job -> print(job, terminal));
      }
      scanLimit.warnIfReached(found, terminal);
      if (jobs.stream().anyMatch(job -> job.problem() != null)) {
        return ExitCodes.FAULT;
      }
      return jobs.isEmpty() ? ExitCodes.NEGATIVE_RESULT : ExitCodes.OK;
    });
  }

  private static void print(JobRecord job, Terminal terminal) {
    String title = job.lock() + " (" + job.job() + "): ";
    switch (job.problem()) {
      case null -> terminal.printStyled(title, "bold", "no problem reported", "");
      case ABANDONED -> terminal.printStyled(title, "fg(red),bold", "a run was abandoned", "");
      case MISSED -> terminal.printStyled(title, "fg(red),bold", "a tick was missed", "");
      case FAILED -> terminal.printStyled(title, "fg(red),bold", "a run failed", "");
    }
    printRow("schedule", job.schedule(), terminal);
    printRow("last run", describeLastRun(job), terminal);
    printRow("  holder", job.holder(), terminal);
    printRow("  tick", describe(job.tick()), terminal);
    printRow("  started", describe(job.start()), terminal);
    printRow("  last seen", describe(job.alive()), terminal);
    printRow("  ended", describe(job.end()), terminal);
    printRow("last success", describe(job.lastSuccess()), terminal);
    printRow("next tick", describe(job.next()), terminal);
  }

  private static String describeLastRun(JobRecord job) {
    return switch (job.outcome()) {
      case NEW -> "none yet";
      case UNKNOWN -> "unknown, because its instance left no record";
      default -> JobReport.word(job.outcome()) + (job.isCatchUp() ? " (catch-up)" : "");
    };
  }

  private static void printRow(String label, @Nullable String value, Terminal terminal) {
    if (value != null) {
      terminal.println("  %-14s%s".formatted(label, value));
    }
  }

  private static @Nullable String describe(@Nullable Instant time) {
    if (time == null) {
      return null;
    }
    Duration age = Duration.between(time, Instant.now());
    // Unlike toMillis(), this conversion cannot overflow on a damaged record.
    String distance = Durations.format(Duration.ofMillis(MILLISECONDS.convert(age.abs())));
    return time.truncatedTo(ChronoUnit.SECONDS)
        + (age.isNegative() ? ", in " + distance : ", " + distance + " ago");
  }
}
