/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Records the workers' messages for one topology and runs the checks on them. Thread-safe. */
final class History {
  /** Reads are checked after this delay, because a paused worker reports its events late. */
  private static final long READ_CHECK_DELAY_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** An invalidation that takes longer than this may have been resent after a reconnect. */
  private static final long RESEND_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A failed put is followed by an invalidation, which may reach Redis up to this much later. */
  private static final long FAILED_PUT_INVALIDATION_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The maximum number of violations to list. Further ones are only counted. */
  private static final int VIOLATIONS_MAX = 50;

  private record Call(String worker, int key, long startNanos, long endNanos, long result) {}

  private final Object lock = new Object();
  private final Map<Integer, List<LoadCheck.Load>> loads = new TreeMap<>();
  private final Map<String, LoadCheck.Load> runningLoads = new HashMap<>();
  private final Map<String, LoadCheck.Load> latestLoads = new HashMap<>();
  private final Map<Integer, List<LoadCheck.Reason>> invalidations = new HashMap<>();
  private final Map<String, Integer> pendingInvalidationIndexByWorker = new HashMap<>();
  private final Map<Integer, List<FreshnessCheck.Invalidation>> ackedInvalidations =
      new HashMap<>();
  private final Map<String, List<Interval>> stalls = new HashMap<>();
  private final Map<String, List<Long>> unleasedLoadCauseTimes = new HashMap<>();
  private final Map<String, NavigableSet<Long>> outageReadTimes = new HashMap<>();
  private final List<Interval> canaryPuts = new ArrayList<>();
  private final List<Interval> failedCanaryPutPeriods = new ArrayList<>();
  private final List<Interval> canaryMisses = new ArrayList<>();
  private final Map<Integer, List<RegisterCheck.Update>> fencedUpdates = new TreeMap<>();
  private final Map<Integer, List<RegisterCheck.Update>> unfencedUpdates = new TreeMap<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private final List<Violation> violations = new ArrayList<>();
  private List<Call> uncheckedCalls = new ArrayList<>();
  private final Set<String> expectedInRecovery = new TreeSet<>();
  private final Set<String> seenInRecovery = new HashSet<>();
  private @Nullable Interval recoveryPeriod;
  private long cutoffNanos = Long.MAX_VALUE;

  /**
   * The periods in which servers may have lost acknowledged writes. An open period ends at
   * Long.MAX_VALUE.
   */
  private final List<Interval> dataLossPeriods = new ArrayList<>();

  /** The periods of data loss or clock jumps, in which values and leases may end unexpectedly. */
  private final List<Interval> unstablePeriods = new ArrayList<>();

  /** Ignores violations after the given time, when the processes were being shut down. */
  void ignoreAfter(long nanos) {
    synchronized (lock) {
      cutoffNanos = Math.min(cutoffNanos, nanos);
    }
  }

  void count(String what, long n) {
    synchronized (lock) {
      counts.merge(what, n, Long::sum);
    }
  }

  final class OpenPeriod {
    private final long startNanos;
    private final List<List<Interval>> periodLists;

    private OpenPeriod(long startNanos, List<List<Interval>> periodLists) {
      this.startNanos = startNanos;
      this.periodLists = periodLists;
      periodLists.forEach(list -> list.add(new Interval(startNanos, Long.MAX_VALUE)));
    }

    void end(long to) {
      synchronized (lock) {
        for (List<Interval> list : periodLists) {
          list.remove(new Interval(startNanos, Long.MAX_VALUE));
          list.add(new Interval(startNanos, to));
        }
      }
    }
  }

  /** Starts a period in which servers may lose acknowledged writes. */
  OpenPeriod startDataLoss(long from) {
    synchronized (lock) {
      return new OpenPeriod(from, List.of(dataLossPeriods, unstablePeriods));
    }
  }

  /** Starts a period in which a wrong server clock may expire values and leases early or late. */
  OpenPeriod startClockJump(long from) {
    synchronized (lock) {
      return new OpenPeriod(from, List.of(unstablePeriods));
    }
  }

