/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.internal.Checks;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.ClaimCall;
import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.load.fill.FillWriter;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import dev.paddock.internal.cache.load.waiting.FallbackHandler.Reason;
import dev.paddock.internal.cache.load.waiting.UnstoredOutcome;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The last stage of a {@link Flight}: stores the result of one load or releases its lease, and
 * decides who is served, who retries and who loads alone. Runs in the flight's serialized tasks.
 *
 * <p>The value is new enough for callers that arrived before the load began. A later caller may
 * have arrived after an invalidation. Such a caller normally needs the store to confirm that the
 * key was not invalidated. Only the reply to a command sent after the caller arrived can confirm
 * that. If the value is new enough for a caller, the caller gets it even if the fill fails.
 */
final class LoadCompletion<K, V> {
  private static final long MIN_REFRESH_BACKOFF_MILLIS = 1_000;

  private final Flight<K, V> flight;
  private final FlightContext<K, V> context;
  private final FlightTable<K, V> table;
  private final StoreKey key;
  private final FlightCallers<K, V> callers;
  private final FlightLease lease;
  private final LoadAttempt<K, V> load;
  private final Call<K, V> loadingCall;

  /** The callers that arrived during the load, before the fill or the lease check was sent. */
  private final Set<Call<K, V>> awaitingConfirmation = new HashSet<>();

  /** Whether the value was discarded, and only its loader can read it. */
  private boolean onlyLoaderHasValue;

  LoadCompletion(Flight<K, V> flight, FlightContext<K, V> context, LoadAttempt<K, V> load) {
    this.flight = flight;
    this.context = context;
    this.table = context.table();
    this.key = context.key();
    this.callers = context.callers();
    this.lease = context.lease();
    this.load = load;
    this.loadingCall = requireNonNull(load.loadingCall);
  }

  /** Stores and shares the loader's result. Returns whether a write was sent to the store. */
  boolean storeAndShareValue(boolean deferred) {
    if (load.storeCondition.isOutage()) {
      load.keepValueForOutage();
    }
    boolean shared = load.mayShareWith(loadingCall);
    boolean countsAsUnstored = !shared && context.mode().affectsWaitPolicy();
    if (countsAsUnstored && deferred) {
      // The put that awaited a commit was dropped, as in a rollback. Count that as a failed load.
      lease.release(UnstoredOutcome.FAILED, 0);
      context.responder().afterFailure(load, UnstoredOutcome.FAILED, flight.finish());
      return false;
    }
    if (shared) {
      table.waitPolicy.recentUnstored.onValueAvailable(key);
    } else if (countsAsUnstored) {
      table.waitPolicy.recentUnstored.onNothingStored(
          key, UnstoredOutcome.NOT_CACHEABLE, load.loadNanos(), false, false);
    }
    FillLease held = lease.get();
    FillRequest request = held == null ? null : load.prepareFill(held);
    if (held != null && request != null) {
      boolean awaited = context.hedging().hasWaitersBesides(loadingCall);
      fill(held, table.receiptPolicy.addReceiptIfNeeded(request, load, awaited));
      return true;
    }
    context.hedging().onLoaded(load, null);
    if (held != null && shared && !callers.lateArrivals().isEmpty()) {
      confirmLeaseStillHeld(held);
    } else {
      lease.release(countsAsUnstored ? UnstoredOutcome.NOT_CACHEABLE : null, 0);
      endWithoutConfirmation();
    }
    return false;
  }

  private void fill(FillLease heldLease, FillRequest request) {
    if (!heldLease.borrowed && flight.state() == FlightState.LOADING) {
      table.leaseSizing.recordLeaseEnd(
          key, heldLease.leaseMillis(), heldLease.renewals(), heldLease.expiredLocally());
    }
    startAwaitingConfirmation();
    if (context.hedging().isLoadOverdue()) {
      // Its waiters are about to start a hedge, which only a prompt fill can spare them.
      load.secondLoad.skipLastLook();
    }
    if (load.secondLoad.needsLastLook()) {
      lookForClearAndFill(heldLease, request);
    } else {
      sendFill(heldLease, request);
    }
  }

  private void lookForClearAndFill(FillLease heldLease, FillRequest request) {
    load.secondLoad.takeLastLook(
        () -> context.serial().execute(() -> sendFill(heldLease, request)));
  }

  private void sendFill(FillLease heldLease, FillRequest request) {
    table.fillWriter.fill(
        load.secondLoad.addTo(request),
        load.tagVersions,
        !heldLease.borrowed,
        outcome ->
            context
                .serial()
                .execute(
                    outcome == FillOutcome.AWAITED
                        ? () -> lookForClearAndFill(heldLease, request)
                        : () -> onFilled(request, outcome)));
  }

  private void onFilled(FillRequest request, @Nullable FillOutcome outcome) {
    if (outcome == null || outcome == FillOutcome.REFUSED) {
      load.keepValueForOutage();
    }
    context.hedging().onLoaded(load, outcome);
    // In an adopted cache, REFUSED (out of memory) also proves that the key was not invalidated,
    // because the store checks the lease before it tries to write.
    boolean proven =
        FillWriter.provesNotInvalidated(outcome)
            || (outcome == FillOutcome.REFUSED && loadingCall instanceof ClaimCall);
    // A signal carries no value, so even the callers that came before the load need the second one.
    onlyLoaderHasValue = outcome == FillOutcome.DISCARDED && load.loadsSignalKey();
    // UNCONFIRMED means that another client may have deleted the key, so late callers read again.
    // The callers of an unshared load do not, because a lock would have given them its value too.
    boolean confirmed =
        request.receipt() != FillRequest.Receipt.UNCONFIRMED
            || context.mode() == FlightMode.UNSHARED;
    answerCallers(proven && confirmed && load.areTagsCurrent(request));
    load.resultHandled.complete(outcome);
  }

