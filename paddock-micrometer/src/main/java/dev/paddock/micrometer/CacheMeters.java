/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.Degraded;
import dev.paddock.CacheEvent.ExtraLoad;
import dev.paddock.CacheEvent.LoadEnd;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The meters of one cache. They are registered up front, so an event needs no registry lookup. */
final class CacheMeters {
  /** The {@code operation} tags of store failures. {@link OwnCacheMeters} adds more. */
  private static final String[] OPERATIONS = {
    "get", "get_or_acquire", "fill", "put", "invalidate", "extend", "release", Meters.OTHER
  };

  private static final double[] LEASE_USE_BUCKETS = {0.1, 0.25, 0.5, 0.75, 0.9, 1, 1.5, 2, 5, 10};

  private final Meters meters;
  private volatile @Nullable OwnCacheMeters ownCacheMeters;
  private final SpringCounters spring;

  private final Counter hits;
  private final Counter misses;
  private final Counter unreadable;

  private final Counter granted;
  private final Counter grantedAgain;
  private final Counter grantedDegraded;
  private final Counter contended;
  private final Counter renewed;
  private final Counter leaseRanOut;
  private final Counter leaseTaken;
  private final Counter leaseInvalidated;
  private final Timer leaseHeld;
  private final Timer leaseMargin;
  private final DistributionSummary leaseUse;
  private final Counter leaseTooShort;

  private final Counter loadsLeased;
  private final Counter loadsUnleased;
  private final AtomicInteger loadsActive = new AtomicInteger();
  private final Map<LoadEnd, Timer> loads = new EnumMap<>(LoadEnd.class);
  private final Counter loadsAvoided;
  private final Counter refreshes;
  private final Counter loadsRefused;
  private final Counter duplicatesLate;
  private final Counter duplicatesSuperseded;
  private final Counter refreshTooEarly;

  private final Map<FillOutcome, Counter> fills;
  private final Counter fillsUnknown;
  private final Counter notStored;

  private final Map<WaitEnd, Timer> waits;
  private final Counter degradedFailed;
  private final Counter degradedLoad;
  private final Map<ExtraLoad.Cause, Counter> extraLoads;
  private final Counter overloads;

  private final Counter queued;
  private final Counter replayed;
  private final Counter overflowed;
  private final Map<String, Counter> failures;
  private final Map<String, Counter> unknownOutcomes;