  /** Returns whether the worker is currently loading under a lease. */
  boolean isLoading(String worker) {
    synchronized (lock) {
      return runningLoads.entrySet().stream()
          .anyMatch(each -> each.getKey().startsWith(worker + "/") && each.getValue().leased);
    }
  }

  boolean mayLoseDataAt(long now) {
    synchronized (lock) {
      return Interval.anyOverlaps(dataLossPeriods, now, now);
    }
  }

  /** Records the fault-free period at the end of the run, and the events that must occur in it. */
  void expectRecovery(Interval span, Set<String> expected) {
    synchronized (lock) {
      recoveryPeriod = span;
      expectedInRecovery.addAll(expected);
    }
  }

  static String storedValueLabel(int slot) {
    return "value from the store in worker " + slot;
  }

  static String updateLabel(boolean fenced, int register) {
    return "update of " + (fenced ? "fenced" : "unfenced") + " register " + register;
  }

  private void recordRecoveryEvent(long atNanos, String what) {
    if (recoveryPeriod != null && recoveryPeriod.overlaps(atNanos, atNanos)) {
      seenInRecovery.add(what);
    }
  }

  void addViolation(Violation violation) {
    synchronized (lock) {
      add(violation);
    }
  }

  private void add(Violation violation) {
    if (violation.atNanos() < cutoffNanos) {
      counts.merge("violations", 1L, Long::sum);
      if (violations.size() < VIOLATIONS_MAX) {
        violations.add(violation);
      }
    }
  }

  /** Records a worker's message. A replacement worker must have a new name. */
  void record(String worker, WorkerMessage message) {
    synchronized (lock) {
      dispatch(worker, message);
    }
  }

  private void dispatch(String worker, WorkerMessage message) {
    switch (message) {
      case WorkerMessage.Reads reads -> recordReads(worker, reads.rows());
      case WorkerMessage.LoadBegan began -> {
        LoadCheck.Load load =
            new LoadCheck.Load(worker, began.key(), began.atNanos(), began.leased());
        loads.computeIfAbsent(began.key(), key -> new ArrayList<>()).add(load);
        runningLoads.put(worker + "/" + began.load(), load);
        latestLoads.put(worker + "/" + began.key(), load);
        counts.merge("loads", 1L, Long::sum);
      }
      case WorkerMessage.LoadEnded ended -> {
        LoadCheck.Load load = runningLoads.remove(worker + "/" + ended.load());
        if (load != null) {
          load.endNanos = ended.atNanos();
          load.failed = ended.failed();
        }
      }
      case WorkerMessage.FillEnded fill -> {
        LoadCheck.Load load = latestLoads.get(worker + "/" + fill.key());
        if (load != null) {
          load.fillOutcome = fill.outcome();
          load.fillEndNanos = fill.atNanos();
        }
      }
      case WorkerMessage.LeaseLost lost -> {
        LoadCheck.Load load = latestLoads.get(worker + "/" + lost.key());
        if (load != null) {
          load.leaseLostNanos = lost.atNanos();
        }
        // Accept the lost lease as a reason for loading without a lease. If a worker is paused just
        // after it acquires a lease, the lease can expire before the load starts.
        unleasedLoadCauseTimes
            .computeIfAbsent(worker, name -> new ArrayList<>())
            .add(lost.atNanos());
        counts.merge("leasesLost", 1L, Long::sum);
      }
      case WorkerMessage.Invalidating begins -> {
        List<LoadCheck.Reason> all =
            invalidations.computeIfAbsent(begins.key(), key -> new ArrayList<>());
        pendingInvalidationIndexByWorker.put(worker, all.size());
        all.add(new LoadCheck.Reason("invalidated", begins.atNanos(), Long.MAX_VALUE));
      }
      case WorkerMessage.Invalidated invalidated -> recordInvalidation(worker, invalidated);
      case WorkerMessage.Stalled stall ->
          stalls
              .computeIfAbsent(worker, name -> new ArrayList<>())
              .add(new Interval(stall.from(), stall.to()));
      case WorkerMessage.Unprotected cause ->
          unleasedLoadCauseTimes
              .computeIfAbsent(worker, name -> new ArrayList<>())
              .add(cause.atNanos());
      case WorkerMessage.OutageServed served ->
          outageReadTimes
              .computeIfAbsent(worker + "/" + served.key(), key -> new TreeSet<>())
              .add(served.atNanos());
      case WorkerMessage.CanaryPut put -> {
        if (put.acknowledged()) {
          canaryPuts.add(new Interval(put.startNanos(), put.endNanos()));
        } else {
          failedCanaryPutPeriods.add(
              new Interval(
                  put.startNanos(), put.endNanos() + FAILED_PUT_INVALIDATION_WINDOW_NANOS));
        }
      }
      case WorkerMessage.CanaryMissed miss ->
          canaryMisses.add(new Interval(miss.startNanos(), miss.endNanos()));
      case WorkerMessage.RegisterUpdate wrote -> recordWrite(wrote);
      case WorkerMessage.Done done ->
          done.counts().forEach((what, n) -> counts.merge(what, n, Long::sum));
      default -> recordError(worker, message);
    }
  }

