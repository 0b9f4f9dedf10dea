/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.load.waiting.LoadStatus;
import dev.paddock.internal.cache.load.waiting.LoadStatus.Phase;
import dev.paddock.internal.cache.load.waiting.UnstoredOutcome;
import dev.paddock.internal.cache.load.waiting.WaitPolicy;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import dev.paddock.spi.FillOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Starts a second load, a <em>hedge</em>, when the {@link WaitPolicy} finds a load overdue.
 * Confined to the flight's serialized tasks.
 *
 * <p>A hedge takes over the lease, so only one waiter in the fleet can start a hedge. The store
 * treats the earlier load as if its lease had expired. Either load may end first, so the waiters
 * move to another flight, which watches the store for the first value. This flight remembers these
 * <em>former</em> waiters, and can give them its result even if the fill fails.
 *
 * <p>The store records when a load began, so all processes agree on when it is overdue. If each
 * process timed the load by itself, each would start its own hedge against a source that is already
 * slow.
 */
final class Hedging<K, V> {
  /** A lease request's encoded {@link LoadStatus}, and the lease that it takes over, if any. */
  record AcquireArgs(long encodedStatus, long takeOverEpoch, long takeOverSeq) {
    static final AcquireArgs NONE = new AcquireArgs(0, StoredEntry.NO_EPOCH, 0);
  }

  private record LeaseHolder(
      long epoch, long seq, boolean isSecondLoad, LoadStatus status, long loadStartNanos) {}

  private record FormerWaiter<K, V>(Call<K, V> call, boolean arrivedBeforeLoad) {}

  /**
   * The delay before waiters are notified that a value awaits a commit. Most commits come sooner.
   * In that case, no notification is sent and no waiter leaves to load for itself.
   */
  private static final long COMMIT_NOTIFICATION_DELAY_NANOS = 20_000_000L;

  private final Flight<K, V> flight;
  private final FlightTable<K, V> table;
  private final WaitPolicy policy;
  private final EngineContext engine;
  private final FlightCallers<K, V> callers;
  private final CallerResponder<K, V> responder;
  private final SerialExecutor serial;
  private final List<FormerWaiter<K, V>> formerWaiters = new ArrayList<>();

  private @Nullable LeaseHolder holder;

  private boolean takeoverRefused;

  private AcquireArgs acquireArgs = AcquireArgs.NONE;
  private int hedgeCount;

  private boolean waitedForEarlierLoad;

  private CompletionStage<?> lastStatusUpdate = CompletableFuture.completedFuture(true);

  private @Nullable LoadAttempt<K, V> runningLoad;
  private @Nullable LoadStatus loadStatus;
  private long runningSinceNanos;
  private int nestedLoadCount;
  private @Nullable FillLease ownedLease;
  private boolean loadOverdue;
  private Environment.@Nullable Timer overdueTimer;
  private long timerDueNanos;

  Hedging(
      Flight<K, V> flight,
      FlightTable<K, V> table,
      FlightCallers<K, V> callers,
      CallerResponder<K, V> responder,
      SerialExecutor serial) {
    this.responder = responder;
    this.flight = flight;
    this.table = table;
    this.policy = table.waitPolicy;
    this.engine = table.cache.engine();
    this.callers = callers;
    this.serial = serial;
  }

  /** Chooses which waiter runs a hedged load or a retry. */
  void chooseLoadingCall() {
    if (policy.isAdaptive() && (waitedForEarlierLoad || hedgeCount > 0) && !callers.isEmpty()) {
      callers.markAllArrivedEarly();
      callers.putFirst(WaitPolicy.chooseNextLoader(callers.earlyArrivals(), hedgeCount));
    }
  }

  AcquireArgs prepareAcquireArgs(LoadAttempt.@Nullable BackgroundLoad<K, V> background) {
    if (!policy.isAdaptive()) {
      return AcquireArgs.NONE;
    }
    LeaseHolder overdue = nanosUntilTakeover() <= 0 ? holder : null;
    hedgeCount = overdue != null ? overdue.status.hedges() + 1 : localHedgeCount();
    chooseLoadingCall();
    Call<K, V> leader =
        callers.isEmpty() ? requireNonNull(background).call() : callers.all().get(0);
    long encoded = policy.loadStatusFor(leader, hedgeCount).encode();
    acquireArgs =
        overdue == null
            ? new AcquireArgs(encoded, StoredEntry.NO_EPOCH, 0)
            : new AcquireArgs(encoded, overdue.epoch, overdue.seq);
    return acquireArgs;
  }

  private int localHedgeCount() {
    int most = 0;
    for (Call<K, V> call : callers.all()) {
      most = Math.max(most, call.waitHistory().localHedgeCount());
    }
    return most;
  }

