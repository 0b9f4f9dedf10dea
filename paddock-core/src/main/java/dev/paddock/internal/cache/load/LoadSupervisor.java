/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.LoadEnd;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import dev.paddock.internal.cache.load.waiting.FallbackHandler.Reason;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The second stage of a {@link Flight}: gets the load its permits, hands it to a caller or the
 * executor, and abandons it if it takes too long. The result goes to the {@link LoadCompletion}.
 * Confined to the flight's serialized tasks unless a method says otherwise.
 */
final class LoadSupervisor<K, V> {
  private static final long WAITER_POLL_INTERVAL_NANOS = 100_000_000L;

  private final Flight<K, V> flight;
  private final FlightContext<K, V> context;
  private final CacheContext<K, V> cache;
  private final SerialExecutor serial;
  private final FlightCallers<K, V> callers;
  private final Hedging<K, V> hedging;
  private final FlightLease lease;

  /** Abandons a load that takes too long, and later unregisters its flight. */
  private final RestartableTimer abandonTimer;

  private @Nullable LoadPermits<K, V> permits;
  private volatile @Nullable LoadAttempt<K, V> attempt;

  LoadSupervisor(Flight<K, V> flight, FlightContext<K, V> context) {
    this.flight = flight;
    this.context = context;
    this.cache = context.table().cache;
    this.serial = context.serial();
    this.callers = context.callers();
    this.hedging = context.hedging();
    this.lease = context.lease();
    this.abandonTimer = new RestartableTimer(cache.engine());
  }

  /** Returns the latest load, which may have ended. Safe on any thread. */
  @Nullable LoadAttempt<K, V> attempt() {
    return attempt;
  }

  /** Returns whether the loaded value waits for its caller's commit. Safe on any thread. */
  boolean awaitsCommit() {
    LoadAttempt<K, V> load = attempt;
    return load != null && load.awaitsCommit;
  }

  /** Returns whether the load, or the batch that it belongs to, waits for a permit. */
  boolean isQueued() {
    return permits != null && permits.isQueued();
  }

  private boolean isRunning(LoadAttempt<K, V> load) {
    return attempt == load && flight.state() == FlightState.LOADING;
  }

  void requestPermits() {
    permits = new LoadPermits<>(flight, this, context);
    permits.request(context.table().bulkhead, flight.backgroundLoad());
  }

  void onQueuedForPermit() {
    hedging.onQueuedForPermit(lease.getIfOwned());
  }

  void addWaiter(Call<K, V> call) {
    requireNonNull(permits).addCaller(call);
    hedging.scheduleOverdueCheck(call);
  }

  void leaveBatchIfLoadedBy(Call<K, V> call) {
    LoadAttempt<K, V> load = attempt;
    if (load != null && call.equals(load.loadingCall)) {
      requireNonNull(permits).leaveBatch();
    }
  }

  void startAttempt(LoadAttempt.StartConditions conditions) {
    LoadAttempt<K, V> load = new LoadAttempt<>(flight, this, context.table(), lease, conditions);
    attempt = load;
    StoredEntry early = context.entryToRefresh();
    if (early != null && lease.isPresent() && conditions.replacedEntry() != null) {
      StoreKey key = context.key();
      cache
          .earlyRefresh()
          .recordRefresh(key.toString(), early, cache.engine().gateway().store().nowMillis(key));
    }
    startLoader(load);
  }

  private void startLoader(LoadAttempt<K, V> load) {
    LoadPermits<K, V> held = requireNonNull(permits);
    load.permits = held;
    Runnable onEnd =
        () -> {
          held.releaseAll();
          serial.execute(() -> onLoaderEnded(load));
        };

    if (!load.tryStartLoader(
        held.dbConnectionHoldersFirst(callers.earlyArrivals()),
        flight.backgroundLoad(),
        onEnd,
        () -> serial.execute(() -> onLeaderLeft(load)))) {
      load.reportEnd(LoadEnd.INTERRUPTED);
      attempt = null;
      lease.release();

      // Abort, because every caller has stopped waiting or the executor has been shut down.
      flight.abort();
      return;
    }
    startTimers();
  }

