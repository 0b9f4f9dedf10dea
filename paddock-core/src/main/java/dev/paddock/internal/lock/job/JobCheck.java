/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.lock.job.Finding.Abandoned;
import dev.paddock.internal.lock.job.Finding.Missed;
import dev.paddock.internal.lock.job.JobRecord.Outcome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** One check of a job's record: the rules that decide what is reported. It sends no command. */
final class JobCheck {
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
    List<String> signs = new ArrayList<>(record.unfinished());
    signs.add(record.toString());
    Missed gap = record.gap();
    if (gap != null) {
      signs.add(gap.toString());
    }
    return signs;
  }

  /** Returns whether it matters who holds the job's lock. */
  boolean needsLock() {
    return record.outcome() == Outcome.RUNNING && isUnchanged();
  }

  private boolean isUnchanged() {
    return confirmed.contains(record.toString());
  }

  /**
   * Fills {@link #findings}, and returns the record that marks them as reported.
   *
   * @param lockToken the token that holds the job's lock, or 0
   * @param missedUpTo the time of the latest tick that can count as missed
   */
  JobRecord judge(long lockToken, Instant missedUpTo) {
    boolean unchanged = isUnchanged();
    if (record.outcome() == Outcome.RUNNING && unchanged && lockToken != record.token()) {
      abandon();
    }
    if (record.outcome() != Outcome.RUNNING) {
      judgeNextTick(missedUpTo, unchanged);
    }
    judgeReplacedRecords();
    return record;
  }

  private void abandon() {
    report(new Abandoned(record.describeRun()));
    Instant start = requireNonNull(record.start());
    Instant covered = job.latestTick(start, record.next().minusMillis(1));
    Instant own = record.isCatchUp() ? null : record.tick();
    boolean coversLaterTick = covered.isAfter(start) && !covered.equals(record.tick());
    record =
        record.edit(draft -> {
          draft.outcome = Outcome.ABANDONED;
          draft.owed = coversLaterTick ? covered : own;
        });
  }

  private void judgeNextTick(Instant missedUpTo, boolean unchanged) {
    Instant first = record.next();
    if (!record.schedule().equals(job.schedule())) {
      record =
          record.edit(draft -> {
            draft.schedule = job.schedule();
            draft.next = job.firstTickFreeAfter(now);
            draft.owed = null;
          });
    } else if (unchanged && !first.isAfter(missedUpTo)) {
      Instant last = job.latestTick(first, missedUpTo);
      report(new Missed(first, last));
      record =
          record.edit(draft -> {
            draft.next = job.nextTick().apply(last);
            draft.owed = last;
          });
    }
  }

  private void judgeReplacedRecords() {
    for (String run : record.unfinished()) {
      if (confirmed.contains(run)) {
        reportReplaced(new Abandoned(run));
        record = record.withoutUnfinished(run);
      }
    }
    Missed gap = record.gap();
    // An unfinished run could still turn out to cover the gap.
    if (gap != null && confirmed.contains(gap.toString()) && record.unfinished().isEmpty()) {
      reportReplaced(gap);
      record = record.edit(draft -> draft.gap = null);
    }
  }

  /** The finding is older than the last run, so it is no problem if that has succeeded. */
  private void reportReplaced(Finding finding) {
    if (record.outcome() == Outcome.SUCCEEDED) {
      findings.add(finding);
    } else {
      report(finding);
    }
  }

  private void report(Finding finding) {
    findings.add(finding);
    record = record.edit(draft -> draft.problem = finding.problem());
  }
}
