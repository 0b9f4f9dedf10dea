/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.toSet;

import dev.paddock.Lease;
import dev.paddock.internal.lock.JobStore;
import dev.paddock.internal.lock.TickClaim;
import dev.paddock.internal.lock.job.JobRecord.Outcome;
import dev.paddock.internal.lock.job.JobRecorder.Stored;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One instance's watch over a cron job, which reports abandoned runs and missed ticks. Thread-safe.
 *
 * <p>A run writes its start and its end to the job's {@link JobRecord}. Every 30 seconds, each
 * instance reads the record, adds what is missing about its own runs, and applies the rules of
 * {@link JobCheck}. That also refreshes a running job's record, and repeats a write that failed.
 *
 * <p>An instance believes only what it has seen in four checks in a row. After an outage, that
 * gives the others 90 seconds to write what they have done. It reports a finding only if it is the
 * first to mark that in the record, or cannot tell. A check never takes the job's lock, because
 * that could make a real tick skip.
 *
 * <p>A report needs only a record that lacks a run, but a catch-up also needs a {@linkplain
 * JobRecord#isWitnessedOn witness}. An instance whose {@link Timer} is off reports nothing, and
 * removes the witness from an overdue record, because that tick may have been left out on purpose.
 *
 * <p>A catch-up is an ordinary call of the job. Under the job's lock, it reads the record again and
 * claims its tick. A missed tick has its usual lease, so a late instance cannot run it too. An
 * abandoned tick has a second lease, and a catch-up that is abandoned is not repeated.
 */
public final class JobWatch {
  /** The state of the scheduler's own timer for the job, on this instance. */
  public enum Timer {
    /** It is set for one of the job's ticks. */
    SET,
    /** It has a call that is running, or is waiting for a thread. */
    DUE,
    /** It is cancelled, paused, or set for a time that is not one of the job's ticks. */
    OFF
  }

  static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final int CHECKS_TO_CONFIRM = 4;

  /** How long a tick may wait for the scheduler's thread, which may be busy or may hang. */
  private static final Duration MAX_QUEUE_TIME = Duration.ofHours(1);

  /** The longest time for which a job waits for a write of its record. */
  private static final Duration MAX_DELAY = Duration.ofMillis(500);

  private final CronJob job;
  private final JobWatchGroup group;
  private final JobStore store;
  private final JobRecorder recorder;
  private final Supplier<Timer> timer;
  private final Consumer<Finding> reporter;
  private final Function<Firing, CompletableFuture<?>> caller;
  private volatile boolean catchingUp;
  private volatile boolean stopped;
  private volatile boolean wasOff;
  private volatile Environment.Timer nextCheck = () -> {};

  /** How many checks in a row have seen each of the record's signs. Checks never overlap. */
  private volatile Map<String, Integer> sightings = Collections.emptyMap();

  /**
   * Creates a watch that has not started.
   *
   * @param caller calls the job without blocking, and completes once that call has returned
   */
  public JobWatch(
      CronJob job,
      JobWatchGroup group,
      Supplier<Timer> timer,
      Consumer<Finding> reporter,
      Function<Firing, CompletableFuture<?>> caller) {
    this.job = job;
    this.group = group;
    this.store = group.store;
    this.recorder = new JobRecorder(job, store);
    this.timer = timer;
    this.wasOff = job.schedule().isEmpty();
    this.reporter = reporter;
    this.caller = caller;
  }

  /** Starts the checks in the background. Call this when the job's schedule starts. */
  public void start() {
    checkAfter(group.nextOffset());
  }

  /** Stops the checks. From now on, a run that fails counts as abandoned. */
  public void stop() {
    stopped = true;
    nextCheck.cancel();
    group.clearFailure(this);
  }

  /** Returns the record as this instance last saw it, or null. */
  public @Nullable JobRecord record() {
    return recorder.lastSeen();
  }

  /** Records a run that has its lock. A call that claims no tick has no firing. */
  public Run begin(Lease lease, @Nullable Firing firing) {
    return new Run(recorder.addRun(lease, firing));
  }

  /** A run that has begun. Its futures complete within half a second, and never fail. */
  public final class Run {
    /** Completes when the start is recorded. A crash before that goes unnoticed. */
    public final CompletableFuture<?> recorded;

    private final JobRun run;

    private Run(JobRun run) {
      this.run = run;
      this.recorded = writeRuns();
    }

    /** Records the end. Call this on the thread that ran the job, whose interrupt it reads. */
    public CompletableFuture<?> end(boolean failed) {
      if (failed && stopped) {
        // The shutdown has probably interrupted the run, or closed what it needs.
        return completedFuture(false);
      }
      if (stopped && Thread.currentThread().isInterrupted()) {
        // Only the job knows whether it has done its work, so it is reported but not caught up.
        run.end(Outcome.ABANDONED, recorder.now());
        reporter.accept(new Finding.Abandoned(run.describe()));
      } else {
        run.end(failed ? Outcome.FAILED : Outcome.SUCCEEDED, recorder.now());
      }
      return writeRuns();
    }
  }

  private CompletableFuture<?> writeRuns() {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    try {
      Environment.Timer limit =
          store.environment().schedule(() -> done.complete(false), MAX_DELAY.toNanos());
      var _ =
          recorder
              .writeRuns()
              .whenComplete((stored, error) -> {
                limit.cancel();
                done.complete(error == null);
                noteResult(error);
              });
    } catch (RuntimeException e) {
      done.complete(false);
      noteResult(e);
    }
    return done;
  }

  private void noteResult(@Nullable Throwable error) {
    if (error != null) {
      group.noteFailure(this, job, error);
    }
    // A stopped watch has no check that could end its part in an outage.
    if (error == null || stopped) {
      group.clearFailure(this);
    }
  }

  private void checkAfter(Duration delay) {
    try {
      nextCheck = store.environment().schedule(this::check, delay.toNanos());
    } catch (RejectedExecutionException lockIsClosed) {
      stopped = true;
    }
    if (stopped) {
      nextCheck.cancel();
    }
  }

  private void check() {
    String kind = store.kindWithoutRecords();
    if (kind != null) {
      // The store was not open at startup, or the watch would not have begun.
      group.warn(job + " is not watched, and cannot catch up: the lock store is " + kind);
      return;
    }
    var _ =
        recorder
            .refresh()
            .thenComposeAsync(this::judge, store.executor())
            .whenCompleteAsync((_, error) -> endCheck(error), store.executor());
  }

  private void endCheck(@Nullable Throwable error) {
    if (error != null) {
      sightings = Collections.emptyMap();
    }
    if (!stopped) {
      checkAfter(INTERVAL);
      // A context that is stopped may also have stopped its connections.
      noteResult(timer.get() == Timer.OFF ? null : error);
    }
  }

  private CompletableFuture<?> judge(Stored stored) {
    Timer state = timer.get();
    if (stopped) {
      return completedFuture(false);
    }
    if (state == Timer.OFF) {
      return abstain(stored);
    }
    wasOff = false;
    Instant now = recorder.now();
    JobCheck check =
        new JobCheck(job, stored.record(), now, confirm(JobCheck.signs(stored.record())));
    Instant missedUpTo = job.missedUpTo(state == Timer.DUE ? now.minus(MAX_QUEUE_TIME) : now);
    // After a restart, Redis shows a dead run's lock as held until somebody asks for it.
    boolean needsLock = check.needsLock() && stored.isWitnessed();
    return (needsLock ? store.currentToken(job.lock()) : completedFuture(0L))
        .thenComposeAsync(
            lockToken -> {
              JobRecord judged = check.judge(lockToken, missedUpTo);
              return save(
                      stored,
                      stored.isWitnessed() ? judged : judged.withoutWitness(),
                      check.findings)
                  .thenCompose(saved -> saved ? catchUp(judged, stored) : completedFuture(false));
            },
            store.executor());
  }

  /** Reports nothing, and keeps a tick that has passed meanwhile from being caught up. */
  private CompletableFuture<?> abstain(Stored stored) {
    if (!wasOff) {
      group.warn(
          job + " is not watched while its timer is cancelled, paused or set for another time");
    }
    wasOff = true;
    sightings = Collections.emptyMap();
    JobRecord record = stored.record();
    return record.next().isAfter(recorder.now())
        ? completedFuture(false)
        : save(stored, record.withoutWitness(), List.of());
  }

  private Set<String> confirm(List<String> signs) {
    Map<String, Integer> counts = new HashMap<>();
    for (String sign : signs) {
      counts.put(sign, Math.min(CHECKS_TO_CONFIRM, sightings.getOrDefault(sign, 0) + 1));
    }
    sightings = counts;
    return signs.stream()
        .filter(sign -> counts.getOrDefault(sign, 0) == CHECKS_TO_CONFIRM)
        .collect(toSet());
  }

  private CompletableFuture<Boolean> save(Stored stored, JobRecord judged, List<Finding> findings) {
    if (stored.exists() && judged.equals(stored.record())) {
      return completedFuture(true);
    }
    JobRecord marked =
        findings.isEmpty()
            ? judged
            : judged.edit(draft -> draft.report = store.environment().randomLong());
    return recorder
        .replace(stored, marked)
        .whenCompleteAsync(
            (saved, error) -> {
              if (error != null || saved) {
                findings.forEach(reporter);
              }
            },
            store.executor());
  }

  /** Returns whether the latest tick may be caught up now, without disturbing the next. */
  private boolean isOwed(JobRecord record) {
    Instant tick = record.owed();
    Instant now = recorder.now();
    return tick != null
        && !stopped
        && timer.get() == Timer.SET
        && record.schedule().equals(job.schedule())
        && job.catchUpWithin().isPositive()
        && now.isBefore(tick.plus(job.catchUpWithin()))
        && now.plus(INTERVAL).plus(job.minimumHold()).isBefore(job.nextTick().apply(tick));
  }

  private CompletableFuture<Boolean> catchUp(JobRecord judged, Stored stored) {
    Instant tick = judged.owed();
    if (tick == null || !isOwed(judged) || catchingUp) {
      return completedFuture(false);
    }
    if (!stored.isWitnessed()) {
      group.warn(
          job
              + " does not catch up on its tick at "
              + tick
              + ": Redis has restarted or failed over, so it may have lost the run, or an instance"
              + " had the job switched off");
      return completedFuture(false);
    }
    String lease = job.tickLease().apply(tick + (tick.equals(judged.tick()) ? "@again" : ""));
    // A call that cannot claim the tick would only keep others out of the job's lock.
    return store
        .currentToken(lease)
        .thenCompose(token -> token == 0 ? store.currentToken(job.lock()) : completedFuture(token))
        .thenApplyAsync(token -> token == 0 && call(tick, lease), store.executor());
  }

  private boolean call(Instant tick, String lease) {
    catchingUp = true;
    // As for any tick, the lease lasts until the next one, but for at most a day.
    Instant expiry =
        Collections.min(List.of(job.nextTick().apply(tick), tick.plus(Duration.ofDays(1))));
    TickClaim claim =
        TickClaim.forCatchUp(
            lease,
            () -> Duration.between(recorder.now(), expiry),
            () -> recorder.read().thenApply(read -> isStillOwed(tick, read)));
    var _ =
        completedFuture(new Firing(tick, true, claim))
            .thenCompose(caller::apply)
            .whenComplete((result, error) -> catchingUp = false);
    return true;
  }

  private boolean isStillOwed(Instant tick, Stored stored) {
    return stored.isWitnessed() && tick.equals(stored.record().owed()) && isOwed(stored.record());
  }
}