  /** Starts the timeouts of the load and its waiters. Also runs after a batch's permit wait. */
  void startTimers() {
    LoadAttempt<K, V> load = requireNonNull(attempt);
    Call<K, V> loadingCall = requireNonNull(load.loadingCall);
    if (callers.arrivedEarly(loadingCall)) {
      callers.endWait(loadingCall, WaitEnd.ANSWERED);
      context.timeouts().onLoadStarted(load, loadingCall);
    }
    callers.startWaits(loadingCall);
    hedging.onLoadStarted(load, lease.getIfOwned());
    abandonTimer.start(
        cache.config().maxLoadTime().toNanos(), () -> serial.execute(() -> onMaxLoadTime(load)));
  }

  /** Picks another caller to run the load, because the chosen caller left before starting it. */
  private void onLeaderLeft(LoadAttempt<K, V> load) {
    if (isRunning(load)) {
      callers.remove(requireNonNull(load.leader));
      callers.markAllArrivedEarly();
      startLoader(load);
    }
  }

  private void onMaxLoadTime(LoadAttempt<K, V> load) {
    if (!isRunning(load)) {
      return;
    }
    load.reportEnd(LoadEnd.ABANDONED);
    context.table().leaseSizing.recordLoadTime(load.elapsedNanos());
    if (callers.isEmpty()) {
      cache.events().onRefreshFailed(context.key(), "a refresh exceeded maxLoadTime", null);
    } else if (context.mode() != FlightMode.UNCACHED && !isQueued()) {
      context.table().waitPolicy.warnings.warnMaxLoadTimeExceeded(requireNonNull(load.loadingCall));
    }
    flight.abandon();
    for (Call<K, V> call : callers.all()) {
      if (!load.blocksThreadOf(call)) {
        callers.remove(call);
        callers.endWait(call, WaitEnd.TIMED_OUT);
        context
            .table()
            .fallbackHandler
            .answer(call, Reason.MAX_LOAD_TIME, cache.config().coolDown(), null);
      }
    }
    if (load.currentRun().isNonBlocking()) {
      unregisterLater(load);
    }
  }

  /** Unregisters the flight after a delay, so that it does not leak if its load never ends. */
  private void unregisterLater(LoadAttempt<K, V> load) {
    abandonTimer.start(
        2 * cache.config().maxLoadTime().toNanos(),
        () -> {
          load.flightUnregistered = true;
          context.table().unregister(flight);
        });
  }

  /** Implements {@link GrantedLoad#whenUnneeded}. Safe on any thread. */
  void completeWhenUnneeded(LoadAttempt<K, V> load, CompletableFuture<Boolean> unneeded) {
    serial.execute(() -> {
      if (isRunning(load) && (cache.limiter() != null || isAwaited(load))) {
        // Poll, because cancelled or interrupted callers do not always notify the flight.
        cache
            .engine()
            .schedule(() -> completeWhenUnneeded(load, unneeded), WAITER_POLL_INTERVAL_NANOS);
      } else {
        unneeded.complete(true);
      }
    });
  }

  private boolean isAwaited(LoadAttempt<K, V> load) {
    if (hedging.hasWaitersBesides(requireNonNull(load.loadingCall))) {
      return true;
    }
    // After a hedge, new callers join newer flights and take the first value that is stored. Keep
    // the loads most likely to supply it: the oldest, in case the source is slow, and the newest,
    // in case it has recovered. A repeated hedge is the exception, because cancelling it releases
    // its lease and resets the delay between hedges. That delay would otherwise keep doubling and
    // slow down the recovery.
    return lease.getIfOwned() != null
        && !load.keyChangedLocally
        && !hedging.isRepeatedHedge()
        && context.table().mayServeNewerFlights(flight);
  }

