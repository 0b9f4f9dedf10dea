/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.Loader;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.limit.Bulkhead;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.limit.Permit.Outcome;
import dev.paddock.internal.cache.load.LoadAttempt.BackgroundLoad;
import dev.paddock.internal.cache.load.bulk.BatchMember;
import dev.paddock.internal.cache.load.bulk.BatchingLoader;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.spi.Environment;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Acquires a load's permits: first from the bulkhead ({@code maxConcurrentLoads}), then from the
 * fleet-wide limit. A key of a bulk load gets its fleet-wide permit later, through its {@code
 * BatchPermit}. Confined to its flight's serialized tasks unless a method says otherwise.
 */
final class LoadPermits<K, V> implements BatchMember.Permits {
  private static final long QUEUE_CHECK_INTERVAL_NANOS = 100_000_000L;

  private final Flight<K, V> flight;
  private final LoadSupervisor<K, V> supervisor;
  private final FlightContext<K, V> context;
  private final CacheContext<K, V> cache;
  private final FlightCallers<K, V> callers;
  private final SerialExecutor serial;
  private final @Nullable LoadLimiter limiter;
  private final Permit.@Nullable KeyDemand permitDemand;

  /**
   * Set when the loader starts or the permit request is cancelled. Whichever happens first is
   * responsible for releasing {@link #fleetPermit}.
   */
  private final AtomicBoolean permitReleaseClaimed = new AtomicBoolean();

  private volatile Bulkhead.@Nullable Ticket bulkheadTicket;
  private volatile @Nullable Permit fleetPermit;
  private volatile @Nullable Runnable leaveBatch;
  private volatile List<Permit> inheritedPermits = List.of();
  private volatile boolean permitMissing;
  private boolean batched;

  /** Whether a caller that could run this load already holds a database connection. */
  private boolean hasDbConnection;

  private boolean hasLoadLimit;
  private boolean loadStarted;
  private boolean ended;
  private long queuedAtNanos;
  private @Nullable BypassCanceller<K, V> bypassCanceller;

  /** Runs {@link #onQueueCheck} periodically; null unless the load is queued for a permit. */
  private Environment.@Nullable Timer queueCheckTimer;

  LoadPermits(Flight<K, V> flight, LoadSupervisor<K, V> supervisor, FlightContext<K, V> context) {
    this.flight = flight;
    this.supervisor = supervisor;
    this.context = context;
    this.cache = context.table().cache;
    this.callers = context.callers();
    this.serial = context.serial();
    this.limiter = cache.limiter();
    this.permitDemand =
        limiter == null
            ? null
            : new Permit.KeyDemand(context.key(), () -> serial.execute(this::yieldLeaseIfQueued));
  }

  private static boolean isBatch(@Nullable Loader<?, ?> loader) {
    return LoadRun.isPartOfBulkRead(loader) || loader instanceof BatchingLoader;
  }

  void request(Bulkhead.CacheLimit bulkhead, @Nullable BackgroundLoad<K, V> background) {
    // Nested and bulk loads do not count towards maxConcurrentLoads, as queueing could deadlock.
    boolean uncounted = background != null && background.isBatch();
    List<Call<K, V>> all = callers.all();
    batched =
        all.isEmpty()
            ? background == null || isBatch(background.loader())
            : isBatch(all.get(0).loader);
    hasLoadLimit = limiter != null || bulkhead.isLimited();
    for (Call<K, V> call : all) {
      uncounted |= call.insideLoader || LoadRun.isPartOfBulkRead(call.loader);
      addPermitWaiter(call);
    }
    Bulkhead.Ticket request =
        uncounted
            ? bulkhead.enterUncounted()
            : bulkhead.enter(hasDbConnection, () -> serial.execute(this::onBulkheadAdmitted));
    bulkheadTicket = request;
    if (request == null) {
      flight.onLoadRefused();
      return;
    }
    boolean admitted = request.isAdmitted();
    if (admitted && (limiter == null || batched)) {
      beginLoad();
      return;
    }
    if (context.mode() == FlightMode.BYPASS) {
      bypassCanceller = new BypassCanceller<>(flight, context);
    }
    if (limiter != null) {
      Permit requested =
          new Permit(
              limiter,
              cache.config(),
              List.of(requireNonNull(permitDemand)),
              outcome -> serial.execute(() -> onPermitOutcome(outcome)));
      fleetPermit = requested;
      limiter.request(requested, !admitted);
    }
    if (!admitted) {
      startWaiting();
    }
  }

