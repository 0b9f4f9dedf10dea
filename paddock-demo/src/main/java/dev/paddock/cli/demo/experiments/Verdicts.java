/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static dev.paddock.cli.demo.experiments.Words.count;
import static dev.paddock.cli.demo.experiments.Words.share;
import static java.util.stream.Collectors.joining;

import dev.paddock.FenceOutcome;
import dev.paddock.LeaseOutcome;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.Settings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The pass criteria of the experiments. They also hold on slow machines, as long as starting all
 * the callers takes much less time than one load.
 */
public final class Verdicts {
  static final int MIN_UNPROTECTED_LOAD_PERCENT = 80;

  /** Added to time limits to allow for a busy machine. */
  static final long TIME_LIMIT_SLACK_MILLIS = 3000;

  /** Allows for Redis rounding times to milliseconds. */
  private static final long ROUNDING_TOLERANCE_MICROS = 2000;

  private Verdicts() {}

  static int minUnprotectedLoads(int callers) {
    return (callers * MIN_UNPROTECTED_LOAD_PERCENT + 99) / 100;
  }

  static Verdict unprotected(int callers, int loads) {
    boolean met = loads >= minUnprotectedLoads(callers);
    return new Verdict(met, !met, count(loads, "load") + " for " + callers + " callers");
  }

  static Verdict inProcess(int processes, int loads, int mostInOneProcess) {
    return new Verdict(
        loads == processes && mostInOneProcess == 1,
        loads < processes,
        count(loads, "load") + ", at most " + mostInOneProcess + " in a process");
  }

  static Verdict checkThenSet(int loads) {
    return new Verdict(loads > 1, loads == 1, count(loads, "load") + " under one lock");
  }

  static Verdict recipe(int callers, int loads, int answered) {
    return new Verdict(loads == 1 && answered == callers, describeLoads(callers, loads, answered));
  }

  static Verdict recipeShortLock(int callers, int loads, int answered) {
    boolean safe = answered == callers;
    return new Verdict(
        loads > 1 && safe, loads == 1 && safe, describeLoads(callers, loads, answered));
  }

  private static String describeLoads(int callers, int loads, int answered) {
    return count(loads, "load") + "; " + share(answered, callers, "caller") + " answered";
  }

  static Verdict setnxThenExpire(long lockTtlMillis, int answered, int callers, long patience) {
    String lock =
        lockTtlMillis == -1
            ? "lock without TTL"
            : lockTtlMillis == -2 ? "lock gone" : "lock ends in " + lockTtlMillis + " ms";
    return new Verdict(
        lockTtlMillis == -1 && answered == 0,
        lock + "; " + answered + " of " + callers + " callers got a value in " + patience + " ms");
  }

  /** Returns the most times that the lock can be granted if every holder lets it expire. */
  static int maxLockGrants(List<Load> loads, long leaseMillis) {
    if (loads.isEmpty()) {
      return 0;
    }
    long firstMicros = loads.stream().mapToLong(Load::requestedMicros).min().orElseThrow();
    long lastMicros = loads.stream().mapToLong(Load::beganMicros).max().orElseThrow();
    return (int) ((lastMicros - firstMicros) / (leaseMillis * 1000)) + 1;
  }

  /** Returns how many loads can overlap if the lock is never released before it expires. */
  static int maxConcurrentHolders(List<Load> loads, long leaseMillis) {
    return (int) (longestLoadMicros(loads) / (leaseMillis * 1000)) + 1;
  }

  private static long longestLoadMicros(List<Load> loads) {
    return loads.stream().mapToLong(Load::elapsedSinceRequestMicros).max().orElse(0);
  }

  static Verdict plainDel(List<Load> loads, long leaseMillis) {
    int bound = maxLockGrants(loads, leaseMillis);
    return new Verdict(
        loads.size() > bound,
        count(loads.size(), "load")
            + " in the time of "
            + count(bound, "lease")
            + "; "
            + Statistics.peakConcurrency(loads)
            + " concurrent");
  }

  static Verdict tokenRelease(List<Load> loads, long leaseMillis) {
    int locks = maxLockGrants(loads, leaseMillis);
    int overlap = maxConcurrentHolders(loads, leaseMillis);
    return new Verdict(
        !loads.isEmpty() && loads.size() <= locks && Statistics.peakConcurrency(loads) <= overlap,
        count(loads.size(), "load")
            + " in the time of "
            + count(locks, "lease")
            + "; "
            + Statistics.peakConcurrency(loads)
            + " concurrent, where the longest load ("
            + TimeUnit.MICROSECONDS.toMillis(longestLoadMicros(loads))
            + " ms) allows "
            + overlap);
  }

