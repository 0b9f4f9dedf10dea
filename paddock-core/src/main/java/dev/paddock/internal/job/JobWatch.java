/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.job;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.toSet;

import dev.paddock.Lease;
import dev.paddock.internal.job.JobRecorder.Stored;
import dev.paddock.internal.lease.JobStore;
import dev.paddock.internal.lease.TickClaim;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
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
 * <p>A catch-up is an ordinary call of the job. Under the job's lock, it reads the record again and
 * claims its tick. A missed tick has its usual lease, so a late instance cannot run it too. An
 * abandoned tick has a second lease, and a catch-up that is abandoned is not repeated.
 */
public final class JobWatch {
  static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final int CHECKS_TO_CONFIRM = 4;

  /** The longest time for which a job waits for a write of its record. */
  private static final Duration MAX_DELAY = Duration.ofMillis(500);

  private final CronJob job;
  private final JobStore store;
  private final JobRecorder recorder;
  private final Consumer<Finding> reporter;
  private final Function<Firing, CompletableFuture<?>> caller;
  private final AtomicBoolean catchingUp = new AtomicBoolean();
  private volatile boolean stopped;
  private volatile @Nullable Instant olderRunSeen;
  private volatile Environment.Timer timer = () -> {};

  /** How many checks in a row have seen each of the record's signs. Checks never overlap. */
  private volatile Map<String, Integer> sightings = Collections.emptyMap();

  /**
   * Creates a watch that has not started.
   *
   * @param caller calls the job without blocking, and completes once that call has returned
   */
  public JobWatch(
      CronJob job,
      JobStore store,
      Consumer<Finding> reporter,
      Function<Firing, CompletableFuture<?>> caller) {
    this.job = job;
    this.store = store;
    this.recorder = new JobRecorder(job, store);
    this.reporter = reporter;
    this.caller = caller;
  }

  /** Starts the checks in the background. Call this when the job's schedule starts. */
  public void start() {
    checkAfter(Duration.ZERO);
  }

  /** Stops the checks. From now on, a run that fails counts as abandoned. */
  public void stop() {
    stopped = true;
    timer.cancel();
  }

  /** Returns the record as this instance last saw it, or null. */
  public @Nullable JobRecord record() {
    return recorder.lastSeen();
  }

  /**
   * Notes that a tick was skipped after its wait. An older version claims no tick for a job with a
   * wait time, so only the lock shows that one of its instances is running the job.
   */
  public void onSkipped() {
    if (job.waitTime().isPositive()) {
      var _ =
          store
              .isHeldByOlderVersion(job.lock())
              .thenAccept(older -> {
                if (older) {
                  olderRunSeen = recorder.now();
                }
              });
    }
  }

  private boolean isCoveredByOlderRun(Instant tick) {
    Instant seen = olderRunSeen;
    return seen != null && !tick.isAfter(seen) && tick.isAfter(job.missedUpTo(seen));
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

    public CompletableFuture<?> end(boolean failed) {
      if (failed && stopped) {
        // The shutdown has probably interrupted the run, or closed what it needs.
        return completedFuture(false);
      }
      run.end(failed, recorder.now());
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
                warnOf(error);
              });
    } catch (RuntimeException e) {
      done.complete(false);
      warnOf(e);
    }
    return done;
  }

  private void warnOf(@Nullable Throwable error) {
    if (error != null) {
      recorder.warnOf(error);
    }
  }

  private void checkAfter(Duration delay) {
    try {
      timer = store.environment().schedule(this::check, delay.toNanos());
    } catch (RejectedExecutionException lockIsClosed) {
      stopped = true;
    }
    if (stopped) {
      timer.cancel();
    }
  }

  private void check() {
    String kind = store.kindWithoutRecords();
    if (kind != null) {
      // The store was not open at startup, or the watch would not have begun.
      recorder.warn(job + " is not watched, and cannot catch up: the lock store is " + kind);
      return;
    }
    var _ =
        recorder
            .refresh()
            .thenComposeAsync(this::inspectAndJudge, store.executor())
            .whenComplete((done, error) -> {
              if (error != null) {
                sightings = Collections.emptyMap();
              }
              if (!stopped) {
                warnOf(error);
                checkAfter(INTERVAL);
              }
            });
  }

  private CompletableFuture<Void> inspectAndJudge(Stored stored) {
    JobRecord record = stored.record();
    JobCheck check = new JobCheck(job, record, recorder.now(), confirm(JobCheck.signs(record)));
    Set<Instant> claimed = ConcurrentHashMap.newKeySet();
    CompletableFuture<?> inspected = completedFuture(true);
    for (Instant tick : check.ticksInQuestion()) {
      String lease = job.tickLease().apply(tick.toString());
      inspected =
          inspected
              .thenCompose(_ -> store.currentToken(lease))
              .thenApply(token -> (token != 0 || isCoveredByOlderRun(tick)) && claimed.add(tick));
    }
    // Ask for the lock last, so that it shows the holder of a tick that has just been claimed.
    boolean needsLock = !stored.exists() || check.needsLock() || isOwed(record);
    return inspected
        .thenCompose(_ -> needsLock ? store.currentToken(job.lock()) : completedFuture(0L))
        .thenComposeAsync(
            lockToken -> {
              JobRecord judged =
                  stored.exists()
                      ? check.judge(lockToken, claimed)
                      : record.with("token", lockToken);
              return save(stored, judged, check.findings)
                  .thenAccept(saved -> {
                    if (saved && lockToken == 0 && isOwed(judged)) {
                      catchUp(judged);
                    }
                  });
            },
            store.executor());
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
    // The random number tells this report from the same one by another instance.
    JobRecord marked =
        findings.isEmpty() ? judged : judged.with("report", store.environment().randomLong());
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
        && record.schedule().equals(job.schedule())
        && job.catchUpWithin().isPositive()
        && now.isBefore(tick.plus(job.catchUpWithin()))
        && now.plus(INTERVAL).plus(job.minimumHold()).isBefore(job.nextTick().apply(tick));
  }

  private void catchUp(JobRecord record) {
    Instant tick = record.owed();
    if (tick == null || catchingUp.getAndSet(true)) {
      return;
    }
    String lease = job.tickLease().apply(tick + (tick.equals(record.tick()) ? "@again" : ""));
    // As for any tick, the lease lasts until the next one, but for at most a day.
    Instant expiry =
        Collections.min(List.of(job.nextTick().apply(tick), tick.plus(Duration.ofDays(1))));
    TickClaim claim =
        TickClaim.forCatchUp(
            lease,
            () -> Duration.between(recorder.now(), expiry),
            () -> recorder.read().thenApply(read -> isStillOwed(tick, read.record())));
    var _ =
        completedFuture(new Firing(tick, true, claim))
            .thenCompose(caller::apply)
            .whenComplete((result, error) -> catchingUp.set(false));
  }

  private boolean isStillOwed(Instant tick, JobRecord record) {
    return tick.equals(record.owed()) && isOwed(record);
  }
}