  private void addPermitWaiter(Call<K, V> call) {
    callers.withdrawFromLimiter(call);
    inheritedPermits = Permit.union(inheritedPermits, call.enclosingLoadPermits());
    hasDbConnection |= hasLoadLimit && !loadStarted && loadsWithDbConnection(call);
    if (limiter != null) {
      limiter.addWaiter(requireNonNull(permitDemand), call, hasDbConnection);
    }
  }

  private boolean loadsWithDbConnection(Call<K, V> call) {
    return call.claimant().holdsDbConnection()
        && call.blocksCallerThread()
        && !call.loadsOnExecutor(cache)
        && (!batched || call.claimant().batch() != null);
  }

  /** Sorts callers with a database connection first, as the permit may be reserved for them. */
  List<Call<K, V>> dbConnectionHoldersFirst(List<Call<K, V>> candidates) {
    return hasDbConnection
        ? candidates.stream()
            .sorted(Comparator.comparing(call -> !loadsWithDbConnection(call)))
            .toList()
        : candidates;
  }

  void addCaller(Call<K, V> call) {
    addPermitWaiter(call);
    boolean loading = loadStarted;
    Bulkhead.Ticket request = bulkheadTicket;
    if (hasDbConnection && request != null) {
      request.markHasDbConnection();
    }
    if (call.insideLoader && !loading) {
      // This call comes from inside another loader, which may hold the permit that this load is
      // queued for. Skip the bulkhead's queue, or the two loads could deadlock.
      leaveBulkheadQueue();
      onBulkheadAdmitted();
    }
    if (loading || queueCheckTimer != null) {
      callers.startWait(call);
    }
  }

  private void leaveBulkheadQueue() {
    Bulkhead.Ticket request = bulkheadTicket;
    if (request != null && !request.isAdmitted()) {
      request.leave();
    }
  }

  private void onBulkheadAdmitted() {
    Permit requested = fleetPermit;
    if (requested == null || batched) {
      onPermitOutcome(Outcome.GRANTED);
    } else {
      requested.limiter.onBulkheadAdmitted(requested);
    }
  }

  private void onPermitOutcome(Outcome outcome) {
    if (loadStarted || ended || flight.finishIfUnneeded()) {
      return;
    }
    if (outcome == Outcome.GRANTED) {
      leaveBulkheadQueue();
      beginLoad();
    } else {
      onNotGranted(outcome);
    }
  }

  private void yieldLeaseIfQueued() {
    if (isQueued()) {
      flight.yieldLease(QUEUE_CHECK_INTERVAL_NANOS);
    }
  }

  private void beginLoad() {
    loadStarted = true;
    stopWaiting();
    flight.beginLoad();
  }

  private void onNotGranted(Outcome outcome) {
    // Do not queue if all callers already have a value and only refresh it (refreshOnCaller).
    if (outcome == Outcome.REFUSED
        || (!callers.isEmpty() && callers.all().stream().allMatch(Call::isRefreshing))) {
      flight.onLoadRefused();
    } else {
      startWaiting();
    }
  }

  private void startWaiting() {
    if (queueCheckTimer == null) {
      queuedAtNanos = cache.engine().env().nanoTime();
      scheduleQueueCheck();
      supervisor.onQueuedForPermit();
    }
    callers.startWaits(null);
  }

  private void scheduleQueueCheck() {
    queueCheckTimer =
        cache
            .engine()
            .schedule(() -> serial.execute(this::onQueueCheck), QUEUE_CHECK_INTERVAL_NANOS);
  }

