/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.entry.LocalCaches;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.FallbackHandler.Reason;
import dev.paddock.internal.cache.load.waiting.LoadStatus;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first stage of a {@link Flight}: asks the store for the value or the lease, and asks again
 * while another flight loads. After each reply, it tells the flight to serve a hit, wait, load,
 * back off or fail. Confined to the flight's serialized tasks.
 */
final class AcquireStage<K, V> {
  private final Flight<K, V> flight;
  private final FlightContext<K, V> context;
  private final CacheContext<K, V> cache;
  private final StoreKey key;
  private final FlightMode mode;
  private final FlightCallers<K, V> callers;
  private final CallerResponder<K, V> responder;
  private final Hedging<K, V> hedging;
  private final LeaseRequests<K, V> requests;
  private final KeyPoller poller;

  private StoreCondition storeCondition = StoreCondition.HEALTHY;

  /** The stale value that the store returned with the lease. */
  private @Nullable StoredEntry staleEntry;

  private volatile boolean lastReadMissed;

  AcquireStage(Flight<K, V> flight, FlightContext<K, V> context, boolean lastReadMissed) {
    this.flight = flight;
    this.context = context;
    this.cache = context.table().cache;
    this.key = context.key();
    this.mode = context.mode();
    this.callers = context.callers();
    this.responder = context.responder();
    this.hedging = context.hedging();
    this.lastReadMissed = lastReadMissed;
    this.requests = new LeaseRequests<>(context.table(), key);
    this.poller =
        new KeyPoller(
            cache.engine(),
            cache.events(),
            key,
            context.serial()::execute,
            flight::poll,
            this::tryServeSignal);
  }

  /** Returns whether the last read found no value at all. Safe on any thread. */
  boolean lastReadMissed() {
    return lastReadMissed;
  }

  StoreCondition storeCondition() {
    return storeCondition;
  }

  /** Sets whether the next attempt skips the store, as it does after a store failure. */
  void setSkipStore(boolean skip) {
    storeCondition = skip ? StoreCondition.FAILED : StoreCondition.HEALTHY;
  }

  LoadAttempt.StartConditions startConditions() {
    return new LoadAttempt.StartConditions(storeCondition, staleEntry, requests.tagVersions);
  }

  /** Returns the owner ID of a lease that was requested but not yet granted, or null. */
  @Nullable String pendingOwner() {
    return requests.ownerId;
  }

  long nanosUntilHolderExpiry() {
    return requests.nanosUntilHolderExpiry();
  }

  /** Requests the value or the lease, unless the mode is UNCACHED or the store has failed. */
  void requestValueOrLease() {
    poller.onPollSent();
    staleEntry = null;
    setSkipStore(storeCondition == StoreCondition.FAILED && mode != FlightMode.UNCACHED);
    Hedging.AcquireArgs args = hedging.prepareAcquireArgs(flight.backgroundLoad());
    if (mode == FlightMode.UNCACHED) {
      flight.queueLoad();
    } else if (storeCondition == StoreCondition.FAILED) {
      loadWithoutStore();
    } else {
      requests.mayBorrowLease =
          mode.skipsWaiting()
              || !callers.earlyArrivals().stream().allMatch(hedging::mayAwaitAnotherLoad);
      requests.send(
          callers.earlyArrivals(),
          context.entryToRefresh(),
          mode,
          args,
          reply -> context.serial().execute(() -> onReply(reply)));
    }
  }

  private void onReply(@Nullable AcquireReply reply) {
    if (flight.state() != FlightState.ACQUIRING) {
      // Ignore the reply, because the flight was closed and has already released the lease.
      return;
    }
    if (mode == FlightMode.REFRESH) {
      if (reply != null && reply.granted()) {
        onGranted(reply);
      } else {
        flight.finish().forEach(call -> call.onNotGranted(reply));
      }
      return;
    }
    if (reply == null) {
      onStoreFailed();
      return;
    }
    if (requests.tryPrepareResend(reply)) {
      flight.acquire();
      return;
    }
    callers.earlyArrivals().forEach(call -> call.attemptFlags.stopForcingLoad());
    long tally = requests.takeUnstoredCounterDelta(reply);
    requests.recordHolder(reply);
    lastReadMissed =
        reply.status() == AcquireReply.Status.GRANTED || reply.status() == AcquireReply.Status.WAIT;
    if (reply.status() != AcquireReply.Status.DEGRADED) {
      keepStaleFallbacks(reply.entry());
    }
    context.table().unseenDeletes.onLoadReason(reply.reason());
    if (mode != FlightMode.UNSHARED) {
      responder.onOtherLoadsStoredNothing(tally, hedging.holderElapsedNanos(), reply.granted());
    }
    actOn(reply);
  }

