/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockClosedException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.limit.Bulkhead;
import dev.paddock.internal.cache.load.LoadAttempt.BackgroundLoad;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.ClaimCall;
import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.load.waiting.FallbackHandler.Reason;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One load of one key in this process, and the callers that share it.
 *
 * <p>This class lets callers join and leave, and makes every change of {@link FlightState}. Three
 * stages do the work in between: {@link AcquireStage}, {@link LoadSupervisor} and {@link
 * LoadCompletion}. {@code docs/internals/loads.md} has the diagram and the invariants.
 *
 * <p>They all run in the tasks of one {@link SerialExecutor}, so they need no locks. Loaders,
 * codecs and fallbacks never run there, but in a caller's context.
 *
 * <p>There is no class per state, because states share data: a subscription lasts through many
 * polls, and a load outlives its timeout. {@link CallerResponder} and {@link
 * LoadAttempt.StartConditions} keep the first and last stages independent of each other.
 */
public final class Flight<K, V> {
  final long id;
  final FlightMode mode;
  private final FlightTable<K, V> table;
  private final CacheContext<K, V> cache;
  private final EngineContext engine;
  private final StoreKey key;
  private final SerialExecutor serial = new SerialExecutor(this::onInternalFailure);
  private final FlightCallers<K, V> callers;
  private final CallerResponder<K, V> responder;
  private final Hedging<K, V> hedging;
  private final LoadTimeouts<K, V> timeouts;
  private final FlightLease lease;
  private final AcquireStage<K, V> acquireStage;
  private final LoadSupervisor<K, V> supervisor;

  /**
   * Limits the wait for {@link #bulkheadTicket}, a backoff, or the pause after {@link #yieldLease}.
   */
  private final RestartableTimer timer;

  private volatile FlightState state = FlightState.NEW;

  /** The loader to run even if no caller is left; null if the flight exists only for callers. */
  private @Nullable BackgroundLoad<K, V> backgroundLoad;

  /** The permit for a loader thread or a background refresh, granted or queued. */
  private Bulkhead.@Nullable Ticket bulkheadTicket;

  Flight(
      long id,
      FlightTable<K, V> table,
      StoreKey key,
      FlightMode mode,
      @Nullable StoredEntry entryToRefresh,
      boolean lastReadMissed) {
    this.id = id;
    this.mode = mode;
    this.table = table;
    this.cache = table.cache;
    this.engine = cache.engine();
    this.key = key;
    this.timer = new RestartableTimer(engine);
    this.lease = new FlightLease(table.fillWriter, key, mode);
    this.callers = new FlightCallers<>(cache, table.waitCounter, serial::execute, this::onMaxWait);
    this.responder = new CallerResponder<>(table, key, callers, this::storeCondition);
    this.timeouts = new LoadTimeouts<>(table, callers, this::onLoadTimeout, this::retryAfter);
    this.hedging = new Hedging<>(this, table, callers, responder, serial);
    FlightContext<K, V> context =
        new FlightContext<>(
            table, key, mode, entryToRefresh, serial, callers, responder, hedging, timeouts, lease);
    this.acquireStage = new AcquireStage<>(this, context, lastReadMissed);
    this.supervisor = new LoadSupervisor<>(this, context);
  }

  // Any thread may call the methods from here up to and including detachOtherFlights.

  /** Starts the flight as soon as {@code limit}, if any, has a permit for it. */
  void begin(
      List<Call<K, V>> firstCalls,
      @Nullable BackgroundLoad<K, V> refresh,
      Bulkhead.@Nullable CacheLimit limit) {
    serial.execute(() -> {
      boolean joined = !callers.isEmpty();
      backgroundLoad = refresh;
      firstCalls.forEach(this::addLateCaller);
      acquireStage.setSkipStore(
          !firstCalls.isEmpty()
              && callers.all().stream().allMatch(call -> call.attemptFlags.skipsStore()));
      if (engine.isClosed()) {
        abort();
      } else if (limit == null || joined) {
        acquire();
      } else {
        awaitAdmission(limit);
      }
    });
  }

  /** Lets a caller share the flight. If it has ended meanwhile the caller starts over. */
  void join(Call<K, V> call) {
    serial.execute(() -> onJoin(call));
  }

  void endIfBackingOff() {
    serial.execute(() -> {
      if (state == FlightState.BACKING_OFF) {
        finish();
      }
    });
  }