  static Verdict paddockWait(
      int callers, int loads, List<WorkerMessage.ReadResult> readResults, long renewals) {
    int answered = Statistics.countWithValue(readResults);
    boolean safe = answered == callers;
    return new Verdict(
        loads == 1 && safe,
        loads > 1 && safe,
        count(loads, "load")
            + ", lease renewed "
            + (renewals == 1 ? "once" : renewals + " times")
            + "; "
            + share(answered, callers, "caller")
            + " answered");
  }

  static Verdict paddockStale(
      int callers,
      int loads,
      int staleAnswers,
      List<WorkerMessage.ReadResult> readResults,
      long waited) {
    int answered = Statistics.countWithValue(readResults);
    boolean safe = waited == 0 && answered == callers && staleAnswers > 0;
    return new Verdict(
        loads == 1 && safe,
        loads > 1 && safe,
        count(loads, "load")
            + "; "
            + share(staleAnswers, callers, "caller")
            + " got the stale value, and "
            + (answered - staleAnswers)
            + " a fresh one; "
            + waited
            + " waited");
  }

  static long maxWaitAfterKillMillis(Settings settings) {
    return settings.leaseMillis() + settings.loadMillis() + TIME_LIMIT_SLACK_MILLIS;
  }

  static Verdict paddockKilledHolder(
      int survivors,
      List<Load> loads,
      List<WorkerMessage.ReadResult> readResults,
      long lastMillis,
      long limit) {
    int answered = Statistics.countWithValue(readResults);
    boolean safe = answered == survivors && lastMillis <= limit;
    return new Verdict(
        loads.size() == 2 && safe,
        loads.size() > 2 && safe,
        count(loads.size(), "load")
            + "; "
            + answered
            + " of "
            + survivors
            + " survivors answered, the last "
            + lastMillis
            + " ms after the kill");
  }

  /**
   * Checks both runs of {@link PausedHolder}.
   *
   * @param fillAfterNewer the outcome of the paused holder's fill after the newer value was stored
   * @param fillBeforeNewer its outcome while the newer load was still running
   * @param newestStored whether both runs ended with the newest value stored
   * @param older the number of later reads that did not return the newest value
   */
  static Verdict paddockPausedHolder(
      int loads, String fillAfterNewer, String fillBeforeNewer, boolean newestStored, int older) {
    boolean safe = newestStored && older == 0;
    return new Verdict(
        fillAfterNewer.equals("SUPERSEDED") && fillBeforeNewer.equals("STORED_LATE") && safe,
        loads > 4 && safe,
        "the late result was "
            + Words.ofFill(fillAfterNewer)
            + " when it came second, and "
            + Words.ofFill(fillBeforeNewer)
            + " when it came first; "
            + (newestStored ? "the newest" : "an older")
            + " value is in the cache; "
            + count(older, "later read")
            + " got an older one");
  }

  static Verdict paddockInvalidated(
      int outdated, int readResults, int recipeOutdated, int recipeAnswers, List<String> fills) {
    boolean safe = outdated == 0 && recipeOutdated > 0;
    // The first load after the invalidation is repeated if a caller arrives during it.
    int expectedFills = fills.contains("DISCARDED") ? 3 : 2;
    return new Verdict(
        safe
            && Collections.frequency(fills, "INVALIDATED") == 1
            && Collections.frequency(fills, "STORED") == 1
            && fills.size() == expectedFills,
        safe && fills.size() > expectedFills,
        share(outdated, readResults, "read")
            + " got the old value; results were "
            + fills.stream().map(Words::ofFill).collect(joining(", then "))
            + "; in the hand-written cache, "
            + share(recipeOutdated, recipeAnswers, "read")
            + " got the old value");
  }

  static Verdict paddockRepeatedInvalidation(
      int outdated, int readResults, int errors, int invalidations, long stored, boolean present) {
    return new Verdict(
        outdated == 0 && errors == 0 && readResults > 0 && stored == 0 && !present,
        share(outdated, readResults, "read")
            + " got an outdated value, "
            + count(errors, "error")
            + ", "
            + count(invalidations, "invalidation")
            + "; "
            + (stored == 0 && !present ? "nothing stored" : count(stored, "result") + " stored"));
  }