  CacheMeters(Meters all, String cache, SpringCounters spring, boolean adopted) {
    this.spring = spring;
    Meters meters = all.with("cache", cache);

    this.meters = meters;
    hits = read(meters, "hit");
    misses = read(meters, "miss");
    unreadable = meters.counter("paddock.unreadable", "Stored entries that could not be used");

    String lease = "paddock.fill.lease";
    String aboutLease = "Requests for fill leases, by outcome";
    granted = meters.counter(lease, aboutLease, "outcome", "granted");
    grantedAgain = meters.counter(lease, aboutLease, "outcome", "granted_again");
    grantedDegraded = meters.counter(lease, aboutLease, "outcome", "degraded");
    contended = meters.counter(lease, aboutLease, "outcome", "contended");
    renewed = meters.counter("paddock.fill.lease.renewed", "Extensions of fill leases");
    String lost = "paddock.fill.lease.lost";
    String aboutLost = "Fill leases lost while their load ran";
    leaseRanOut = meters.counter(lost, aboutLost, "reason", "ran_out");
    leaseTaken = meters.counter(lost, aboutLost, "reason", "taken");
    leaseInvalidated = meters.counter(lost, aboutLost, "reason", "invalidated");
    leaseHeld = meters.timer("paddock.fill.lease.held", "How long fill leases were held");
    leaseMargin =
        meters.timer(
            "paddock.fill.lease.margin", "Validity remaining when fill leases ended; 0 if expired");
    leaseUse =
        meters.summary(
            "paddock.fill.lease.use",
            "Hold time of fill leases as a fraction of their duration; above 1 if renewed",
            "ratio",
            LEASE_USE_BUCKETS);
    leaseTooShort =
        meters.counter(
            "paddock.fill.lease.too.short", "Warnings that too many fill leases were too short");

    String started = "paddock.load.started";
    String aboutStarted = "Loads started, with or without a lease";
    loadsLeased = meters.counter(started, aboutStarted, "leased", "true");
    loadsUnleased = meters.counter(started, aboutStarted, "leased", "false");
    meters.gauge("paddock.load.active", "Loads in progress in this process", loadsActive);
    for (LoadEnd end : EnumSet.complementOf(EnumSet.of(LoadEnd.AVOIDED))) {
      loads.put(end, meters.timer("paddock.load", "Loads, by how they ended", "end", end));
    }
    loadsAvoided =
        meters.counter("paddock.load.avoided", "Misses answered by another caller's load");
    refreshes = meters.counter("paddock.refresh", "Loads that renewed a value still in use");
    loadsRefused = meters.counter("paddock.load.refused", "Loads rejected by a concurrency limit");
    String duplicate = "paddock.load.duplicate";
    String aboutDuplicate = "Loads known to have overlapped another load of the same key";
    duplicatesLate = meters.counter(duplicate, aboutDuplicate, "reason", "late");
    duplicatesSuperseded = meters.counter(duplicate, aboutDuplicate, "reason", "superseded");
    refreshTooEarly =
        meters.counter(
            "paddock.refresh.too.early", "Warnings that early refreshes start far too early");

    String fill = "paddock.fill";
    String aboutFill = "Attempts to store a loaded value, by outcome";
    fills =
        Meters.perValue(
            FillOutcome.class, outcome -> meters.counter(fill, aboutFill, "outcome", outcome));
    fillsUnknown = meters.counter(fill, aboutFill, "outcome", "unknown");
    notStored = meters.counter("paddock.not.stored", "Loaded values that may not be stored");

    waits =
        Meters.perValue(
            WaitEnd.class,
            end ->
                meters.timer(
                    "paddock.wait", "Time spent waiting for another caller's load", "end", end));
    degradedFailed = degraded(meters, Degraded.How.FAILED);
    degradedLoad = degraded(meters, Degraded.How.LOAD);
    extraLoads =
        Meters.perValue(
            ExtraLoad.Cause.class,
            cause ->
                meters.counter(
                    "paddock.load.extra",
                    "Loads that ran in addition to another load of the key, by cause",
                    "cause",
                    cause));
    overloads =
        meters.counter(
            "paddock.source.overloads",
            "Times that a key's source was considered overloaded, and given one load at a time");

    String replay = "paddock.invalidation.replay";
    String aboutReplay = "Failed invalidations, by what became of them";
    queued = meters.counter(replay, aboutReplay, "outcome", "queued");
    replayed = meters.counter(replay, aboutReplay, "outcome", "replayed");
    overflowed = meters.counter(replay, aboutReplay, "outcome", "overflow");
    failures = failures(meters, "failed", OPERATIONS);
    unknownOutcomes = failures(meters, "unknown", OPERATIONS);
    if (!adopted) {
      var unused = ownCacheMeters();
    }
  }

  static Counter read(Meters meters, String result) {
    return meters.counter("paddock.read", "Cache reads, by result", "result", result);
  }

  static Counter degraded(Meters meters, Degraded.How how) {
    return meters.counter(
        "paddock.degraded", "Calls that got a degraded result, by kind", "how", how);
  }

  static Map<String, Counter> failures(Meters meters, String outcome, String[] operations) {
    String about = "Commands that failed, or had no answer in time (unknown)";
    Meters ended = meters.with("outcome", outcome);
    return Meters.perName(
        operations, op -> ended.counter("paddock.store.failed", about, "operation", op));
  }

  /**
   * Returns the {@link OwnCacheMeters}, registering them on first use. An adopted cache needs them
   * only if one of Paddock's own caches shares its name. Registering them twice is harmless.
   */
  private OwnCacheMeters ownCacheMeters() {
    OwnCacheMeters known = ownCacheMeters;
    if (known == null) {
      known = new OwnCacheMeters(meters, spring);
      ownCacheMeters = known;
    }
    return known;
  }

  /** Counts an event. The most frequent types are checked first. */
  void count(CacheEvent event) {
    if (event instanceof CacheEvent.Hit hit && !hit.negative()) {
      hits.increment();
      spring.hit();
    } else if (event instanceof CacheEvent.Miss) {
      misses.increment();
      spring.miss();
    } else if (event instanceof CacheEvent.NearHit) {
      ownCacheMeters().count(event);
    } else if (event instanceof CacheEvent.WaitEnded wait) {
      Meters.of(waits, wait.end()).record(wait.duration());
    } else if (!countLoad(event) && !countLease(event)) {
      countOther(event);
    }
  }