  /**
   * Releases the lease because the process is stopping.
   *
   * @param close whether to end the flight too; otherwise its load continues and is still stored
   */
  public CompletableFuture<Boolean> stop(boolean close) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    serial.execute(() -> {
      FillLease held = lease.get();
      // Also release a lease that is still being requested, because it may be granted.
      String holder =
          held != null
              ? held.owner
              : state == FlightState.ACQUIRING ? acquireStage.pendingOwner() : null;
      lease.stopRenewing();
      CompletionStage<Boolean> released =
          holder == null
              ? CompletableFuture.completedFuture(false)
              : close
                  ? table.fillWriter.release(key, holder, 0)
                  : table.fillWriter.releaseEarly(key, holder);
      if (close) {
        abort();
      }
      released.thenAccept(done::complete);
    });
    return done;
  }

  StoreKey key() {
    return key;
  }

  FlightState state() {
    return state;
  }

  /** Returns whether a read would most likely miss and join this flight. */
  boolean lastReadMissed() {
    return acquireStage.lastReadMissed();
  }

  public boolean holdsLease() {
    return lease.isPresent();
  }

  public long loadingNanos() {
    LoadAttempt<K, V> load = supervisor.attempt();
    return load != null && state.expectsResult() ? load.elapsedNanos() : 0;
  }

  /** Returns whether the load was abandoned while its loader was still running. */
  public boolean isOverdue() {
    return state == FlightState.ABANDONED && !supervisor.awaitsCommit();
  }

  boolean isJoinable() {
    return table.isJoinable(key, this);
  }

  void markKeyChanged() {
    LoadAttempt<K, V> load = supervisor.attempt();
    if (load != null) {
      load.keyChangedLocally = true;
    }
  }

  void detachOtherFlights() {
    table.detachLoads(key, this);
  }

  private void awaitAdmission(Bulkhead.CacheLimit limit) {
    // Resume on the executor. A flight that ends immediately admits the next queued flight, so
    // resuming on the same thread would recurse through the whole queue.
    bulkheadTicket = limit.enter(() -> engine.execute(() -> serial.execute(this::onAdmitted)));
    if (bulkheadTicket == null) {
      onNotAdmitted();
    } else if (bulkheadTicket.isAdmitted()) {
      acquire();
    } else {
      timer.start(
          cache.config().maxLoadTime().toNanos(), () -> serial.execute(this::onNotAdmitted));
      callers.all().stream().filter(table.fallbackHandler::hasFallback).forEach(callers::startWait);
    }
  }

  private void onAdmitted() {
    if (state == FlightState.NEW) {
      callers.excludeQueueTime();
      acquire();
    }
  }

  private void onNotAdmitted() {
    if (state == FlightState.NEW) {
      cache.events().onLoadRefused(key);
      responder.failAll(finish(), Reason.QUEUE_FULL, Duration.ZERO, null);
    }
  }

  void releaseAdmission() {
    if (bulkheadTicket != null) {
      bulkheadTicket.leave();
      bulkheadTicket = null;
    }
  }

  private void onJoin(Call<K, V> call) {
    switch (state) {
      case DONE, ABANDONED -> table.readCallbacks.startOver(List.of(call));
      case NEW -> {
        addLateCaller(call);
        acquireStage.setSkipStore(
            storeCondition() == StoreCondition.FAILED && call.attemptFlags.skipsStore());
        if (bulkheadTicket != null && (backgroundLoad != null || !table.mayQueueForThread(call))) {
          releaseAdmission();
          onAdmitted();
        } else if (table.fallbackHandler.hasFallback(call)) {
          callers.startWait(call);
        }
      }
      case QUEUED, LOADING -> {
        if (cannotUseResult(call)) {
          table.makeUnjoinable(key, this);
          table.readCallbacks.startOver(List.of(call));
          return;
        }
        addLateCaller(call);
        if (state == FlightState.LOADING) {
          requireNonNull(supervisor.attempt()).secondLoad.onLateCaller();
        }
        supervisor.addWaiter(call);
      }
      case BACKING_OFF -> {
        // The store may have recovered. Skip the store only if the new call itself has to skip it.
        acquireStage.setSkipStore(call.attemptFlags.skipsStore());
        addLateCaller(call);
        acquire();
      }
      case ACQUIRING, WAITING, FILLING -> {
        addLateCaller(call);
        callers.startWait(call);
        if (state == FlightState.WAITING) {
          acquireStage.addWaiter(call);
        }
      }
    }
  }

  /**
   * Returns whether the running load's result may be outdated for a new caller. The key may have
   * been invalidated before the caller arrived. Without a lease, the store cannot rule that out.
   */
  private boolean cannotUseResult(Call<K, V> call) {
    return state == FlightState.LOADING
        && !lease.isPresent()
        && call instanceof ClaimCall
        && !requireNonNull(supervisor.attempt()).mayAwaitUnconfirmed(call);
  }

  private void addLateCaller(Call<K, V> call) {
    callers.addLateArrival(call);
    timeouts.tryStartSoftTimeout(call);
  }

  /** Removes a caller at its soft or hard timeout, without cancelling this flight's own load. */
  private void onLoadTimeout(Call<K, V> call) {
    callers.remove(call);
    callers.endWait(call, WaitEnd.TIMED_OUT);
    if (callers.isEmpty() && backgroundLoad == null) {
      if (state == FlightState.WAITING) {
        finish();
      } else if (state == FlightState.ACQUIRING || supervisor.isQueued()) {
        backgroundLoad =
            state == FlightState.LOADING
                ? new BackgroundLoad<>(call, requireNonNull(call.loader))
                : BackgroundLoad.of(call);
      }
    }
  }

  private void onMaxWait(Call<K, V> call) {
    boolean queued = supervisor.isQueued();
    responder.afterMaxWait(call, queued, retryAfter());
    if (queued && !finishIfUnneeded()) {
      supervisor.leaveBatchIfLoadedBy(call);
    }
    if (state == FlightState.WAITING && callers.isEmpty()) {
      if (backgroundLoad == null) {
        finish();
      } else {
        backOff(retryAfter().toMillis());
      }
    }
  }

  /** If no caller is left to run the load, keeps this call's loader for a background refresh. */
  void keepLoaderForRefresh(Call<K, V> call) {
    if (callers.isEmpty() && backgroundLoad == null) {
      backgroundLoad = BackgroundLoad.of(call);
    }
  }

  @Nullable BackgroundLoad<K, V> backgroundLoad() {
    return backgroundLoad;
  }

  void cancelBackgroundLoad() {
    backgroundLoad = null;
  }

  /** Returns the time left on the key's lease, whoever holds it. */
  Duration retryAfter() {
    FillLease held = lease.get();
    long left = held != null ? held.leftNanos() : acquireStage.nanosUntilHolderExpiry();
    return Duration.ofNanos(Math.max(left, 1_000_000L));
  }

  private StoreCondition storeCondition() {
    return acquireStage.storeCondition();
  }

  /** Asks for the value or the lease, for all callers so far. */
  void acquire() {
    timer.cancel();
    if (!finishIfUnneeded()) {
      callers.markAllArrivedEarly();
      state = FlightState.ACQUIRING;
      acquireStage.requestValueOrLease();
    }
  }

  void startWaiting() {
    state = FlightState.WAITING;
    callers.startWaits(null);
  }

  void poll() {
    if (state == FlightState.WAITING) {
      acquire();
    }
  }

  /**
   * Delays the next refresh of a key whose callers have all left. The flight stays in the table for
   * {@code millis}, which keeps hits from starting another refresh. If the flight was loading a
   * missing key rather than refreshing a value, it ends immediately.
   */
  void backOff(long millis) {
    if (backgroundLoad != null) {
      backgroundLoad.withdrawFromBatch();
    } else if (lastReadMissed() || !cache.config().refreshOnCaller()) {
      finish();
      return;
    }
    releaseAdmission();
    state = FlightState.BACKING_OFF;
    acquireStage.reset();
    acquireStage.stopWatching();
    timer.start(Math.max(millis, 1) * 1_000_000L, this::endIfBackingOff);
  }

  /** Serves the callers that joined before the store was asked. Later ones read the key again. */
  void onHit(@Nullable StoredEntry entry) {
    List<Call<K, V>> served = callers.earlyArrivals();
    List<Call<K, V>> again = callers.lateArrivals();
    // Serve the callers before finish(), whose system call to unsubscribe would delay them.
    table.makeUnjoinable(key, this);
    table.unregister(this);
    responder.serve(served, entry);
    finish();
    responder.startOver(again);
  }

  void onGranted() {
    if (callers.isEmpty()
        && bulkheadTicket == null
        && backgroundLoad != null
        && !backgroundLoad.isBatch()) {
      // The load has become a background refresh, so it counts towards the limit on refreshes.
      bulkheadTicket = table.refreshLimit.enter(() -> {});
      if (bulkheadTicket == null || !bulkheadTicket.isAdmitted()) {
        onLoadRefused();
        return;
      }
    }
    queueLoad();
  }

  /** Loads as soon as the load limits allow it, under the current lease if there is one. */
  void queueLoad() {
    callers.removeEnded();
    hedging.chooseLoadingCall();
    acquireStage.stopWatching();
    lease.startRenewing();
    state = FlightState.QUEUED;
    supervisor.requestPermits();
  }

  /** Releases a queued load's lease, so that another process with a permit can load the key. */
  void yieldLease(long nanos) {
    if (lease.getIfOwned() != null) {
      supervisor.stopSupervising(false);
      lease.release();
      callers.all().forEach(call -> call.attemptFlags.forceLoadIfRefresh());
      acquireStage.reset();
      startWaiting();
      timer.start(nanos, () -> serial.execute(this::poll));
    }
  }

  /** Gives up a load that got no permit. Callers get a stale value, a fallback or an exception. */
  void onLoadRefused() {
    supervisor.stopSupervising(false);
    cache.events().onLoadRefused(key);
    lease.release();
    if (callers.isEmpty()) {
      backOff(engine.gateway().timeoutMillis());
    } else {
      responder.failAll(finish(), Reason.QUEUE_FULL, Duration.ZERO, null);
    }
  }

  void beginLoad() {
    callers.markAllArrivedEarly();
    state = FlightState.LOADING;
    supervisor.startAttempt(acquireStage.startConditions());
  }

  void startFilling() {
    state = FlightState.FILLING;
  }

  /** Lets another load of the key start, although this load may still return a result. */
  void abandon() {
    lease.stopRenewing();
    supervisor.stopSupervising(false);
    releaseAdmission();
    hedging.close();
    table.makeUnjoinable(key, this);
    state = FlightState.ABANDONED;
  }

  /** Ends the flight and releases its lease if nobody needs the load. Returns whether it did. */
  boolean finishIfUnneeded() {
    callers.removeEnded();
    if (!callers.isEmpty() || backgroundLoad != null) {
      return false;
    }
    lease.release();
    finish();
    return true;
  }

  /**
   * Ends the flight because the engine is closing or nobody can run the load. If a caller's value
   * is already loaded, or its thread is running the loader, the caller still gets the result. All
   * other callers fail. Does not release the lease.
   */
  void abort() {
    lease.forget();
    LoadAttempt<K, V> load = supervisor.attempt();
    boolean loading = state.expectsResult();
    List<Call<K, V>> served = state == FlightState.FILLING ? callers.earlyArrivals() : List.of();
    for (Call<K, V> call : finish()) {
      if (loading && load != null && load.blocksThreadOf(call)) {
        // Keep the caller whose thread is running the loader, so that it still gets the result.
        state = FlightState.ABANDONED;
        callers.addLateArrival(call);
        callers.markAllArrivedEarly();
      } else if (load != null && served.contains(call)) {
        responder.deliver(load, call);
      } else {
        callers.endWait(call, WaitEnd.FAILED);
        call.fail(new PaddockClosedException("closed while waiting for " + key));
      }
    }
  }

  private void onInternalFailure(Throwable bug) {
    lease.release();
    LoadAttempt<K, V> load = supervisor.attempt();
    if (load != null) {
      load.resultHandled.complete(null);
    }
    for (Call<K, V> call : finish()) {
      callers.withdrawFromAllLimits(call);
      call.fail(
          new LoadFailedException(
              "loading " + key + " failed inside Paddock: please report this", bug, Duration.ZERO));
    }
  }

  /** Ends the flight and returns its callers, whose retries will now start a new flight. */
  List<Call<K, V>> finish() {
    if (backgroundLoad != null) {
      backgroundLoad.withdrawFromBatch();
    }
    supervisor.stopSupervising(state == FlightState.LOADING);
    table.makeUnjoinable(key, this);
    table.unregister(this);
    releaseAdmission();
    state = FlightState.DONE;
    List<Call<K, V>> all = callers.all();
    callers.clear();
    hedging.close();
    acquireStage.stopWatching();
    timer.cancel();
    return all;
  }
}
