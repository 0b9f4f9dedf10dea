/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.LoadLimit;
import dev.paddock.LoadLimitState;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.limit.Permit.KeyDemand;
import dev.paddock.internal.cache.limit.Permit.Outcome;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.StoreKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * This process's queue for one fleet-wide load limit. A permit passes from one load to the next
 * without a round trip; {@link PermitLease} adjusts how many the process holds. Thread-safe.
 *
 * <p>Loads may wait for a database connection while the callers that hold all connections wait for
 * a permit. To prevent that, one permit can be reserved for loads that already have a connection.
 */
public final class LoadLimiter {
  public interface Waiter {
    /** Returns false for a refresh, which has a lower priority. */
    boolean isForeground();

    boolean isInsideLoader();

    List<Permit> enclosingLoadPermits();
  }

  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /** How many loads with a database connection may jump the queue in a row. */
  private static final int MAX_OVERTAKES = 3;

  /** The recent timeouts of all caches that share this limit. */
  public final TimeoutTracker timeoutTracker;

  final LoadLimit limit;
  private final String cacheName;
  final EngineContext engine;
  private final SerialExecutor serial = new SerialExecutor(LoadLimiter::logBug);
  private final PermitLease lease;
  private @Nullable PermitLease reservedLease;
  private final BlockedCalls blockedCalls = new BlockedCalls();

  /** All waiting permit requests. Each other set of requests in this class is a subset of it. */
  private final Set<Permit> queued = new LinkedHashSet<>();

  private final Set<Permit> queuedForeground = new LinkedHashSet<>();
  private final Set<Permit> queuedRefreshes = new LinkedHashSet<>();
  private final Set<Permit> foregroundAtBulkhead = new LinkedHashSet<>();
  private final Set<Permit> queuedPermitBorrowers = new LinkedHashSet<>();
  private final Set<Permit> queuedWithDbConnection = new LinkedHashSet<>();

  /** New requests, which move to {@link #reportedRequests} with the next report to the store. */
  private final Set<Permit> unreportedRequests = new LinkedHashSet<>();

  private final Set<Permit> reportedRequests = new LinkedHashSet<>();

  /** Queue lengths by cache. Refreshes count separately, so that they can't crowd out callers. */
  private final Map<String, AtomicInteger> foregroundQueueLengths = new HashMap<>();

  private final Map<String, AtomicInteger> refreshQueueLengths = new HashMap<>();

  private Set<String> peerWaitTokens = new HashSet<>();

  /** The number of permits in use, excluding the one reserved for loads with a connection. */
  private int permitsInUse;

  private int reservedPermitsInUse;
  private int overtakesInARow;
  private int runningForeground;
  private long lastGrantNanos;
  private @Nullable Permit deadlockBreakingPermit;
  private boolean waitCheckScheduled;
  private volatile LoadLimitState state;

  LoadLimiter(EngineContext engine, String cacheName, LoadLimit limit) {
    this.engine = engine;
    this.timeoutTracker = new TimeoutTracker(engine.env());
    this.limit = limit;
    this.cacheName = cacheName;
    this.lease =
        new PermitLease(
            engine, cacheName, limit, false, this::updateAndGrant, this::onPeerWaitTokens);
    this.state = lease.state(0, 0, 0);
    this.lastGrantNanos = engine.env().nanoTime();
  }

  public static void logBug(Throwable bug) {
    LOGGER.log(
        System.Logger.Level.ERROR, "A load limit failed inside Paddock: please report this", bug);
  }

  LoadLimitState state() {
    return state;
  }

  /** Registers with the store before any load, to learn how many permits to use in an outage. */
  void start() {
    updateAndGrant(lease::reportSoon);
  }