  void onHeldByAnother(AcquireReply reply) {
    if (!policy.isAdaptive()) {
      return;
    }
    long now = engine.env().nanoTime();
    LeaseHolder before = holder;
    boolean same = before != null && before.epoch == reply.epoch() && before.seq == reply.seq();
    boolean second = reply.reason() == AcquireReply.Reason.SECOND_LOAD;
    takeoverRefused =
        same && (takeoverRefused || acquireArgs.takeOverEpoch != StoredEntry.NO_EPOCH);
    if (reply.note() != 0) {
      long since = now - reply.noteAgeMillis() * 1_000_000L;
      LoadStatus published = LoadStatus.decode(reply.note());
      // Keep the load's original start time while it waits for its transaction to commit.
      if (before != null && same && published.phase() == Phase.AWAITING_COMMIT) {
        since = before.loadStartNanos;
      }
      holder = new LeaseHolder(reply.epoch(), reply.seq(), second, published, since);
    } else if (!same) {
      long usual = policy.loadStatusFor(callers.all().get(0), 0).usualLoadMillis();
      LoadStatus guess = new LoadStatus(usual, 0, Phase.WITH_DB_CONNECTION);
      holder = new LeaseHolder(reply.epoch(), reply.seq(), second, guess, now);
    }
    hedgeCount = localHedgeCount();
    waitedForEarlierLoad = true;
    boolean hedge = LoadStatus.decode(reply.note()).hedges() > 0;
    for (Call<K, V> call : callers.all()) {
      call.waitHistory().countLoad(reply.epoch(), reply.seq(), hedge, second);
      trySkipCommitWait(call, requireNonNull(holder).status);
    }
  }

  long holderElapsedNanos() {
    return holder == null ? 0 : engine.env().nanoTime() - holder.loadStartNanos;
  }

  boolean awaitedTooManyLoads() {
    return callers.all().stream()
        .anyMatch(call ->
            !mayAwaitAnotherLoad(call)
                && call.waitHistory().awaitedLoads() > WaitPolicy.MAX_AWAITED_LOADS);
  }

  void onCallerJoined(Call<K, V> call) {
    if (holder != null) {
      call.waitHistory()
          .countLoad(holder.epoch, holder.seq, holder.status.hedges() > 0, holder.isSecondLoad);
      trySkipCommitWait(call, holder.status);
    }
  }

  /**
   * Handles a loaded value that awaits a commit. If the commit does not come quickly, notifies the
   * waiters and extends the lease to cover {@code waitNanos}. That single extension saves a large
   * transaction from repeatedly renewing thousands of leases.
   */
  void onCommitPending(@Nullable FillLease lease, long waitNanos) {
    LoadAttempt<K, V> deferred = runningLoad;
    if (deferred == null) {
      return;
    }
    Runnable notifyWaiters =
        () -> {
          if (runningLoad == deferred) {
            loadStatus =
                new LoadStatus(
                    requireNonNull(loadStatus).usualLoadMillis(),
                    hedgeCount,
                    Phase.AWAITING_COMMIT);
            if (lease != null) {
              lease.stopRenewing();
            }
            publishLoadStatus(lease, loadStatus, waitNanos / 1_000_000L);
            waiters().forEach(this::scheduleOverdueCheck);
          }
        };
    engine.schedule(() -> serial.execute(notifyWaiters), COMMIT_NOTIFICATION_DELAY_NANOS);
  }

  /**
   * Keeps two transactions from waiting for each other's commit. If both the loaded value and the
   * caller's own puts await a commit, the caller stops waiting and runs its method. Returns whether
   * the caller has left the flight.
   */
  private boolean trySkipCommitWait(Call<K, V> call, LoadStatus awaited) {
    boolean leaves =
        awaited.phase() == Phase.AWAITING_COMMIT
            && call.claimant().hasDeferredPuts()
            && callers.remove(call);
    if (leaves) {
      responder.redirect(call, WaitPolicy.WaiterAction.LOAD_ALONE, UnstoredOutcome.NOT_CACHEABLE);
    }
    return leaves;
  }

  boolean mayAwaitAnotherLoad(Call<K, V> call) {
    return !policy.isAdaptive() || call.waitHistory().awaitedLoads() < WaitPolicy.MAX_AWAITED_LOADS;
  }

  long nanosUntilTakeover() {
    return holder == null
        ? WaitPolicy.NEVER_NANOS
        : callers.all().stream()
            .mapToLong(this::nanosUntilTakeover)
            .min()
            .orElse(WaitPolicy.NEVER_NANOS);
  }