  private void actOn(AcquireReply reply) {
    StoredEntry entry = reply.entry();
    switch (reply.status()) {
      case HIT -> flight.onHit(entry);
      case FRESH -> {
        if (cache.config().refreshOnCaller()) {
          serveStale(entry, false, false);
        }
        if (context.entryToRefresh() != null && callers.isEmpty()) {
          // Back off, because another load is already refreshing the value.
          flight.backOff(reply.leftMillis());
        } else {
          flight.onHit(entry);
        }
      }
      case GRANTED, STALE_GRANTED, MINE -> {
        staleEntry = entry;
        serveStale(entry, false, true);
        onGranted(reply);
      }
      case DEGRADED -> onGranted(reply);
      case STALE -> {
        serveStale(entry, true, false);
        waitForHolder(reply);
      }
      case WAIT -> waitForHolder(reply);
      case COOLDOWN -> {
        serveStale(entry, true, false);
        onCoolDown(reply.leftMillis());
      }
      case HOLDOFF -> {
        serveStale(entry, false, false);
        loadWithoutCaching("in the hold-off after an invalidation", reply.leftMillis());
      }
      case NO_LEASE -> {
        serveStale(entry, false, false);
        responder.serveOutageValues();
        storeCondition = StoreCondition.OUT_OF_MEMORY;
        cache.local().subscribeWhileStoreIsFull();
        loadWithoutCaching(Protector.STORE_FULL_REASON, storeTimeoutMillis());
      }
      case TOO_LATE -> onStoreFailed();
    }
  }

  private void onGranted(AcquireReply reply) {
    context.lease().set(requests.acceptGrant(reply, mode));
    if (mode == FlightMode.UNSHARED && reply.seq() > 1 && !callers.isEmpty()) {
      FlightTable<K, V> table = context.table();
      table.waitPolicy.warnings.reportUnsharedLoad(
          callers.all().getFirst(), table.countUnsharedFlights(flight.key()));
    }
    if (!flight.finishIfUnneeded()) {
      hedging.onLeaseGranted(reply);
      flight.onGranted();
    }
  }

  /** Replaces the callers' stale fallback values with the entry from the latest reply. */
  private void keepStaleFallbacks(@Nullable StoredEntry entry) {
    for (Call<K, V> call : callers.earlyArrivals()) {
      call.keepStaleFallback(cache.policy(), entry);
      context.timeouts().tryStartSoftTimeout(call);
    }
  }

  /**
   * Serves a stale value to the callers that accept one.
   *
   * @param toRefresh whether callers of {@code Cache.refresh} get the stale value too
   * @param granted whether this flight got the lease, and so must keep a caller or its loader
   */
  private void serveStale(@Nullable StoredEntry entry, boolean toRefresh, boolean granted) {
    if (entry == null) {
      return;
    }
    List<Call<K, V>> covered = callers.earlyArrivals();
    for (Call<K, V> call : covered) {
      boolean leads = granted && call.refreshesOnCaller(cache) && call.equals(covered.getFirst());
      boolean accepts =
          call.explicitRefresh
              ? toRefresh && call.canUse(cache.policy(), entry)
              : call.acceptsStale(cache.policy(), entry);
      if (accepts && !leads) {
        callers.remove(call);
        callers.endWait(call, WaitEnd.ANSWERED);
        if (granted) {
          flight.keepLoaderForRefresh(call);
        }
        call.execute(() -> context.table().readCallbacks.serveStaleEntry(call, entry));
      }
    }
  }

  /** Waits for the lease holder's load, unless no caller needs it or the callers may not wait. */
  private void waitForHolder(AcquireReply reply) {
    long leftMillis = reply.leftMillis();
    if (mode == FlightMode.DEGRADED) {
      failDegradedLoad();
      return;
    }
    if (mode.skipsWaiting() && !callers.isEmpty()) {
      loadWithoutWaiting(reply);
      return;
    }
    requests.onHeldByAnother(reply);
    if (LoadStatus.decode(reply.note()).phase() == LoadStatus.Phase.QUEUED) {
      responder.refuseFutilePermitWaits();
    }
    if (callers.isEmpty()) {
      flight.backOff(leftMillis);
      return;
    }
    hedging.onHeldByAnother(reply);
    if (callers.isEmpty() && flight.finishIfUnneeded()) {
      return;
    }
    if (requests.mayBorrowLease && hedging.awaitedTooManyLoads()) {
      loadWithoutWaiting(reply);
      return;
    }
    String reason = requests.reasonToStopWaiting(callers);
    if (reason != null) {
      loadWithoutCaching(reason, leftMillis);
      return;
    }
    flight.startWaiting();
    callers.reportWaitToLimiter();
    long untilTakeover = hedging.nanosUntilTakeover();
    if (untilTakeover <= 0 || hedging.awaitedTooManyLoads()) {
      flight.acquire();
    } else {
      poller.scheduleNextPoll(leftMillis * 1_000_000L);
      poller.pollWithin(untilTakeover);
    }
  }