  /**
   * Returns the unused permits to the store, and stops counting as a user of the limit.
   *
   * @param permanently false to register again with the next load
   */
  public CompletableFuture<Boolean> unregister(boolean permanently) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    CompletableFuture<Boolean> reserveDone = new CompletableFuture<>();
    updateAndGrant(() -> {
      lease.unregister(permanently, done);
      if (reservedLease == null) {
        reserveDone.complete(true);
      } else {
        reservedLease.unregister(permanently, reserveDone);
      }
    });
    return done.thenCombine(reserveDone, Boolean::logicalAnd);
  }

  /** Reserves a permit for loads with a database connection, if the limit is at least 2. */
  public void reservePermit() {
    updateAndGrant(() -> {
      if (reservedLease == null && limit.permits() > 1) {
        lease.excludeReservedPermit();
        reservedLease =
            new PermitLease(
                engine,
                cacheName,
                limit,
                true,
                this::updateAndGrant,
                waits ->
                    queuedWithDbConnection.forEach(permit -> permit.reserveRequestAnswered = true));
      }
    });
  }

  /** Checks for an outage, because the application's own Redis command got no reply. */
  public void suspectOutage() {
    updateAndGrant(lease::suspectOutage);
  }

  public void request(Permit permit, boolean awaitsBulkhead) {
    updateAndGrant(() -> {
      if (permit.released) {
        return;
      }
      permit.awaitsBulkhead = awaitsBulkhead;
      queued.add(permit);
      if (!awaitsBulkhead) {
        unreportedRequests.add(permit);
      }
      for (KeyDemand demand : permit.demands) {
        demand.permit = permit;
        mergeDemand(permit, demand);
      }
      if (isAwaitedByPeer(permit, BlockedCalls.LOADER_WAIT_PREFIX)) {
        lease.reportSoon();
      }
    });
  }

  public void onBulkheadAdmitted(Permit permit) {
    updateAndGrant(() -> {
      if (queued.contains(permit) && permit.awaitsBulkhead) {
        permit.awaitsBulkhead = false;
        unreportedRequests.add(permit);
        updateQueueSubsets(permit);
      }
    });
  }

  /**
   * Records that a call waits for a key's load. The load inherits the call's priority, and may
   * borrow the permits of any loader that made the call.
   *
   * @param withConnection whether the load can run on a database connection that the call holds
   */
  public void addWaiter(KeyDemand demand, Waiter call, boolean withConnection) {
    boolean urgent = call.isForeground();
    updateAndGrant(() -> {
      demand.foreground |= urgent;
      demand.hasWaitingLoader |= call.isInsideLoader();
      demand.hasDbConnection |= withConnection;
      demand.borrowablePermits.addAll(permitsHeldBy(call));
      if (demand.permit != null && queued.contains(demand.permit)) {
        mergeDemand(demand.permit, demand);
      }
    });
  }

  private List<Permit> permitsHeldBy(Waiter call) {
    List<Permit> lenders = new ArrayList<>(call.enclosingLoadPermits());
    lenders.removeIf(permit -> permit.limiter != this || permit.released);
    return lenders;
  }

  private void mergeDemand(Permit permit, KeyDemand demand) {
    permit.foreground |= demand.foreground;
    permit.awaitedByLoader |= demand.hasWaitingLoader;
    permit.hasDbConnection |= demand.hasDbConnection;
    permit.borrowablePermits.addAll(demand.borrowablePermits);
    updateQueueSubsets(permit);
  }

  private void updateQueueSubsets(Permit permit) {
    setMembership(queuedForeground, permit, permit.foreground && !permit.awaitsBulkhead);
    setMembership(queuedRefreshes, permit, !permit.foreground && !permit.awaitsBulkhead);
    setMembership(foregroundAtBulkhead, permit, permit.foreground && permit.awaitsBulkhead);
    setMembership(queuedPermitBorrowers, permit, !permit.borrowablePermits.isEmpty());
    setMembership(queuedWithDbConnection, permit, permit.hasDbConnection && !permit.awaitsBulkhead);
  }

  private void setMembership(Set<Permit> set, Permit permit, boolean belongs) {
    if (belongs && queued.contains(permit)) {
      set.add(permit);
    } else {
      set.remove(permit);
    }
  }

  private void dequeue(Permit permit) {
    if (queued.remove(permit)) {
      updateQueueSubsets(permit);
      unreportedRequests.remove(permit);
      reportedRequests.remove(permit);
      permit.borrowablePermits.clear();
      if (permit.queueLength != null) {
        permit.queueLength.decrementAndGet();
      }
    }
  }

  void release(Permit permit) {
    updateAndGrant(() -> {
      dequeue(permit);
      if (permit.sharingLoads != null) {
        permit.sharingLoads.remove(permit);
        if (permit.usesReservedPermit) {
          reservedPermitsInUse -= permit.sharingLoads.isEmpty() ? 1 : 0;
        } else {
          runningForeground -= permit.foreground ? 1 : 0;
          permitsInUse -= permit.sharingLoads.isEmpty() ? 1 : 0;
        }
        permit.sharingLoads = null;
      }
    });
  }

  /**
   * Records that a call is waiting, for the next report to the store. The process that holds the
   * key's lease can then prioritize its load, give up the lease or break a deadlock.
   *
   * @param key the awaited key; null if its cache does not use this load limit
   * @return a task to run when the wait ends
   */
  public Runnable registerWait(Waiter call, @Nullable StoreKey key) {
    BlockedCalls.Wait wait =
        new BlockedCalls.Wait(key, permitsHeldBy(call), engine.env().nanoTime());
    if (wait.heldPermits.isEmpty() && (key == null || !call.isForeground())) {
      return () -> {};
    }
    updateAndGrant(() -> {
      blockedCalls.add(wait);
      if (key != null && Permit.findBorrowable(wait.heldPermits) != null) {
        lease.reportSoon();
      }
    });
    return () -> updateAndGrant(() -> blockedCalls.remove(wait));
  }

  private void updateAndGrant(Runnable change) {
    serial.execute(() -> {
      change.run();
      grantAvailable();
      reportDemand();
      state = lease.state(permitsInUse, reservedPermitsInUse, queued.size());
    });
  }

  private void grantAvailable() {
    if (engine.isClosed()) {
      return;
    }
    for (Permit permit : List.copyOf(queuedPermitBorrowers)) {
      Deque<Permit> users = Permit.findBorrowable(permit.borrowablePermits);
      if (users != null) {
        permit.usesReservedPermit = users.getLast().usesReservedPermit;
        users.add(permit);
        grantTo(permit, users);
      }
    }

    if (reservedLease != null
        && !queuedWithDbConnection.isEmpty()
        && reservedPermitsInUse < reservedLease.allowedLoads()
        && lease.mayUseReservedPermit(reservedLease)) {
      Permit permit = queuedWithDbConnection.iterator().next();
      permit.usesReservedPermit = true;
      reservedPermitsInUse++;
      grantTo(permit, new ArrayDeque<>(List.of(permit)));
    }
    while (permitsInUse < lease.allowedLoads()) {
      Set<Permit> next =
          queuedForeground.isEmpty() && (lease.allowsRefresh() || !foregroundAtBulkhead.isEmpty())
              ? queuedRefreshes
              : queuedForeground;
      if (next.isEmpty()) {
        return;
      }
      lastGrantNanos = engine.env().nanoTime();
      grantTo(preferConnectionHolder(next.iterator().next()));
    }
  }

  private Permit preferConnectionHolder(Permit first) {
    boolean overtaken =
        !first.hasDbConnection
            && !queuedWithDbConnection.isEmpty()
            && overtakesInARow < MAX_OVERTAKES;
    overtakesInARow = overtaken ? overtakesInARow + 1 : 0;
    return overtaken ? queuedWithDbConnection.iterator().next() : first;
  }

  private void grantTo(Permit permit) {
    permitsInUse++;
    grantTo(permit, new ArrayDeque<>(List.of(permit)));
  }

  private void grantTo(Permit permit, Deque<Permit> users) {
    dequeue(permit);
    permit.sharingLoads = users;
    runningForeground += permit.foreground && !permit.usesReservedPermit ? 1 : 0;
    state = lease.state(permitsInUse, reservedPermitsInUse, queued.size());
    permit.listener.accept(Outcome.GRANTED);
  }

  private void reportDemand() {
    int wanted = permitsInUse + queuedForeground.size() + queuedRefreshes.size();
    // A refresh keeps its maxConcurrentLoads permit while it is queued here. If callers are waiting
    // for a maxConcurrentLoads permit, refreshes may be blocking them, so refreshes are urgent too.
    int urgent =
        !foregroundAtBulkhead.isEmpty()
            ? wanted
            : queuedForeground.isEmpty()
                ? Math.min(permitsInUse, runningForeground)
                : permitsInUse + queuedForeground.size();
    if (lease.needsReport(permitsInUse, urgent, wanted)) {
      reportedRequests.addAll(unreportedRequests);
      unreportedRequests.clear();
      lease.reportDemand(permitsInUse, urgent, wanted, waitTokens());
    }
    int wantedReserved = reservedPermitsInUse + queuedWithDbConnection.size();
    if (reservedLease != null
        && reservedLease.needsReport(reservedPermitsInUse, wantedReserved, wantedReserved)) {
      reservedLease.reportDemand(reservedPermitsInUse, wantedReserved, wantedReserved, List.of());
    }
    if (!lease.isAwaitingReply()) {
      queueOrRefuse(reportedRequests);
      queueOrRefuse(unreportedRequests);
    }
    if (!waitCheckScheduled && !blockedCalls.isEmpty()) {
      waitCheckScheduled = true;
      engine.schedule(
          () -> updateAndGrant(this::reportBlockedCalls), BlockedCalls.MIN_REPORTED_WAIT_NANOS);
    }
  }

  private List<String> waitTokens() {
    List<String> tokens = new ArrayList<>(blockedCalls.waitTokens(engine.env().nanoTime()));
    if (reservedPermitsInUse > 0) {
      tokens.add(BlockedCalls.RESERVED_PERMIT_TOKEN);
    }
    return tokens;
  }

  private void reportBlockedCalls() {
    waitCheckScheduled = false;
    List<String> tokens = waitTokens();
    if (!tokens.equals(lease.reportedWaits())) {
      lease.reportSoon();
    }
    if (tokens.contains(BlockedCalls.POSSIBLE_DEADLOCK_TOKEN)) {
      breakDeadlock();
    }
  }

  /**
   * Notifies requests that they are queued, or refuses them if the queue is full. This happens only
   * after the store has had the chance to grant more permits.
   */
  private void queueOrRefuse(Set<Permit> permits) {
    for (Permit permit : List.copyOf(permits)) {
      if (permit.hasDbConnection
          && !permit.reserveRequestAnswered
          && reservedLease != null
          && reservedLease.isAwaitingReply()) {
        continue;
      }
      permits.remove(permit);
      AtomicInteger length =
          (permit.foreground ? foregroundQueueLengths : refreshQueueLengths)
              .computeIfAbsent(permit.cacheName, cache -> new AtomicInteger());
      if (length.get() >= permit.maxQueued && permit.borrowablePermits.isEmpty()) {
        dequeue(permit);
        permit.listener.accept(Outcome.REFUSED);
      } else {
        length.incrementAndGet();
        permit.queueLength = length;
        permit.listener.accept(Outcome.QUEUED);
        if (permit.released) {
          // Free the queue slot now, because release() does so only after this loop.
          dequeue(permit);
        }
      }
    }
  }

  private void onPeerWaitTokens(List<String> waits) {
    grantAvailable();
    peerWaitTokens = new HashSet<>(waits);
    if (!peerWaitTokens.isEmpty() && !engine.isClosed()) {
      for (Permit permit : List.copyOf(queued)) {
        for (KeyDemand demand : permit.demands) {
          if (peerWaitTokens.contains(BlockedCalls.LOADER_WAIT_PREFIX + demand.keyDigest)) {
            demand.yieldLease.run();
          }
        }
        if (!permit.foreground && isAwaitedByPeer(permit, BlockedCalls.CALLER_WAIT_PREFIX)) {
          permit.foreground = true;
          updateQueueSubsets(permit);
        }
      }
    }
    grantAvailable();
    if (peerWaitTokens.contains(BlockedCalls.POSSIBLE_DEADLOCK_TOKEN)) {
      breakDeadlock();
    }
    queueOrRefuse(reportedRequests);
  }

  private boolean isAwaitedByPeer(Permit permit, String tokenPrefix) {
    return !peerWaitTokens.isEmpty()
        && permit.demands.stream()
            .anyMatch(demand -> peerWaitTokens.contains(tokenPrefix + demand.keyDigest));
  }

  /** Runs one nested load beyond the limit if the queue is stuck, to break a deadlock. */
  private void breakDeadlock() {
    long before = engine.env().nanoTime() - BlockedCalls.DEADLOCK_SUSPICION_NANOS;
    if (lastGrantNanos - before > 0
        || (deadlockBreakingPermit != null && !deadlockBreakingPermit.released)) {
      return;
    }
    deadlockBreakingPermit =
        queued.stream()
            .filter(permit -> permit.awaitedByLoader && permit.startNanos - before <= 0)
            .findFirst()
            .orElse(null);
    if (deadlockBreakingPermit != null) {
      grantTo(deadlockBreakingPermit);
    }
  }
}
