/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import dev.paddock.internal.lock.job.Finding.Missed;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What all instances know about one cron job: its last run, its next tick and its current problem.
 *
 * @param lock the name of the job's lock, including any prefix
 * @param job the job's {@code bean.method}
 * @param schedule the cron expressions and their zones
 * @param next the first tick that no run has covered, and that has not been reported as missed
 * @param token the store's fencing token of the last run, or 0
 * @param holder the label of the instance that started the last run
 * @param tick the tick that the last run claimed, or null if it was a manual call
 * @param isCatchUp whether the last run caught up on a missed or abandoned tick
 * @param alive when a run that has not ended last showed that it is alive
 * @param lastSuccess when the last successful run ended
 * @param owed the reported tick that may still be caught up
 * @param witness the server process on which the record was last up to date, or null if only a
 *     version without this field has written it
 * @param report a random number that tells the last report from the same one by another instance
 * @param unfinished describes the runs that a later run replaced before they ended, oldest first
 * @param gap the overdue ticks before the last run, until a check has judged them
 * @param unknownFields the fields of a newer version, which are kept
 */
public record JobRecord(
    String lock,
    String job,
    String schedule,
    Instant next,
    Outcome outcome,
    @Nullable Problem problem,
    long token,
    @Nullable String holder,
    @Nullable Instant tick,
    boolean isCatchUp,
    @Nullable Instant start,
    @Nullable Instant alive,
    @Nullable Instant end,
    @Nullable Instant lastSuccess,
    @Nullable Instant owed,
    @Nullable String witness,
    long report,
    List<String> unfinished,
    @Nullable Missed gap,
    Map<String, String> unknownFields) {

  /** The state of a job's last run. */
  public enum Outcome {
    /** No run has been seen yet. */
    NEW,
    /** Only older versions write this, for a tick that was claimed without a record. */
    UNKNOWN,
    RUNNING,
    SUCCEEDED,
    FAILED,
    ABANDONED
  }

  /** Why a job needs attention, until one of its runs succeeds. */
  public enum Problem {
    ABANDONED,
    MISSED,
    FAILED
  }

  private static final String NO_WITNESS = "none";

  /** Parses a stored record. Returns empty if the text is not one. */
  public static Optional<JobRecord> parse(String text) {
    return JobRecordFormat.parse(text);
  }

  /**
   * Returns whether a run that is missing from this record has really not happened. That is so if
   * the record has been up to date on this server process, which cannot have rolled it back since.
   * A record from before there were witnesses is believed by the first instance that reads it.
   */
  boolean isWitnessedOn(String server) {
    return witness == null || witness.equals(server);
  }

  /**
   * Returns this record as it must be stored on a server process. Another process's witness is
   * removed, because that process could become the primary again after it has copied this one.
   */
  JobRecord seenOn(String server, boolean isUpToDate) {
    JobRecord believed = isWitnessedOn(server) ? this : withoutWitness();
    return isUpToDate || isWitnessedOn(server)
        ? believed.edit(draft -> draft.witness = server)
        : believed;
  }

  /** Returns a copy from which nothing is caught up, by any version. */
  JobRecord withoutWitness() {
    return edit(draft -> {
      draft.witness = NO_WITNESS;
      draft.owed = null;
    });
  }

  JobRecord withoutUnfinished(String run) {
    return edit(
        draft -> draft.unfinished = unfinished.stream().filter(each -> !each.equals(run)).toList());
  }

  String describeRun() {
    return describeRun(start, holder);
  }

  static String describeRun(@Nullable Instant start, @Nullable String holder) {
    return (start + " on " + holder).replaceAll("\\s", " ");
  }

  /** Returns a copy with some changes. */
  JobRecord edit(Consumer<Draft> changes) {
    Draft draft = new Draft(lock, job, schedule, next);
    draft.outcome = outcome;
    draft.problem = problem;
    draft.token = token;
    draft.holder = holder;
    draft.tick = tick;
    draft.isCatchUp = isCatchUp;
    draft.start = start;
    draft.alive = alive;
    draft.end = end;
    draft.lastSuccess = lastSuccess;
    draft.owed = owed;
    draft.witness = witness;
    draft.report = report;
    draft.unfinished = unfinished;
    draft.gap = gap;
    draft.unknownFields = unknownFields;
    changes.accept(draft);
    return draft.build();
  }

  /** Returns the stored form. */
  @Override
  public String toString() {
    return JobRecordFormat.format(this);
  }

  /** A record that is being made or changed. It begins as that of a job which has never run. */
  static final class Draft {
    private final String lock;
    private final String job;
    String schedule;
    Instant next;
    Outcome outcome = Outcome.NEW;
    @Nullable Problem problem;
    long token;
    @Nullable String holder;
    @Nullable Instant tick;
    boolean isCatchUp;
    @Nullable Instant start;
    @Nullable Instant alive;
    @Nullable Instant end;
    @Nullable Instant lastSuccess;
    @Nullable Instant owed;
    @Nullable String witness;
    long report;
    List<String> unfinished = List.of();
    @Nullable Missed gap;
    Map<String, String> unknownFields = Collections.emptyMap();

    Draft(String lock, String job, String schedule, Instant next) {
      this.lock = lock;
      this.job = job;
      this.schedule = schedule;
      this.next = next;
    }

    JobRecord build() {
      return new JobRecord(
          lock,
          job,
          schedule,
          next,
          outcome,
          problem,
          token,
          holder,
          tick,
          isCatchUp,
          start,
          alive,
          end,
          lastSuccess,
          owed,
          witness,
          report,
          List.copyOf(unfinished),
          gap,
          Collections.unmodifiableMap(new TreeMap<>(unknownFields)));
    }
  }
}
