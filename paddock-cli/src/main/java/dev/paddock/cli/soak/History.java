/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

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
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** Records the workers' messages for one topology and runs the checks on them. Thread-safe. */
final class History {
  /** Reads are checked after this delay, because a paused worker reports its events late. */
  private static final long READ_LAG_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** An invalidation that takes longer than this may have been resent after a reconnect. */
  private static final long AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long after a failed put the resulting invalidation may still remove the value. */
  private static final long REMOVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Further violations are counted but not listed. */
  private static final int VIOLATIONS_MAX = 50;

  private record Call(String worker, int key, long begun, long ended, long result) {}

  private final ReentrantLock lock = new ReentrantLock();
  private final Map<Integer, List<LoadCheck.Load>> loads = new TreeMap<>();
  private final Map<String, LoadCheck.Load> byNumber = new HashMap<>();
  private final Map<String, LoadCheck.Load> latest = new HashMap<>();
  private final Map<Integer, List<LoadCheck.Reason>> invalidations = new HashMap<>();
  private final Map<String, Integer> pending = new HashMap<>();
  private final Map<Integer, List<FreshnessCheck.Invalidation>> acknowledged = new HashMap<>();
  private final Map<String, List<Span>> stalls = new HashMap<>();
  private final Map<String, List<Long>> unprotected = new HashMap<>();
  private final Map<String, NavigableSet<Long>> outageServed = new HashMap<>();
  private final List<Span> puts = new ArrayList<>();
  private final List<Span> removals = new ArrayList<>();
  private final List<Span> misses = new ArrayList<>();
  private final Map<Integer, List<RegisterCheck.Update>> fenced = new TreeMap<>();
  private final Map<Integer, List<RegisterCheck.Update>> unfenced = new TreeMap<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private final List<Violation> violations = new ArrayList<>();
  private List<Call> calls = new ArrayList<>();
  private final Set<String> expectedInHealth = new TreeSet<>();
  private final Set<String> happenedInHealth = new HashSet<>();
  private @Nullable Span health;
  private long endNanos = Long.MAX_VALUE;

  /** The periods in which servers may have lost acknowledged writes. The last may still be open. */
  private final List<Span> forgetful = new ArrayList<>();

  /** The periods of data loss or clock jumps, in which values and leases may end unexpectedly. */
  private final List<Span> unsteady = new ArrayList<>();

  /** Ignores violations after the given time, when the processes were being shut down. */
  void endAt(long nanos) {
    lock.lock();
    try {
      endNanos = Math.min(endNanos, nanos);
    } finally {
      lock.unlock();
    }
  }

  void count(String what, long n) {
    lock.lock();
    try {
      counts.merge(what, n, Long::sum);
    } finally {
      lock.unlock();
    }
  }

  /** A period that has started and lasts until {@link #end} is called. */
  final class Time {
    private final long from;
    private final List<List<Span>> lists;

    private Time(long from, List<List<Span>> lists) {
      this.from = from;
      this.lists = lists;
      lists.forEach(list -> list.add(new Span(from, Long.MAX_VALUE)));
    }