  /** Checks that the lease is still held, which proves that the key was not invalidated. */
  private void confirmLeaseStillHeld(FillLease heldLease) {
    startAwaitingConfirmation();
    table.fillWriter.confirmAndRelease(
        key,
        heldLease,
        owned -> context.serial().execute(() -> answerCallers(owned && load.areTagsCurrent(null))));
  }

  private void startAwaitingConfirmation() {
    lease.stopRenewing();
    if (flight.state() == FlightState.LOADING) {
      flight.startFilling();
      awaitingConfirmation.addAll(callers.lateArrivals());
    }
  }

  private void endWithoutConfirmation() {
    if (callers.isEmpty()
        && flight.backgroundLoad() != null
        && flight.state() == FlightState.LOADING) {
      // This refresh stored nothing. Back off, or every stale hit would start another refresh.
      flight.backOff(
          Math.max(
              Checks.millisRoundedUp(table.cache.config().coolDown()), MIN_REFRESH_BACKOFF_MILLIS));
    } else {
      answerCallers(false);
    }
  }

  /** Ends the flight and answers its callers. A caller retries if the value may be too old. */
  private void answerCallers(boolean proven) {
    if (flight.state() == FlightState.DONE) {
      return;
    }
    lease.forget();
    List<Call<K, V>> served = new ArrayList<>();
    List<Call<K, V>> again = new ArrayList<>();
    for (Call<K, V> call : callers.earlyArrivals()) {
      (onlyLoaderHasValue && !call.equals(loadingCall) ? again : served).add(call);
    }
    for (Call<K, V> call : callers.lateArrivals()) {
      boolean shares =
          (proven && awaitingConfirmation.contains(call))
              || load.mayShareUnconfirmed(call)
              || !load.mayShareWith(call);
      (shares && !onlyLoaderHasValue ? served : again).add(call);
    }
    List<Call<K, V>> former =
        onlyLoaderHasValue
            ? List.of()
            : context
                .hedging()
                .eligibleFormerWaiters(call -> proven || load.mayShareUnconfirmed(call));
    flight.finish();
    for (Call<K, V> call : served) {
      context.responder().deliver(load, call);
    }
    former.stream()
        .filter(load::mayShareWith)
        .forEach(call -> table.shareWithFormerWaiter(call, load.result()));
    for (Call<K, V> call : again) {
      if (load.storeCondition == StoreCondition.FAILED) {
        call.attemptFlags.onStoreFailed();
      }
      call.attemptFlags.stopExpectingMiss();
      call.waitHistory().countLoad();
    }
    context.responder().startOver(again);
  }

  /** Releases the lease of a failed load, and decides which callers fail and which retry. */
  void onFailure(FailureClassifier.Classification classified) {
    Throwable failure = classified.thrown();
    FlightMode mode = context.mode();
    // If access was denied, skip the failure backoff, because other callers may have access. Also
    // skip the backoff after an adopted cache's early refresh, where it could outlast the cached
    // value and make later misses fail. RefreshSchedule delays the next refresh instead.
    Duration coolDown =
        mode == FlightMode.REFRESH
                || (loadingCall.hasClaimant() && classified.accessDenied())
                || (load.currentRun().failedWithOtherKeys && !classified.overload())
            ? Duration.ZERO
            : Objects.requireNonNullElse(
                load.currentRun().coolDownOverride(), table.cache.config().coolDown());
    Duration retryAfter =
        lease.isPresent() || load.storeCondition.isOutage() ? coolDown : Duration.ZERO;
    load.keepFailureForBackoff(failure, retryAfter);
    UnstoredOutcome ending =
        coolDown.isZero()
                && mode.affectsWaitPolicy()
                && !table.waitPolicy.acceptsFailures(loadingCall)
            ? table.waitPolicy.recordFailure(loadingCall, classified, load.loadNanos())
            : null;
    lease.release(ending, Checks.millisRoundedUp(coolDown));
    List<Call<K, V>> all = flight.finish();
    if (mode == FlightMode.REFRESH
        || !all.contains(loadingCall)
        || loadingCall.attemptFlags.callerTakesStaleValue()
        || table.fallbackHandler.hasStale(loadingCall)) {
      String type = classified.exceptionClassNames().get(0);
      table.cache.events().onRefreshFailed(key, "a refresh failed with " + type, failure);
    }
    List<Call<K, V>> waiters = new ArrayList<>();
    for (Call<K, V> call : all) {
      boolean stale = table.fallbackHandler.hasStale(call);
      callers.endWait(call, stale ? WaitEnd.ANSWERED : WaitEnd.FAILED);
      if (stale
          || call.equals(loadingCall)
          || (table.waitPolicy.acceptsFailures(call)
              && table.waitPolicy.acceptsFailures(loadingCall))) {
        table.fallbackHandler.answer(
            call,
            call.equals(loadingCall) ? Reason.OWN_LOAD_FAILED : Reason.LOAD_FAILED,
            retryAfter,
            failure);
      } else {
        waiters.add(call);
      }
    }
    context.responder().afterFailure(load, ending, waiters);
  }
}