  private void recordReads(String worker, long[] rows) {
    for (int i = 0;
        i + WorkerMessage.Reads.ROW_WIDTH <= rows.length;
        i += WorkerMessage.Reads.ROW_WIDTH) {
      uncheckedCalls.add(new Call(worker, (int) rows[i], rows[i + 1], rows[i + 2], rows[i + 3]));
      counts.merge("calls", 1L, Long::sum);
    }
  }

  private void recordInvalidation(String worker, WorkerMessage.Invalidated message) {
    counts.merge("invalidations", 1L, Long::sum);
    List<LoadCheck.Reason> reasons =
        invalidations.computeIfAbsent(message.key(), key -> new ArrayList<>());
    if (!message.acknowledged()
        || message.endNanos() - message.startNanos() > RESEND_THRESHOLD_NANOS) {
      // Allow one more load, because a slow or failed invalidation may have been sent twice.
      reasons.add(
          new LoadCheck.Reason(
              "invalidated again",
              message.startNanos(),
              message.acknowledged() ? message.endNanos() : Long.MAX_VALUE));
    }
    if (!message.acknowledged()) {
      // Leave the invalidation pending, because it may still arrive and cause a load at any time.
      counts.merge("invalidationsUnacknowledged", 1L, Long::sum);
      return;
    }
    Integer index = pendingInvalidationIndexByWorker.remove(worker);
    if (index != null) {
      reasons.set(
          index, new LoadCheck.Reason("invalidated", message.startNanos(), message.endNanos()));
    }
    ackedInvalidations
        .computeIfAbsent(message.key(), key -> new ArrayList<>())
        .add(
            new FreshnessCheck.Invalidation(
                message.version(), message.startNanos(), message.endNanos()));
  }

  private void recordWrite(WorkerMessage.RegisterUpdate wrote) {
    String twin = wrote.fenced() ? "fenced" : "unfenced";
    counts.merge(twin + "." + wrote.outcome(), 1L, Long::sum);
    if (wrote.outcome() == WorkerMessage.WriteOutcome.ACKNOWLEDGED) {
      (wrote.fenced() ? fencedUpdates : unfencedUpdates)
          .computeIfAbsent(wrote.register(), key -> new ArrayList<>())
          .add(new RegisterCheck.Update(wrote.token(), wrote.value(), wrote.atNanos()));
    }
  }

  private void recordError(String worker, WorkerMessage message) {
    if (message instanceof WorkerMessage.UnexpectedResult odd) {
      add(
          new Violation(
              "errors",
              "a call of worker " + worker + " for key " + odd.key() + " had an unexpected result",
              odd.startNanos(),
              "a value, a load failure or a timeout",
              odd.error(),
              keyEvents(odd.key(), odd.startNanos())));
    } else if (message instanceof WorkerMessage.Unreadable unreadable) {
      add(
          new Violation(
              "errors",
              "worker " + worker + " found an unreadable value",
              unreadable.atNanos(),
              "a value that Paddock stored",
              unreadable.reason()));
    } else if (message instanceof WorkerMessage.Failed trouble) {
      add(
          new Violation(
              "errors",
              "worker " + worker + " failed",
              System.nanoTime(),
              "no failure of a worker",
              trouble.message()));
    }
  }

