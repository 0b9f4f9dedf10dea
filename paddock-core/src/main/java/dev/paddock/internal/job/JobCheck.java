/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.job;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.job.Finding.Abandoned;
import dev.paddock.internal.job.Finding.Missed;
import dev.paddock.internal.job.JobRecord.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One check of a job's record: the rules that decide what is reported. It sends no command. The
 * caller inspects the {@link #ticksInQuestion} and the lock, and then calls {@link #judge}.
 */
final class JobCheck {
  /** A run without a record may end at any time until the next check, which can be late. */
  private static final Duration UNSEEN_TIME = JobWatch.INTERVAL.multipliedBy(2);

  final List<Finding> findings = new ArrayList<>();
  private final CronJob job;
  private final Instant now;
  private final Set<String> confirmed;
  private JobRecord record;

  /** The set has those of the record's {@link #signs} that enough checks in a row have seen. */
  JobCheck(CronJob job, JobRecord record, Instant now, Set<String> confirmed) {
    this.job = job;
    this.record = record;
    this.now = now;
    this.confirmed = confirmed;
  }

  /** Returns the texts that show a problem if they stay the same. */
  static List<String> signs(JobRecord record) {
    return Stream.concat(Stream.of(record.toString()), record.unfinished().stream()).toList();
  }

  /** Returns whether it matters who holds the job's lock. */
  boolean needsLock() {
    return record.outcome() == Outcome.RUNNING
        ? isUnchanged()
        : record.next().isBefore(now.plus(UNSEEN_TIME));
  }

  /** Returns the ticks whose leases would show that an instance has run them without a record. */
  List<Instant> ticksInQuestion() {
    List<Instant> ticks = new ArrayList<>(dueTicks());
    Missed gap = record.gap();
    if (gap != null) {
      ticks.addAll(List.of(gap.first(), gap.last()));
    }
    return ticks.stream().distinct().toList();
  }

  /** Returns the latest and the first tick that is due. The leases between them add little. */
  private List<Instant> dueTicks() {
    Instant first = record.next();
    return first.isAfter(now) ? List.of() : List.of(job.latestTick(first, now), first);
  }

  private boolean isUnchanged() {
    return confirmed.contains(record.toString());
  }

  /**
   * Fills {@link #findings}, and returns the record that marks them as reported.
   *
   * @param lockToken the token that holds the job's lock, or 0
   * @param claimed those of the ticks in question that have a lease
   */
  JobRecord judge(long lockToken, Set<Instant> claimed) {
    boolean unchanged = isUnchanged();
    if (record.outcome() == Outcome.RUNNING && unchanged && lockToken != record.token()) {
      abandon();
    }
    if (record.outcome() != Outcome.RUNNING) {
      judgeNextTick(lockToken, claimed, unchanged);
    }
    judgeReplacedRecords(claimed);
    return record;
  }

  private void abandon() {
    report(new Abandoned(record.describeRun()));
    Instant start = requireNonNull(record.start());
    Instant covered = job.latestTick(start, record.next().minusMillis(1));
    Instant own = record.isCatchUp() ? null : record.tick();
    boolean coversLaterTick = covered.isAfter(start) && !covered.equals(record.tick());
    record =
        record.with("outcome", Outcome.ABANDONED).with("owed", coversLaterTick ? covered : own);
  }

  private void judgeNextTick(long lockToken, Set<Instant> claimed, boolean unchanged) {
    if (!record.schedule().equals(job.schedule())) {
      record =
          record
              .with("schedule", job.schedule())
              .with("next", job.firstTickFreeAfter(now))
              .with("owed", null);
      return;
    }
    dueTicks().stream()
        .filter(claimed::contains)
        .findFirst()
        .ifPresent(tick ->
            record =
                record
                    .withoutRun(Outcome.UNKNOWN)
                    .with("tick", tick)
                    .with("token", Math.max(lockToken, record.token()))
                    .with("next", job.firstTickFreeAfter(now)));
    Instant first = record.next();
    // An older version's run covers the ticks that it makes skip. With a wait time, it claims none.
    boolean mayBeOlderRun = lockToken == record.token() || job.waitTime().isPositive();
    if (record.start() == null && lockToken != 0 && mayBeOlderRun) {
      record = record.with("next", job.firstTickFreeAfter(now.plus(UNSEEN_TIME)));
    } else if (unchanged && !first.isAfter(job.missedUpTo(now))) {
      Instant last = job.latestTick(first, job.missedUpTo(now));
      report(new Missed(first, last));
      record = record.with("next", job.nextTick().apply(last)).with("owed", last);
    }
  }

  private void judgeReplacedRecords(Set<Instant> claimed) {
    for (String run : record.unfinished()) {
      if (confirmed.contains(run)) {
        report(new Abandoned(run));
        record = record.withoutUnfinished(run);
      }
    }
    Missed gap = record.gap();
    if (gap != null && (claimed.contains(gap.first()) || claimed.contains(gap.last()))) {
      record = record.withGap(null);
    } else if (gap != null && record.unfinished().isEmpty()) {
      // Until now, an unfinished run could have turned out to cover the gap.
      report(gap);
      record = record.withGap(null);
    }
  }

  private void report(Finding finding) {
    findings.add(finding);
    record = record.with("problem", finding.problem());
  }
}