  private boolean countLoad(CacheEvent event) {
    if (event instanceof CacheEvent.LoadStarted started) {
      (started.leased() ? loadsLeased : loadsUnleased).increment();
      loadsActive.incrementAndGet();
    } else if (event instanceof CacheEvent.LoadEnded ended) {
      loadsActive.decrementAndGet();
      if (ended.end() != LoadEnd.AVOIDED) {
        Meters.of(loads, ended.end()).record(ended.duration());
      }
    } else if (event instanceof CacheEvent.LoadAvoided) {
      loadsAvoided.increment();
    } else if (event instanceof CacheEvent.Refreshed) {
      refreshes.increment();
    } else if (event instanceof CacheEvent.LoadRefused) {
      loadsRefused.increment();
    } else if (event instanceof CacheEvent.FillEnded fill) {
      countFill(fill);
    } else if (event instanceof CacheEvent.NotStored skipped) {
      notStored.increment();
      // A Redis that is out of memory refuses the lease too, so no FillEnded event follows.
      if (Coordinator.STORE_FULL.equals(skipped.reason())) {
        Meters.of(fills, FillOutcome.REFUSED).increment();
      }
    } else {
      return false;
    }
    return true;
  }

  private void countFill(CacheEvent.FillEnded fill) {
    FillOutcome outcome = fill.outcome();
    (outcome == null ? fillsUnknown : Meters.of(fills, outcome)).increment();
    if (outcome == FillOutcome.STORED_LATE) {
      duplicatesLate.increment();
    } else if (outcome == FillOutcome.SUPERSEDED) {
      duplicatesSuperseded.increment();
    }
    if (outcome == FillOutcome.STORED || outcome == FillOutcome.STORED_LATE) {
      spring.put();
    }
  }

  private boolean countLease(CacheEvent event) {
    if (event instanceof CacheEvent.LeaseGranted grant) {
      Counter kind = grant.seq() > 1 ? grantedAgain : granted;
      (grant.degraded() ? grantedDegraded : kind).increment();
    } else if (event instanceof CacheEvent.LeaseContended) {
      contended.increment();
    } else if (event instanceof CacheEvent.LeaseRenewed) {
      renewed.increment();
    } else if (event instanceof CacheEvent.LeaseLost lost) {
      Counter taken = lost.outcome() == ExtendOutcome.INVALIDATED ? leaseInvalidated : leaseTaken;
      (lost.outcome() == null ? leaseRanOut : taken).increment();
    } else if (event instanceof CacheEvent.LeaseEnded ended) {
      leaseHeld.record(ended.held());
      leaseMargin.record(Meters.atLeastZero(ended.margin()));
      leaseUse.record(fraction(ended.held(), ended.leaseTime()));
    } else if (event instanceof CacheEvent.LeaseTooShort) {
      leaseTooShort.increment();
    } else {
      return false;
    }
    return true;
  }

  private static double fraction(Duration held, Duration leaseTime) {
    return (double) held.toNanos() / Math.max(1, leaseTime.toNanos());
  }

  private void countOther(CacheEvent event) {
    if (event instanceof Degraded how && how.how() == Degraded.How.FAILED) {
      degradedFailed.increment();
    } else if (event instanceof Degraded how && how.how() == Degraded.How.LOAD) {
      degradedLoad.increment();
    } else if (event instanceof CacheEvent.Unreadable) {
      unreadable.increment();
    } else if (event instanceof ExtraLoad extra) {
      Meters.of(extraLoads, extra.cause()).increment();
    } else if (event instanceof CacheEvent.SourceOverloaded) {
      overloads.increment();
    } else if (event instanceof CacheEvent.StoreFailed failed && !OwnCacheMeters.counts(failed)) {
      Meters.named(
              failed.error().mayHaveHappened() ? unknownOutcomes : failures, failed.operation())
          .increment();
    } else if (event instanceof CacheEvent.RefreshTooEarly) {
      refreshTooEarly.increment();
    } else if (event instanceof CacheEvent.InvalidationQueued) {
      queued.increment();
    } else if (event instanceof CacheEvent.InvalidationReplayed) {
      replayed.increment();
    } else if (event instanceof CacheEvent.InvalidationOverflow) {
      overflowed.increment();
    } else {
      ownCacheMeters().count(event);
    }
  }
}