    void end(long to) {
      lock.lock();
      try {
        for (List<Span> list : lists) {
          list.remove(new Span(from, Long.MAX_VALUE));
          list.add(new Span(from, to));
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /** Starts a period in which servers may lose acknowledged writes. */
  Time forgetful(long from) {
    lock.lock();
    try {
      return new Time(from, List.of(forgetful, unsteady));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Starts a period in which a server's clock is wrong, so values and leases expire at unexpected
   * times.
   */
  Time unsteady(long from) {
    lock.lock();
    try {
      return new Time(from, List.of(unsteady));
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether the worker is currently loading under a lease. */
  boolean isLoading(String worker) {
    lock.lock();
    try {
      return byNumber.entrySet().stream()
          .anyMatch(each -> each.getKey().startsWith(worker + "/") && each.getValue().leased);
    } finally {
      lock.unlock();
    }
  }

  boolean isForgetful(long now) {
    lock.lock();
    try {
      return Span.anyTouches(forgetful, now, now);
    } finally {
      lock.unlock();
    }
  }

  /** Records the fault-free period at the end of the run, and the events that must occur in it. */
  void recovering(Span span, Set<String> expected) {
    lock.lock();
    try {
      health = span;
      expectedInHealth.addAll(expected);
    } finally {
      lock.unlock();
    }
  }

  static String storedValue(int slot) {
    return "value from the store in worker " + slot;
  }

  static String update(boolean fenced, int register) {
    return "update of " + (fenced ? "fenced" : "unfenced") + " register " + register;
  }

  private void happened(long at, String what) {
    if (health != null && health.touches(at, at)) {
      happenedInHealth.add(what);
    }
  }

  void violation(Violation violation) {
    lock.lock();
    try {
      add(violation);
    } finally {
      lock.unlock();
    }
  }

  private void add(Violation violation) {
    if (violation.at() < endNanos) {
      counts.merge("violations", 1L, Long::sum);
      if (violations.size() < VIOLATIONS_MAX) {
        violations.add(violation);
      }
    }
  }

  /** Records a worker's message. A replacement worker must have a new name. */
  void take(String worker, Said said) {
    lock.lock();
    try {
      note(worker, said);
    } finally {
      lock.unlock();
    }
  }

  private void note(String worker, Said said) {
    if (said instanceof Said.Reads reads) {
      noteReads(worker, reads.rows());
    } else if (said instanceof Said.LoadBegan began) {
      LoadCheck.Load load = new LoadCheck.Load(worker, began.key(), began.at(), began.leased());
      loads.computeIfAbsent(began.key(), key -> new ArrayList<>()).add(load);
      byNumber.put(worker + "/" + began.load(), load);
      latest.put(worker + "/" + began.key(), load);
      counts.merge("loads", 1L, Long::sum);
    } else if (said instanceof Said.LoadEnded ended) {
      LoadCheck.Load load = byNumber.remove(worker + "/" + ended.load());
      if (load != null) {
        load.ended = ended.at();
        load.failed = ended.failed();
      }
    } else if (said instanceof Said.FillEnded fill) {
      LoadCheck.Load load = latest.get(worker + "/" + fill.key());
      if (load != null) {
        load.fill = fill.outcome();
        load.fillAt = fill.at();
      }
    } else if (said instanceof Said.LeaseLost lost) {
      LoadCheck.Load load = latest.get(worker + "/" + lost.key());
      if (load != null) {
        load.lostAt = lost.at();
      }
      // If the worker was paused between the grant and the start of the load, the lost lease
      // explains an unleased load.
      unprotected.computeIfAbsent(worker, name -> new ArrayList<>()).add(lost.at());
      counts.merge("leasesLost", 1L, Long::sum);
    } else if (said instanceof Said.Invalidating begins) {
      List<LoadCheck.Reason> all =
          invalidations.computeIfAbsent(begins.key(), key -> new ArrayList<>());
      pending.put(worker, all.size());
      all.add(new LoadCheck.Reason("invalidated", begins.at(), Long.MAX_VALUE));
    } else if (said instanceof Said.Invalidated invalidated) {
      noteInvalidated(worker, invalidated);
    } else if (said instanceof Said.Stalled stall) {
      stalls
          .computeIfAbsent(worker, name -> new ArrayList<>())
          .add(new Span(stall.from(), stall.to()));
    } else if (said instanceof Said.Unprotected cause) {
      unprotected.computeIfAbsent(worker, name -> new ArrayList<>()).add(cause.at());
    } else if (said instanceof Said.OutageServed served) {
      outageServed
          .computeIfAbsent(worker + "/" + served.key(), key -> new TreeSet<>())
          .add(served.at());
    } else if (said instanceof Said.AnchorPut put) {
      if (put.acknowledged()) {
        puts.add(new Span(put.begun(), put.ended()));
      } else {
        removals.add(new Span(put.begun(), put.ended() + REMOVAL_NANOS));
      }
    } else if (said instanceof Said.AnchorMissed miss) {
      misses.add(new Span(miss.begun(), miss.ended()));
    } else if (said instanceof Said.Wrote wrote) {
      noteWrite(wrote);
    } else if (said instanceof Said.Done done) {
      done.counts().forEach((what, n) -> counts.merge(what, n, Long::sum));
    } else {
      noteOdd(worker, said);
    }
  }

  private void noteReads(String worker, long[] rows) {
    for (int i = 0; i + Said.Reads.WIDTH <= rows.length; i += Said.Reads.WIDTH) {
      calls.add(new Call(worker, (int) rows[i], rows[i + 1], rows[i + 2], rows[i + 3]));
      counts.merge("calls", 1L, Long::sum);
    }
  }

  private void noteInvalidated(String worker, Said.Invalidated said) {
    counts.merge("invalidations", 1L, Long::sum);
    List<LoadCheck.Reason> reasons =
        invalidations.computeIfAbsent(said.key(), key -> new ArrayList<>());
    if (!said.acknowledged() || said.ended() - said.begun() > AGAIN_NANOS) {
      // A command that is in flight when its connection breaks is resent, so it may run twice.
      reasons.add(
          new LoadCheck.Reason(
              "invalidated again",
              said.begun(),
              said.acknowledged() ? said.ended() : Long.MAX_VALUE));
    }
    if (!said.acknowledged()) {
      // The invalidation may still arrive, so it can justify a load at any later time.
      counts.merge("invalidationsUnacknowledged", 1L, Long::sum);
      return;
    }
    Integer index = pending.remove(worker);
    if (index != null) {
      reasons.set(index, new LoadCheck.Reason("invalidated", said.begun(), said.ended()));
    }
    acknowledged
        .computeIfAbsent(said.key(), key -> new ArrayList<>())
        .add(new FreshnessCheck.Invalidation(said.version(), said.begun(), said.ended()));
  }

  private void noteWrite(Said.Wrote wrote) {
    String twin = wrote.fenced() ? "fenced" : "unfenced";
    counts.merge(twin + "." + wrote.outcome(), 1L, Long::sum);
    if (wrote.outcome() == Said.Write.ACKNOWLEDGED) {
      (wrote.fenced() ? fenced : unfenced)
          .computeIfAbsent(wrote.register(), key -> new ArrayList<>())
          .add(new RegisterCheck.Update(wrote.token(), wrote.to(), wrote.at()));
    }
  }

  private void noteOdd(String worker, Said said) {
    if (said instanceof Said.OddError odd) {
      add(
          new Violation(
              "errors",
              "a call of worker " + worker + " for key " + odd.key() + " had an unexpected result",
              odd.begun(),
              "a value, a load failure or a timeout",
              odd.error(),
              ofKey(odd.key(), odd.begun())));
    } else if (said instanceof Said.Unreadable unreadable) {
      add(
          new Violation(
              "errors",
              "worker " + worker + " found an unreadable value",
              unreadable.at(),
              "a value that Paddock stored",
              unreadable.why()));
    } else if (said instanceof Said.Trouble trouble) {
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
  void judgeReads() {
    judgeReads(System.nanoTime() - READ_LAG_NANOS);
  }

  private void judgeReads(long until) {
    lock.lock();
    try {
      List<Call> left = new ArrayList<>();
      for (Call call : calls) {
        if (call.ended >= until) {
          left.add(call);
        } else if (call.ended < endNanos) {
          judge(call);
        }
      }
      calls = left;
      // Only the latest invalidations matter for future reads.
      acknowledged.values().forEach(all -> forget(all, until));
    } finally {
      lock.unlock();
    }
  }

  private static void forget(List<FreshnessCheck.Invalidation> all, long until) {
    long newest =
        all.stream()
            .filter(each -> each.ended() < until - READ_LAG_NANOS)
            .mapToLong(FreshnessCheck.Invalidation::version)
            .max()
            .orElse(0);
    all.removeIf(each -> each.version() < newest && each.ended() < until - READ_LAG_NANOS);
  }

  private void judge(Call call) {
    Violation wait =
        WaitCheck.judge(
            call.worker,
            call.key,
            call.begun,
            call.ended,
            stalls.getOrDefault(call.worker, List.of()));
    if (wait != null) {
      add(wait.with(ofKey(call.key, wait.at())));
    }
    if (call.result > 0 && (!Said.Reads.isLeased(call.result) || isServedInOutage(call))) {
      // During an outage, callers share local loads, whose freshness is not guaranteed.
      counts.merge("callsNotJudged", 1L, Long::sum);
    } else if (call.result > 0) {
      happened(
          call.ended,
          storedValue(Integer.parseInt(call.worker.substring(0, call.worker.indexOf('.')))));
      FreshnessCheck.judge(
              new FreshnessCheck.Read(
                  call.worker, call.key, call.begun, call.ended, Said.Reads.version(call.result)),
              acknowledged.getOrDefault(call.key, List.of()),
              forgetful)
          .forEach(found -> add(found.with(ofKey(call.key, found.at()))));
    }
  }

  private boolean isServedInOutage(Call call) {
    NavigableSet<Long> served = outageServed.get(call.worker + "/" + call.key);
    Long first = served == null ? null : served.ceiling(call.begun);
    return first != null && first <= call.ended;
  }

  /** Runs the remaining checks after the workers have finished. */
  Findings judge(LastValues lastValues) {
    judgeReads(Long.MAX_VALUE);
    lock.lock();
    try {
      for (List<LoadCheck.Load> ofKey : loads.values()) {
        LoadCheck.Outcome outcome =
            LoadCheck.judge(
                ofKey,
                invalidations.getOrDefault(ofKey.get(0).key, List.of()),
                unsteady,
                this::toldNear);
        counts.merge("loadsJudged", (long) outcome.judged(), Long::sum);
        counts.merge("loadsUnleased", (long) outcome.unleased(), Long::sum);
        counts.merge("loadsPassedOver", (long) outcome.passedOver(), Long::sum);
        outcome.violations().forEach(found -> add(found.with(ofKey(ofKey.get(0).key, found.at()))));
      }
      List<Span> without = new ArrayList<>(forgetful);
      without.addAll(removals);
      AnchorCheck.judge(puts, misses, without)
          .forEach(found -> add(found.with(ofAnchor(found.at()))));
      judgeRecovery();
      long lostFenced = 0;
      long lostUnfenced = 0;
      for (int register = 0; register < Terms.REGISTERS; register++) {
        List<RegisterCheck.Update> kept = fenced.getOrDefault(register, List.of());
        lostFenced += RegisterCheck.lost(kept, lastValues.fenced(register));
        RegisterCheck.judge(register, kept, lastValues.fenced(register))
            .forEach(found -> add(found.with(ofRegister(kept, found.at()))));
        lostUnfenced +=
            RegisterCheck.lost(
                unfenced.getOrDefault(register, List.of()), lastValues.unfenced(register));
      }
      counts.put("fenced.lost", lostFenced);
      counts.put("unfenced.lost", lostUnfenced);
      return new Findings(new TreeMap<>(counts), List.copyOf(violations));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Lists a key's events around the given time. Reads that were checked earlier are no longer
   * available.
   */
  private List<String> ofKey(int key, long at) {
    Recent recent = new Recent(at);
    for (LoadCheck.Load load : loads.getOrDefault(key, List.of())) {
      String whose = "load of worker " + load.worker;
      recent.add(
          load.begun, whose + " begins " + (load.leased ? "under a lease" : "without a lease"));
      recent.add(load.lostAt, whose + ": its lease is lost");
      recent.add(load.ended, whose + (load.failed ? " fails" : " ends"));
      recent.add(load.fillAt, whose + ": its fill outcome is " + load.fill);
    }
    for (LoadCheck.Reason reason : invalidations.getOrDefault(key, List.of())) {
      if (reason.what().equals("invalidated")) {
        recent.add(reason.from(), "an invalidation begins");
        recent.add(reason.to(), "an invalidation is acknowledged");
      }
    }
    for (Call call : calls) {
      if (call.key == key && call.result > 0) {
        recent.add(
            call.begun,
            "read by worker "
                + call.worker
                + " begins; version "
                + Said.Reads.version(call.result)
                + " after "
                + TimeUnit.NANOSECONDS.toMillis(call.ended - call.begun)
                + " ms");
      }
    }
    return recent.lines();
  }

  private List<String> ofAnchor(long at) {
    Recent recent = new Recent(at);
    for (Span put : puts) {
      recent.add(put.to(), "a put is acknowledged");
    }
    for (Span removal : removals) {
      recent.add(removal.from(), "a put begins that will fail, and may remove the value");
    }
    for (Span miss : misses) {
      recent.add(miss.from(), "a lookup begins that finds nothing");
    }
    return recent.lines();
  }

  private static List<String> ofRegister(List<RegisterCheck.Update> updates, long at) {
    Recent recent = new Recent(at);
    for (RegisterCheck.Update update : updates) {
      recent.add(update.at(), "token " + update.token() + " writes " + update.to());
    }
    return recent.lines();
  }

  private void judgeRecovery() {
    if (health == null) {
      return;
    }
    fenced.forEach(
        (register, all) -> all.forEach(each -> happened(each.at(), update(true, register))));
    unfenced.forEach(
        (register, all) -> all.forEach(each -> happened(each.at(), update(false, register))));
    RecoveryCheck.judge(health, expectedInHealth, happenedInHealth).forEach(this::add);
  }

  private boolean toldNear(String worker, long from, long to) {
    return unprotected.getOrDefault(worker, List.of()).stream()
        .anyMatch(at -> from <= at && at <= to);
  }

  /** The final register values, or {@link RegisterCheck#UNKNOWN} where they could not be read. */
  interface LastValues {
    long fenced(int register);

    long unfenced(int register);
  }

  /** The event counts and the first violations. */
  record Findings(Map<String, Long> counts, List<Violation> violations) {}
}