  long nanosUntilTakeover(Call<K, V> call) {
    LeaseHolder other = holder;
    return other == null || takeoverRefused || call.hasEnded()
        ? WaitPolicy.NEVER_NANOS
        : WaitPolicy.hedgeDelayNanos(
                other.status,
                call.claimant().holdsDbConnection(),
                WaitPolicy.hedgesEarly(call, other.status, other.loadStartNanos, callers))
            - (engine.env().nanoTime() - other.loadStartNanos);
  }

  void onLeaseGranted(AcquireReply reply) {
    holder = null;
    if (acquireArgs.takeOverEpoch == StoredEntry.NO_EPOCH
        || reply.epoch() != acquireArgs.takeOverEpoch) {
      hedgeCount = localHedgeCount();
      return;
    }
    callers.removeEnded();
    chooseLoadingCall();
    handOffWaiters(callers.isEmpty() ? null : callers.all().get(0));
  }

  /** Marks the load as queued for a permit. This prevents a hedge, which would only queue too. */
  void onQueuedForPermit(@Nullable FillLease lease) {
    publishLoadStatus(lease, new LoadStatus(0, hedgeCount, Phase.QUEUED), 0);
  }

  void onLoadStarted(LoadAttempt<K, V> load, @Nullable FillLease lease) {
    if (!policy.isAdaptive()) {
      return;
    }
    Call<K, V> loadingCall = requireNonNull(load.loadingCall);
    if (hedgeCount > 0 && runningLoad != load) {
      policy.warnings.reportHedge(loadingCall);
    }
    runningLoad = load;
    ownedLease = lease;
    loadStatus = policy.loadStatusFor(loadingCall, hedgeCount);
    runningSinceNanos = engine.env().nanoTime();
    publishLoadStatus(lease, loadStatus, 0);
    waiters().forEach(this::scheduleOverdueCheck);
  }

  private void publishLoadStatus(@Nullable FillLease lease, LoadStatus status, long minMillis) {
    LoadStatus stored = LoadStatus.decode(acquireArgs.encodedStatus);
    if (lease != null
        && acquireArgs.encodedStatus != 0
        && (stored.phase() != status.phase() || stored.hedges() != status.hedges())) {
      acquireArgs = new AcquireArgs(status.encode(), StoredEntry.NO_EPOCH, 0);
      lastStatusUpdate =
          lastStatusUpdate.thenCompose(sent ->
              table.fillWriter.publishLoadStatus(flight.key(), lease, status.encode(), minMillis));
    }
  }

  void scheduleOverdueCheck(Call<K, V> waiter) {
    if (runningLoad == null || trySkipCommitWait(waiter, requireNonNull(loadStatus))) {
      return;
    }
    long nanos = nanosUntilOverdue(waiter);
    long due = engine.env().nanoTime() + nanos;
    if (nanos < table.cache.config().maxLoadTime().toNanos()
        && (overdueTimer == null || due - timerDueNanos < 0)) {
      cancelTimer();
      timerDueNanos = due;
      overdueTimer =
          engine.schedule(() -> serial.execute(this::hedgeIfOverdue), Math.max(0, nanos));
    }
  }

  private long nanosUntilOverdue(Call<K, V> waiter) {
    LoadStatus running = requireNonNull(loadStatus);
    // Some waiters hedge sooner than others. If this load owns the lease, such a waiter may exist
    // in another process. Use the shorter delay for local waiters too, so that they are already
    // watching the store when the other process starts its hedge.
    boolean early =
        (ownedLease != null && waiter.claimant().isTimed())
            || WaitPolicy.hedgesEarly(waiter, running, runningSinceNanos, callers);
    boolean holdsConnection =
        ownedLease != null
            ? policy.waitersMayHoldDbConnections()
            : waiter.claimant().holdsDbConnection();
    long hedgeDelay =
        mayBeNestedCall(waiter)
            ? WaitPolicy.nestedHedgeDelayNanos(running, nestedLoadCount)
            : WaitPolicy.hedgeDelayNanos(running, holdsConnection, early);
    return hedgeDelay - (engine.env().nanoTime() - runningSinceNanos);
  }

  private boolean mayBeNestedCall(Call<K, V> waiter) {
    return WaitPolicy.mayBeNested(waiter.claimant(), loadingCall().claimant());
  }

  private Call<K, V> loadingCall() {
    return requireNonNull(requireNonNull(runningLoad).loadingCall);
  }

  private List<Call<K, V>> waiters() {
    Call<K, V> loadingCall = loadingCall();
    List<Call<K, V>> waiters = callers.all();
    waiters.removeIf(call -> call.equals(loadingCall) || call.hasEnded());
    return waiters;
  }