  static Verdict paddockSlotMigration(
      int reads,
      int loads,
      List<WorkerMessage.ReadResult> readResults,
      boolean stored,
      boolean arrived) {
    int answered = Statistics.countWithValue(readResults);
    boolean safe = answered == reads && stored && arrived;
    return new Verdict(
        loads == 1 && safe,
        loads > 1 && safe,
        count(loads, "load")
            + "; "
            + share(answered, reads, "read")
            + " (two for each caller) answered; the value is "
            + (stored ? "stored" : "not stored")
            + ", "
            + (arrived ? "" : "not ")
            + "at the new master");
  }

  /**
   * Checks the reads during and after a failover.
   *
   * @param callers the number of callers in each of the two rounds
   * @param outdated the number of reads that returned an invalidated value
   * @param reconnectMillis how long the workers took to reach the new primary; reported but not
   *     checked
   */
  static Verdict paddockFailover(
      int callers,
      List<Load> loads,
      List<WorkerMessage.ReadResult> readResults,
      int loadsAfter,
      List<WorkerMessage.ReadResult> answersAfter,
      int outdated,
      long reconnectMillis) {
    int answered = Statistics.countWithValue(readResults);
    int answeredAfter = Statistics.countWithValue(answersAfter);
    int together = Statistics.peakConcurrencyPerProcess(loads);
    boolean safe =
        answered == callers && answeredAfter == callers && together == 1 && outdated == 0;
    return new Verdict(
        // The second round follows an invalidation, so its late callers share a second load.
        (loadsAfter == 1 || loadsAfter == 2) && safe,
        loadsAfter > 2 && safe,
        share(answered, callers, "caller")
            + " answered with "
            + count(loads.size(), "load")
            + ", at most "
            + together
            + " concurrent per process; reached the new master after "
            + reconnectMillis
            + " ms, then "
            + answeredAfter
            + " of "
            + callers
            + " with "
            + count(loadsAfter, "load")
            + (outdated == 0 ? "" : "; " + count(outdated, "outdated value")));
  }

  static Verdict customLock(List<Load> loads) {
    int most = Statistics.peakConcurrency(loads);
    return new Verdict(
        most == 1, most > 1, count(loads.size(), "load") + ", " + most + " concurrent");
  }

  /**
   * Checks a {@link CustomExperiment}.
   *
   * @param allowed the maximum number of loads
   * @param retryLater the name of the exception that tells callers when to retry
   * @param outdated the number of reads that returned an invalidated value
   */
  static Verdict customExperiment(
      int loads,
      int allowed,
      List<WorkerMessage.ReadResult> readResults,
      String retryLater,
      int outdated) {
    int answered = Statistics.countWithValue(readResults);
    int later = (int) readResults.stream().filter(a -> retryLater.equals(a.error())).count();
    boolean safe = answered == readResults.size() && !readResults.isEmpty() && outdated == 0;
    return new Verdict(
        loads <= allowed && safe,
        loads > allowed && safe,
        count(loads, "load")
            + "; "
            + share(answered, readResults.size(), "read")
            + " answered"
            + (later == 0 ? "" : ", " + later + " given a retry time")
            + "; "
            + count(outdated, "outdated value"));
  }

  /**
   * Checks that fencing rejected the older of two lease holders.
   *
   * @param both whether both leases were valid at the same time
   * @param accepted whether the fence accepted the new holder's write
   * @param late the outcome of the old holder's later write
   * @param fenced the final value of the fenced key
   * @param unfenced the final value of the unfenced key
   */
  static Verdict twoHolders(
      boolean both,
      long oldToken,
      long newToken,
      boolean accepted,
      FenceOutcome late,
      String fenced,
      String unfenced) {
    return new Verdict(
        both
            && newToken > oldToken
            && accepted
            && late.equals(new FenceOutcome.Rejected(oldToken, newToken))
            && fenced.equals("new")
            && unfenced.equals("stale"),
        (both ? "2 holders" : "1 holder")
            + ", token "
            + (newToken > oldToken ? "greater by " + (newToken - oldToken) : "not greater")
            + "; late write "
            + (late.accepted() ? "accepted" : "refused")
            + "; fenced value "
            + fenced
            + ", unfenced "
            + unfenced);
  }

