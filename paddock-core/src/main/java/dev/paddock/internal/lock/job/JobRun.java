/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import static dev.paddock.internal.lock.job.CronJob.later;

import dev.paddock.internal.lock.job.Finding.Missed;
import dev.paddock.internal.lock.job.JobRecord.Draft;
import dev.paddock.internal.lock.job.JobRecord.Outcome;
import dev.paddock.internal.lock.job.JobRecord.Problem;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of a cron job in this process, and what it adds to the job's record. Thread-safe. */
final class JobRun {
  private static final int MAX_UNFINISHED = 16;

  private record State(Outcome outcome, @Nullable Instant end) {}

  final long token;
  private final CronJob job;
  private final String holder;
  private final @Nullable Firing firing;
  private final Instant start;
  private volatile State state = new State(Outcome.RUNNING, null);

  /** Whether the store has had this run's end, or a later run. */
  private volatile boolean stored;

  JobRun(CronJob job, long token, String holder, @Nullable Firing firing, Instant start) {
    this.job = job;
    this.token = token;
    this.holder = holder;
    this.firing = firing;
    this.start = start;
  }

  void end(Outcome outcome, Instant now) {
    state = new State(outcome, now);
  }

  String describe() {
    return JobRecord.describeRun(start, holder);
  }

  boolean hasEnded() {
    return state.end() != null;
  }

  void noteStored(JobRecord record) {
    if (hasEnded() && !isMissingFrom(record)) {
      stored = true;
    }
  }

  private boolean isMissingFrom(JobRecord record) {
    return record.token() < token || (record.token() == token && record.end() == null);
  }

  /**
   * Adds this run to a record. Repeating that changes nothing once the run has ended, so it also
   * repairs a record from which Redis has lost the last writes.
   */
  JobRecord addTo(JobRecord record, Instant now) {
    State current = state;
    Outcome outcome = current.outcome();
    Instant end = current.end();
    Instant next =
        job.firstTickFreeAfter(later(end == null ? now : end, start.plus(job.minimumHold())));
    return record
        .withoutUnfinished(describe())
        .edit(draft -> {
          draft.gap = uncovered(draft.gap, next);
          if (end != null && outcome == Outcome.SUCCEEDED) {
            draft.lastSuccess = draft.lastSuccess == null ? end : later(end, draft.lastSuccess);
          }
          if (isMissingFrom(record)) {
            // A store that has lost this run has also lost the runs before it, so they prove
            // nothing.
            if (record.token() < token && !stored) {
              keepUnfinished(record, draft);
              keepGap(record, draft);
            }
            draft.next =
                record.schedule().equals(job.schedule()) ? later(next, record.next()) : next;
            draft.problem = problemAfter(outcome, record);
            replaceLastRun(draft, current, now);
          }
        });
  }

  /** Returns what is left of a gap without the ticks from this run's start until {@code next}. */
  private @Nullable Missed uncovered(@Nullable Missed gap, Instant next) {
    if (gap == null || start.isAfter(gap.first()) || !next.isAfter(gap.first())) {
      return gap;
    }
    return next.isAfter(gap.last()) ? null : new Missed(next, gap.last());
  }

  private void replaceLastRun(Draft draft, State current, Instant now) {
    draft.schedule = job.schedule();
    draft.outcome = current.outcome();
    draft.token = token;
    draft.holder = holder;
    draft.tick = firing == null ? null : firing.tick();
    draft.isCatchUp = firing != null && firing.isCatchUp();
    draft.start = start;
    draft.alive = current.end() == null ? now : null;
    draft.end = current.end();
    draft.owed = null;
  }

  private static @Nullable Problem problemAfter(Outcome outcome, JobRecord record) {
    return switch (outcome) {
      case SUCCEEDED -> null;
      case FAILED -> Problem.FAILED;
      case ABANDONED -> Problem.ABANDONED;
      case NEW, UNKNOWN, RUNNING -> record.problem();
    };
  }

  /** Leaves a run without an end to the check, because its instance may still write that. */
  private static void keepUnfinished(JobRecord replaced, Draft draft) {
    if (replaced.outcome() == Outcome.RUNNING && draft.unfinished.size() < MAX_UNFINISHED) {
      draft.unfinished =
          Stream.concat(draft.unfinished.stream(), Stream.of(replaced.describeRun())).toList();
    }
  }

  /** Leaves the overdue ticks before this run to the check, as their runs may still be written. */
  private void keepGap(JobRecord replaced, Draft draft) {
    Instant first = replaced.next();
    if (!replaced.schedule().equals(job.schedule()) || first.isAfter(job.missedUpTo(start))) {
      return;
    }
    Instant ownTick = firing == null ? job.latestTick(first, start) : firing.tick();
    if (ownTick.isAfter(first)) {
      draft.gap =
          new Missed(
              draft.gap == null ? first : draft.gap.first(),
              job.latestTick(first, ownTick.minusMillis(1)));
    }
  }
}