  private void hedgeIfOverdue() {
    cancelTimer();
    if (runningLoad == null) {
      return;
    }
    List<Call<K, V>> due = waiters().stream().filter(call -> nanosUntilOverdue(call) <= 0).toList();
    List<Call<K, V>> nested = due.stream().filter(this::mayBeNestedCall).toList();
    if (!nested.isEmpty()) {
      // The running loader may have made these calls on other threads and be waiting for them, so
      // give them a separate load. That load stores nothing, because its result could displace the
      // running loader's result.
      nestedLoadCount++;
      loadOverdue = true;
      nested.forEach(this::removeWaiter);
      policy.warnings.reportHedge(nested.get(0));
      table.loadUncachedTogether(nested);
    }
    if (due.size() > nested.size()) {
      loadOverdue = true;
      if (ownedLease == null) {
        waiters().forEach(call -> call.waitHistory().setLocalHedgeCount(hedgeCount + 1));
      }
      handOffWaiters(loadingCall());
    } else {
      waiters().forEach(this::scheduleOverdueCheck);
    }
  }

  /** Sends the waiters and all future callers to another flight. Only the loading caller stays. */
  void handOffWaiters(@Nullable Call<K, V> loadingCall) {
    table.makeUnjoinable(flight.key(), flight);
    List<Call<K, V>> others = callers.all();
    others.removeIf(call -> call.equals(loadingCall) || call.hasEnded());
    for (Call<K, V> call : others) {
      call.attemptFlags.prepareToChangeFlight();
      removeWaiter(call);
    }
    table.readCallbacks.startOver(others);
  }

  private void removeWaiter(Call<K, V> call) {
    formerWaiters.add(new FormerWaiter<>(call, callers.arrivedEarly(call)));
    callers.remove(call);
    callers.stopTimers(call); // The wait itself continues in the next flight.
  }

  /** Returns whether this load started because an earlier hedge was overdue too. */
  boolean isRepeatedHedge() {
    return hedgeCount > 1;
  }

  boolean hasWaitersBesides(Call<K, V> loadingCall) {
    return callers.all().stream().anyMatch(call -> !call.equals(loadingCall) && !call.hasEnded())
        || formerWaiters.stream().anyMatch(each -> !each.call.hasEnded());
  }

  /**
   * Returns the waiters that moved to another flight but can still use this load's result. Those
   * that joined after the load began must also pass the {@code mayShare} test.
   */
  List<Call<K, V>> eligibleFormerWaiters(Predicate<Call<K, V>> mayShare) {
    List<Call<K, V>> waiters = new ArrayList<>();
    for (FormerWaiter<K, V> each : formerWaiters) {
      if (!each.call.isChosenToLoad() && (each.arrivedBeforeLoad || mayShare.test(each.call))) {
        waiters.add(each.call);
      }
    }
    return waiters;
  }

  /** Records a successful load's duration. The outcome is null if no fill was sent or answered. */
  void onLoaded(LoadAttempt<K, V> load, @Nullable FillOutcome outcome) {
    if (!policy.isAdaptive()) {
      return;
    }
    boolean first =
        outcome == FillOutcome.STORED
            || outcome == FillOutcome.STORED_LATE
            || outcome == FillOutcome.DISCARDED;
    // If a hedge or a nested load may have finished first, do not record the duration. That other
    // load may have blocked this load, which would then look slower than it is.
    if (nestedLoadCount == 0 && (first || (outcome == null && !loadOverdue))) {
      policy.recordLoadTime(
          requireNonNull(load.loadingCall),
          load.loadNanos(),
          requireNonNull(loadStatus).usualLoadMillis(),
          hedgeCount > 0 || outcome == FillOutcome.STORED_LATE);
    }
  }

  boolean isLoadOverdue() {
    return loadOverdue;
  }

  void stopOverdueChecks() {
    cancelTimer();
    runningLoad = null;
  }

  /** Handles an interrupted or cancelled load, which counts as one that each caller waited for. */
  void onLeaderLeft() {
    FillLease lost = ownedLease;
    if (lost != null) {
      callers
          .all()
          .forEach(
              call -> call.waitHistory().countLoad(lost.epoch, lost.seq, hedgeCount > 0, false));
    } else {
      callers.all().forEach(call -> call.waitHistory().countLoad());
    }
    waitedForEarlierLoad = true;
    loadOverdue = false;
    nestedLoadCount = 0;
  }

  void close() {
    stopOverdueChecks();
    formerWaiters.clear();
  }

  private void cancelTimer() {
    if (overdueTimer != null) {
      overdueTimer.cancel();
      overdueTimer = null;
    }
  }
}