  /** Checks the reads that are old enough for all related messages to have arrived. */
  void checkReads() {
    checkReads(System.nanoTime() - READ_CHECK_DELAY_NANOS);
  }

  private void checkReads(long until) {
    synchronized (lock) {
      List<Call> left = new ArrayList<>();
      for (Call call : uncheckedCalls) {
        if (call.endNanos >= until) {
          left.add(call);
        } else if (call.endNanos < cutoffNanos) {
          check(call);
        }
      }
      uncheckedCalls = left;
      ackedInvalidations.values().forEach(all -> pruneInvalidations(all, until));
    }
  }

  private static void pruneInvalidations(List<FreshnessCheck.Invalidation> all, long until) {
    long newest =
        all.stream()
            .filter(each -> each.endNanos() < until - READ_CHECK_DELAY_NANOS)
            .mapToLong(FreshnessCheck.Invalidation::version)
            .max()
            .orElse(0);
    all.removeIf(
        each -> each.version() < newest && each.endNanos() < until - READ_CHECK_DELAY_NANOS);
  }

  private void check(Call call) {
    Violation wait =
        WaitCheck.check(
            call.worker,
            call.key,
            call.startNanos,
            call.endNanos,
            stalls.getOrDefault(call.worker, List.of()));
    if (wait != null) {
      add(wait.withEvents(keyEvents(call.key, wait.atNanos())));
    }
    if (call.result > 0 && (!WorkerMessage.Reads.isLeased(call.result) || isServedInOutage(call))) {
      // Skip the freshness check, which does not apply to a value that was loaded without a lease
      // or shared within a process during an outage.
      counts.merge("callsNotJudged", 1L, Long::sum);
    } else if (call.result > 0) {
      recordRecoveryEvent(
          call.endNanos,
          storedValueLabel(Integer.parseInt(call.worker.substring(0, call.worker.indexOf('.')))));
      FreshnessCheck.check(
              new FreshnessCheck.Read(
                  call.worker,
                  call.key,
                  call.startNanos,
                  call.endNanos,
                  WorkerMessage.Reads.version(call.result)),
              ackedInvalidations.getOrDefault(call.key, List.of()),
              dataLossPeriods)
          .forEach(found -> add(found.withEvents(keyEvents(call.key, found.atNanos()))));
    }
  }

  private boolean isServedInOutage(Call call) {
    NavigableSet<Long> served = outageReadTimes.get(call.worker + "/" + call.key);
    Long first = served == null ? null : served.ceiling(call.startNanos);
    return first != null && first <= call.endNanos;
  }

  /** Runs the remaining checks after the workers have finished. */
  Findings check(FinalValues lastValues) {
    checkReads(Long.MAX_VALUE);
    synchronized (lock) {
      for (List<LoadCheck.Load> ofKey : loads.values()) {
        LoadCheck.Outcome outcome =
            LoadCheck.check(
                ofKey,
                invalidations.getOrDefault(ofKey.get(0).key, List.of()),
                unstablePeriods,
                this::hasUnleasedLoadCause);
        counts.merge("loadsJudged", (long) outcome.checked(), Long::sum);
        counts.merge("loadsUnleased", (long) outcome.unleased(), Long::sum);
        counts.merge("loadsPassedOver", (long) outcome.skipped(), Long::sum);
        outcome
            .violations()
            .forEach(found -> add(found.withEvents(keyEvents(ofKey.get(0).key, found.atNanos()))));
      }
      List<Interval> without = new ArrayList<>(dataLossPeriods);
      without.addAll(failedCanaryPutPeriods);
      CanaryCheck.check(canaryPuts, canaryMisses, without)
          .forEach(found -> add(found.withEvents(canaryEvents(found.atNanos()))));
      checkRecovery();
      long lostFenced = 0;
      long lostUnfenced = 0;
      for (int register = 0; register < Parameters.REGISTER_COUNT; register++) {
        List<RegisterCheck.Update> kept = fencedUpdates.getOrDefault(register, List.of());
        lostFenced += RegisterCheck.countLost(kept, lastValues.fenced(register));
        RegisterCheck.check(register, kept, lastValues.fenced(register))
            .forEach(found -> add(found.withEvents(registerEvents(kept, found.atNanos()))));
        lostUnfenced +=
            RegisterCheck.countLost(
                unfencedUpdates.getOrDefault(register, List.of()), lastValues.unfenced(register));
      }
      counts.put("fenced.lost", lostFenced);
      counts.put("unfenced.lost", lostUnfenced);
      return new Findings(new TreeMap<>(counts), List.copyOf(violations));
    }
  }

