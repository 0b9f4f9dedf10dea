/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.entry.MarkerSnapshot;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.fill.ClearMarks;
import dev.paddock.internal.cache.protocol.AcquireReply.Reason;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillRequest.IfOutdated;
import dev.paddock.internal.cache.protocol.FillRequest.RecentClear;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Decides whether a second load has to replace one load's value.
 *
 * <p>The first load after a write may still read the old row, as from a replica that lags. Without
 * Paddock, a request that arrives during that load would run a later one, and repair the key. So
 * such requests share a second load. The store knows of evictions and of the requests in other
 * processes. This class adds what only the loading process knows: its own late callers, a recent
 * clear, and whether there is time for another load.
 */
final class SecondLoad {
  /** How long after a clear a load counts as the first one. An eviction's mark lasts as long. */
  private static final Duration RECENT = Duration.ofSeconds(5);

  private final LoadAttempt<?, ?> load;
  private final FlightTable<?, ?> table;
  private volatile boolean followsClear;
  private volatile boolean hasLateCallers;
  private boolean hasStoppedLooking;

  /** Whether this is a second load, and the cache had no clear's mark when it began. */
  private volatile boolean beganUnmarked;

  SecondLoad(LoadAttempt<?, ?> load, FlightTable<?, ?> table) {
    this.load = load;
    this.table = table;
  }

  /**
   * During a second load, the key is missing although it would be cached without Paddock. A listing
   * then cannot find and delete it, so a mark that appears during this load discards its value.
   */
  void onStart() {
    ClearMarks marks = table.clearMarks;
    if (marks != null && load.loadReason == Reason.SECOND_LOAD) {
      var _ = marks.wasCleared(load.flight.key()).thenAccept(marked -> beganUnmarked = !marked);
    }
  }

  void onLateCaller() {
    if (load.leaseOwner() != null) {
      hasLateCallers = true;
      lookForClear();
    }
  }

  /** Reads the clear's mark now, because it may have expired by the end of the load. */
  void lookForClear() {
    if (mayFollowClear()) {
      var _ = readClearMark();
    }
  }

  /** Returns whether only the clear's mark can tell that this is the first load after a write. */
  private boolean mayFollowClear() {
    return table.clearMarks != null
        && (load.loadReason == Reason.USUAL || beganUnmarked)
        && !followsClear;
  }

  private CompletableFuture<?> readClearMark() {
    return requireNonNull(table.clearMarks)
        .wasCleared(load.flight.key())
        .thenAccept(cleared -> {
          if (cleared) {
            followsClear = true;
          }
        });
  }

  /** Returns whether this process already knows that the store will discard the value. */
  boolean isCertain() {
    return hasLateCallers
        && (followsClear || load.loadReason == Reason.RECENT_EVICTION)
        && action() == IfOutdated.DISCARD;
  }

  /** Returns whether the store may hold the value back from callers that have already missed. */
  boolean mayNeedConfirmation() {
    return load.loadReason == Reason.RECENT_EVICTION || table.receiptPolicy.needsConfirmation(load);
  }

  /** Returns whether the callers can wait for a second load without running out of time. */
  boolean isAffordable() {
    Call<?, ?> call = requireNonNull(load.loadingCall);
    return !call.claimant().isTimed()
        && table.cache.config().hardLoadTimeout() == null
        && load.elapsedNanos() < call.options.maxWait().toNanos() / 3;
  }

  private IfOutdated action() {
    if (!table.repeatsLoads || requireNonNull(load.loadingCall).isConditionalPut()) {
      return IfOutdated.STORE;
    }
    return isAffordable() ? IfOutdated.DISCARD : IfOutdated.EXPIRE_SOON;
  }

  /** Returns whether the value would be held back if the mark has appeared by now. */
  boolean needsLastLook() {
    return (hasLateCallers || beganUnmarked) && mayFollowClear() && !hasStoppedLooking;
  }

  void skipLastLook() {
    hasStoppedLooking = true;
  }

  /** Reads the clear's mark, and runs {@code then} once it is known, or has taken too long. */
  void takeLastLook(Runnable then) {
    hasStoppedLooking = true;
    ClearMarks marks = requireNonNull(table.clearMarks);
    var _ = marks.waitBrieflyFor(readClearMark()).thenRun(then);
  }

  FillRequest addTo(FillRequest fill) {
    return fill.withIfOutdated(action(), recentClear(), hasLateCallers || beganUnmarked);
  }

  private RecentClear recentClear() {
    if (followsClear || markersShowClear()) {
      return RecentClear.YES;
    }
    return mayFollowClear() && !hasStoppedLooking ? RecentClear.UNKNOWN : RecentClear.NO;
  }

  /** One of Paddock's own caches has read the markers of its clears and tags before the load. */
  private boolean markersShowClear() {
    MarkerSnapshot markers = load.tagVersions;
    return markers != null
        && load.loadReason == Reason.USUAL
        && !load.isRefresh()
        && markers.showInvalidationWithin(RECENT);
  }
}