  private void onQueueCheck() {
    if (queueCheckTimer == null) {
      return;
    }
    context.responder().refuseFutilePermitWaits();
    if (flight.finishIfUnneeded()
        || (bypassCanceller != null && bypassCanceller.leaveQueueIfUnneeded())) {
      return;
    }
    if (limiter != null
        && callers.isEmpty()
        && cache.engine().env().nanoTime() - queuedAtNanos
            >= cache.config().maxLoadTime().toNanos()) {
      flight.onLoadRefused();
    } else {
      scheduleQueueCheck();
    }
  }

  private void stopWaiting() {
    if (queueCheckTimer != null) {
      queueCheckTimer.cancel();
      queueCheckTimer = null;
    }
  }

  boolean isQueued() {
    return !ended && (!loadStarted || awaitsBatchPermit());
  }

  /** Returns whether the key is in a batch that is waiting for its permit. Safe on any thread. */
  boolean awaitsBatchPermit() {
    return leaveBatch != null;
  }

  @Override
  public Permit.@Nullable KeyDemand demand() {
    return permitDemand;
  }

  @Override
  public void onBatchPermitRequested(Runnable leave) {
    leaveBatch = leave;
  }

  @Override
  public void onBatchPermitOutcome(Outcome outcome) {
    if (outcome == Outcome.GRANTED) {
      leaveBatch = null;
    }
    serial.execute(() -> {
      if (ended) {
        leaveBatch();
      } else if (outcome != Outcome.GRANTED) {
        if (!flight.finishIfUnneeded()) {
          onNotGranted(outcome);
        }
      } else if (queueCheckTimer != null) {
        stopWaiting();
        supervisor.startTimers();
      }
    });
  }

  void leaveBatch() {
    Runnable leave = leaveBatch;
    if (leave != null) {
      stopWaiting();
      leave.run();
    }
  }

  /**
   * Passes the fleet-wide permit to a starting loader, and returns whether the loader may run. Runs
   * on the loader's thread.
   */
  boolean tryTakePermit(Loader<K, V> loader) {
    Permit held = fleetPermit;
    if (limiter == null || isBatch(loader)) {
      releaseFleetPermit();
      return true;
    }
    permitMissing =
        held == null
            || batched
            || (permitReleaseClaimed.getAndSet(true) && !cache.engine().isClosed());
    if (held != null && !permitMissing && LoadRun.isAsynchronous(loader)) {
      held.scheduleExpiry(cache.config().maxLoadTime(), cache.events());
    }
    return !permitMissing;
  }

  /**
   * Returns whether the loader was not run because it had no fleet-wide permit. For example, a key
   * that leaves its batch to be loaded alone has no permit of its own.
   */
  boolean wasPermitMissing() {
    return permitMissing;
  }

  /** Returns the permits that the loader's own cache calls may borrow. Safe on any thread. */
  List<Permit> borrowablePermits() {
    Permit held = fleetPermit;
    return held == null ? inheritedPermits : Permit.union(inheritedPermits, List.of(held));
  }

  /** Releases the bulkhead and fleet-wide permits after the loader ends. Safe on any thread. */
  void releaseAll() {
    // Release the bulkhead first, so that the next load can take over the fleet-wide permit.
    leaveBulkhead();
    releaseFleetPermit();
  }

  /** Cancels the requests for permits. A running loader keeps its fleet-wide permit. */
  void cancelRequests(boolean keepBulkhead) {
    if (!keepBulkhead) {
      leaveBulkhead();
    }
    ended = true;
    stopWaiting();
    leaveBatch();
    if (!permitReleaseClaimed.getAndSet(true)) {
      releaseFleetPermit();
    }
  }

  private void leaveBulkhead() {
    Bulkhead.Ticket request = bulkheadTicket;
    if (request != null) {
      request.leave();
    }
  }

  /** Releases the fleet-wide permit. Safe on any thread. */
  void releaseFleetPermit() {
    Permit held = fleetPermit;
    if (held != null) {
      held.release();
    }
  }
}