  /** Lists a key's events around the given time, except reads already checked and discarded. */
  private List<String> keyEvents(int key, long atNanos) {
    EventExcerpt recent = new EventExcerpt(atNanos);
    for (LoadCheck.Load load : loads.getOrDefault(key, List.of())) {
      String whose = "load of worker " + load.worker;
      recent.add(
          load.startNanos,
          whose + " begins " + (load.leased ? "under a lease" : "without a lease"));
      recent.add(load.leaseLostNanos, whose + ": its lease is lost");
      recent.add(load.endNanos, whose + (load.failed ? " fails" : " ends"));
      recent.add(load.fillEndNanos, whose + ": its fill outcome is " + load.fillOutcome);
    }
    for (LoadCheck.Reason reason : invalidations.getOrDefault(key, List.of())) {
      if (reason.description().equals("invalidated")) {
        recent.add(reason.from(), "an invalidation begins");
        recent.add(reason.to(), "an invalidation is acknowledged");
      }
    }
    for (Call call : uncheckedCalls) {
      if (call.key == key && call.result > 0) {
        recent.add(
            call.startNanos,
            "read by worker "
                + call.worker
                + " begins; version "
                + WorkerMessage.Reads.version(call.result)
                + " after "
                + TimeUnit.NANOSECONDS.toMillis(call.endNanos - call.startNanos)
                + " ms");
      }
    }
    return recent.lines();
  }

  private List<String> canaryEvents(long atNanos) {
    EventExcerpt recent = new EventExcerpt(atNanos);
    for (Interval put : canaryPuts) {
      recent.add(put.to(), "a put is acknowledged");
    }
    for (Interval removal : failedCanaryPutPeriods) {
      recent.add(removal.from(), "a put begins that will fail, and may remove the value");
    }
    for (Interval miss : canaryMisses) {
      recent.add(miss.from(), "a lookup begins that finds nothing");
    }
    return recent.lines();
  }

  private static List<String> registerEvents(List<RegisterCheck.Update> updates, long atNanos) {
    EventExcerpt recent = new EventExcerpt(atNanos);
    for (RegisterCheck.Update update : updates) {
      recent.add(update.atNanos(), "token " + update.token() + " writes " + update.value());
    }
    return recent.lines();
  }

  private void checkRecovery() {
    if (recoveryPeriod == null) {
      return;
    }
    fencedUpdates.forEach((register, all) ->
        all.forEach(each -> recordRecoveryEvent(each.atNanos(), updateLabel(true, register))));
    unfencedUpdates.forEach((register, all) ->
        all.forEach(each -> recordRecoveryEvent(each.atNanos(), updateLabel(false, register))));
    RecoveryCheck.check(recoveryPeriod, expectedInRecovery, seenInRecovery).forEach(this::add);
  }

  private boolean hasUnleasedLoadCause(String worker, long from, long to) {
    return unleasedLoadCauseTimes.getOrDefault(worker, List.of()).stream()
        .anyMatch(at -> from <= at && at <= to);
  }

  /** The final values of the database counters, or {@link RegisterCheck#UNKNOWN} if unreadable. */
  interface FinalValues {
    long fenced(int register);

    long unfenced(int register);
  }

  record Findings(Map<String, Long> counts, List<Violation> violations) {}
}