  /**
   * Checks a Redlock lease while servers fail.
   *
   * @param kept whether the lease stayed valid and exclusive on the remaining majority
   * @param refusedMillis how long an acquire took to fail without a majority; negative if it
   *     succeeded
   */
  static Verdict redlockServerLoss(
      boolean kept,
      LeaseOutcome outcome,
      long oldToken,
      long newToken,
      long refusedMillis,
      long limitMillis) {
    return new Verdict(
        kept
            && outcome == LeaseOutcome.RELEASED
            && newToken > oldToken
            && refusedMillis >= 0
            && refusedMillis <= limitMillis,
        (kept ? "held and renewed by 3 of 5 servers" : "lost with 3 of 5 servers left")
            + ", then "
            + Words.ofRelease(outcome)
            + "; next token "
            + (newToken > oldToken ? "greater" : "not greater")
            + "; with 2 of 5 "
            + (refusedMillis < 0 ? "granted" : "refused after " + refusedMillis + " ms"));
  }

  /** When a load started, relative to the failed load before it. */
  enum RetryTiming {
    AFTER_BACKOFF,
    DURING_BACKOFF,
    /** The load started while the failing load still ran, which implies a lost lease. */
    OVERLAPPING
  }

  /** Classifies each load that followed a failed one. The loads must be in start order. */
  static Set<RetryTiming> retryTimings(List<Load> loads, long coolDownMillis) {
    Set<RetryTiming> found = EnumSet.noneOf(RetryTiming.class);
    for (int i = 1; i < loads.size(); i++) {
      if (loads.get(i - 1).failed()) {
        long pauseMicros = loads.get(i).beganMicros() - loads.get(i - 1).endedMicros();
        found.add(
            pauseMicros < 0
                ? RetryTiming.OVERLAPPING
                : pauseMicros + ROUNDING_TOLERANCE_MICROS < coolDownMillis * 1000
                    ? RetryTiming.DURING_BACKOFF
                    : RetryTiming.AFTER_BACKOFF);
      }
    }
    return found;
  }

  /**
   * Checks the {@link FailingSource} experiment.
   *
   * <p>A load that loses its lease starts no backoff, and lets another load begin. That one may
   * still be running when the source recovers, so that some reads get a fresh value early.
   *
   * @param cold the reads made while the cache was empty
   * @param staleExpected the number of reads made while it held a stale value
   * @param stale how many of those returned the stale value
   * @param early how many of those returned a fresh value instead
   * @param recovered the number of reads, in both caches, that got a fresh value after recovery
   * @param loads the loads of each cache
   * @param lostLeases how many loads reported that they had lost their lease
   */
  static Verdict paddockFailingSource(
      int callers,
      List<WorkerMessage.ReadResult> cold,
      int staleExpected,
      int stale,
      int early,
      int recovered,
      List<List<Load>> loads,
      long lostLeases,
      long coolDownMillis) {
    int failures =
        (int)
            cold.stream().filter(a -> "dev.paddock.LoadFailedException".equals(a.error())).count();
    Set<RetryTiming> next = EnumSet.noneOf(RetryTiming.class);
    loads.forEach(ofCell -> next.addAll(retryTimings(ofCell, coolDownMillis)));
    boolean apart = !next.contains(RetryTiming.DURING_BACKOFF);
    boolean alone = !next.contains(RetryTiming.OVERLAPPING);
    boolean served =
        failures == callers
            && stale + early == staleExpected
            && staleExpected > 0
            && recovered == 2 * callers;
    List<String> parts = new ArrayList<>();
    parts.add(share(failures, callers, "caller") + " got an error while the cache was empty");
    parts.add(share(stale, staleExpected, "later read") + " got the stale value");
    parts.add(
        apart && alone
            ? "backoff respected"
            : alone ? "a load during the failure backoff" : "a load overlapping a failing one");
    parts.add(
        "after recovery, "
            + share(recovered, 2L * callers, "read")
            + " (two for each caller) got a fresh value");
    boolean met = served && early == 0 && apart && alone;
    boolean lapsed = lostLeases > 0 || !alone;
    return new Verdict(met, !met && served && lapsed, String.join("; ", parts));
  }

  public static String retriedRemark(int run) {
    return "run "
        + run
        + "; "
        + (run == 2 ? "the first does" : "those before do")
        + " not count, as the machine was too busy";
  }

  /** Returns the remark for an experiment that stalled in every attempt. */
  public static String inconclusiveRemark(int runs, long millis) {
    return "inconclusive, the machine is too busy: a process stalled in each of "
        + runs
        + " runs, in the last for "
        + millis
        + " ms";
  }
}