  void addWaiter(Call<K, V> call) {
    callers.reportWaitToLimiter(call);
    hedging.onCallerJoined(call);
    poller.pollWithin(hedging.mayAwaitAnotherLoad(call) ? hedging.nanosUntilTakeover(call) : 0);
  }

  /**
   * Serves the empty signal that a notification stands for, because a poll would come too late for
   * it. Returns false if it cannot.
   *
   * <p>The signal must have the epoch that the last poll returned. An invalidation changes the
   * epoch, so the key was not invalidated between the start of the load and that poll. The signal
   * is therefore current for all callers that arrived before the poll was sent.
   */
  private boolean tryServeSignal(long epoch) {
    if (flight.state() != FlightState.WAITING || epoch != requests.holderEpoch()) {
      return false;
    }
    StoredEntry signal = RawValues.asStoredEntry(new byte[0]);
    if (callers.lateArrivals().isEmpty()) {
      flight.onHit(signal);
      return true;
    }
    // Poll again for later callers, since the key may have been invalidated before they joined.
    List<Call<K, V>> served = callers.earlyArrivals();
    served.forEach(callers::remove);
    responder.serve(served, signal);
    flight.acquire();
    return true;
  }

  /** Borrows the holder's lease instead of waiting, so that the value can still be stored. */
  private void loadWithoutWaiting(AcquireReply held) {
    Call<K, V> call = callers.all().get(0);
    if (mode == FlightMode.UNSHARED || call.claimant().hasDeferredPuts()) {
      context.table().waitPolicy.warnings.reportExpectedExtraLoad(call);
    } else {
      context.table().waitPolicy.warnings.reportBypass(call);
    }
    context.lease().set(requests.borrowLease(held));
    requests.reset();
    flight.queueLoad();
  }

  private void onStoreFailed() {
    storeCondition = StoreCondition.FAILED;
    for (Call<K, V> call : callers.earlyArrivals()) {
      call.attemptFlags.onStoreFailed();
    }
    loadWithoutStore();
  }

  private void loadWithoutStore() {
    responder.serveOutageValues();
    loadWithoutLease(storeTimeoutMillis());
  }

  /** Loads a value that will not be stored, although the store is reachable. */
  private void loadWithoutCaching(String reason, long leftMillis) {
    if (!callers.isEmpty()) {
      cache.events().onNotStored(key, reason);
    }
    loadWithoutLease(leftMillis);
  }

  private void loadWithoutLease(long backoffMillis) {
    requests.reset();
    LocalCaches.Failure failure = storeCondition.isOutage() ? cache.local().failure(key) : null;
    if (mode == FlightMode.DEGRADED) {
      failDegradedLoad();
    } else if (callers.isEmpty()) {
      // Skip the background refresh, because its value could not be stored.
      flight.backOff(backoffMillis);
    } else if (failure != null) {
      onCoolDown(
          Math.max(1, (failure.backoffEndNanos() - cache.engine().env().nanoTime()) / 1_000_000L));
    } else {
      flight.queueLoad();
    }
  }

  /** Gives callers a stale value, a fallback or an exception during a failure backoff. */
  private void onCoolDown(long leftMillis) {
    if (mode == FlightMode.DEGRADED) {
      failDegradedLoad();
      return;
    }
    List<Call<K, V>> all = callers.all();
    if (flight.backgroundLoad() == null && !all.isEmpty()) {
      flight.finish();
    } else {
      callers.clear();
      flight.backOff(leftMillis);
    }
    LocalCaches.Failure failure = cache.local().failure(key);
    responder.failAll(
        all,
        Reason.COOL_DOWN,
        Duration.ofMillis(leftMillis),
        failure == null ? null : failure.cause());
  }

  /** Ends a {@link FlightMode#DEGRADED} flight that cannot load, with a stale value or an error. */
  private void failDegradedLoad() {
    responder.failAll(flight.finish(), Reason.MAX_WAIT, flight.retryAfter(), null);
  }

  private long storeTimeoutMillis() {
    return cache.engine().gateway().timeoutMillis();
  }

  void reset() {
    requests.reset();
  }

  void stopWatching() {
    poller.close();
  }
}