  /**
   * Lets the fill wait for the caller's transaction to commit. If that takes longer than {@code
   * nanos}, other callers may load the key. Safe on any thread.
   */
  void deferFill(LoadAttempt<K, V> load, long nanos) {
    serial.execute(() -> {
      if (isRunning(load)) {
        recordSuccess(load, LoadEnd.LOADED);
        load.awaitsCommit = true;
        hedging.onCommitPending(lease.getIfOwned(), nanos);
        abandonTimer.start(nanos, () -> serial.execute(() -> onCommitOverdue(load)));
      }
    });
  }

  private void onCommitOverdue(LoadAttempt<K, V> load) {
    if (isRunning(load)) {
      flight.abandon();
      unregisterLater(load);
      lease.releaseEarly();
      hedging.handOffWaiters(load.loadingCall);
    }
  }

  private void onLoaderEnded(LoadAttempt<K, V> load) {
    boolean filling = attempt == load && flight.state().expectsResult() && completeLoad(load);
    if (!filling) {
      load.resultHandled.complete(null);
    }
  }

  /** Handles the loader's result or failure. Returns whether a value was sent to the store. */
  private boolean completeLoad(LoadAttempt<K, V> load) {
    abandonTimer.cancel();
    hedging.stopOverdueChecks();
    flight.releaseAdmission();
    requireNonNull(permits).cancelRequests(false);
    LoadRun<K, V> run = load.currentRun();
    Throwable failure = run.failure();
    if (failure == null) {
      if (isRunning(load)) {
        context.table().leaseSizing.recordLoadTime(load.elapsedNanos());
      }
      recordSuccess(load, run.value() == null ? LoadEnd.ABSENT : LoadEnd.LOADED);
      return new LoadCompletion<>(flight, context, load).storeAndShareValue(load.awaitsCommit);
    } else if (run.isCancelled() || (load.leader != null && run.failedByInterrupt())) {
      load.reportEnd(LoadEnd.INTERRUPTED);
      boolean retry = isRunning(load) && requireNonNull(permits).wasPermitMissing();
      onLeaderInterrupted(retry ? null : load.leader, failure);
    } else {
      load.reportEnd(LoadEnd.FAILED);
      FailureClassifier.Classification classified = context.table().waitPolicy.classify(failure);
      context
          .table()
          .waitPolicy
          .updateTimeoutStats(requireNonNull(load.loadingCall), classified, load.loadNanos());
      new LoadCompletion<>(flight, context, load).onFailure(classified);
    }
    return false;
  }

  /** Records a success when the loader returns, and not again when its transaction ends. */
  private void recordSuccess(LoadAttempt<K, V> load, LoadEnd end) {
    if (!load.awaitsCommit) {
      load.reportEnd(end);
      context.table().waitPolicy.recordLoadWithoutOverload(load.loadNanos());
    }
  }

  /** Handles a load that was interrupted or given up. Only {@code by} fails; the others retry. */
  private void onLeaderInterrupted(@Nullable Call<K, V> by, Throwable failure) {
    lease.release();
    attempt = null;
    hedging.onLeaderLeft();
    if (by == null) {
      flight.cancelBackgroundLoad();
    } else if (callers.remove(by)) {
      callers.endWait(by, WaitEnd.CANCELLED);
      by.fail(
          new PaddockInterruptedException("interrupted while loading " + context.key(), failure));
    }
    if (flight.state() == FlightState.ABANDONED) {
      flight.finish();
    } else {
      flight.acquire();
    }
  }

  /**
   * Stops supervising the load, and gives back the permits that no running loader needs.
   *
   * @param keepBulkhead whether a load that has begun keeps its {@code maxConcurrentLoads} permit
   *     until its loader ends
   */
  void stopSupervising(boolean keepBulkhead) {
    abandonTimer.cancel();
    LoadAttempt<K, V> load = attempt;
    if (load != null) {
      load.reportEnd(LoadEnd.ABANDONED);
    }
    if (permits != null) {
      permits.cancelRequests(keepBulkhead && load != null);
    }
  }
}
