/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.Otherwise;
import dev.paddock.internal.cache.entry.LoadedValue;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.FallbackHandler.Reason;
import dev.paddock.internal.cache.load.waiting.UnstoredOutcome;
import dev.paddock.internal.cache.load.waiting.WaitPolicy.WaiterAction;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends the waits of a {@link Flight}'s callers: with a value, with a failure, or by sending them to
 * another flight. Has no state, and runs in the flight's serialized tasks.
 */
final class CallerResponder<K, V> {
  private final FlightTable<K, V> table;
  private final StoreKey key;
  private final FlightCallers<K, V> callers;
  private final Supplier<StoreCondition> storeCondition;

  CallerResponder(
      FlightTable<K, V> table,
      StoreKey key,
      FlightCallers<K, V> callers,
      Supplier<StoreCondition> storeCondition) {
    this.table = table;
    this.key = key;
    this.callers = callers;
    this.storeCondition = storeCondition;
  }

  /** Answers the calls with a fresh entry from the store. An unreadable entry is passed as null. */
  void serve(List<Call<K, V>> served, @Nullable StoredEntry entry) {
    for (Call<K, V> call : served) {
      callers.endWait(call, WaitEnd.ANSWERED);
      call.execute(() -> table.readCallbacks.serveFreshEntry(call, entry));
    }
  }

  void serveOutageValues() {
    for (Call<K, V> call : callers.all()) {
      if (table.tryServeOutageValue(call)) {
        callers.remove(call);
        callers.endWait(call, WaitEnd.ANSWERED);
      }
    }
  }

  /** Answers with the result of a load. A caller that may not share it loads for itself. */
  void deliver(LoadAttempt<K, V> load, Call<K, V> call) {
    callers.endWait(call, WaitEnd.ANSWERED);
    if (call.equals(load.loadingCall)) {
      call.answer(LoadedValue.toLookup(load.currentRun().value()));
    } else if (!load.mayShareWith(call)) {
      redirect(call, WaiterAction.LOAD_ALONE, UnstoredOutcome.NOT_CACHEABLE);
    } else {
      table.shareValue(call, load.result());
    }
  }

  void failAll(
      List<Call<K, V>> calls, Reason reason, Duration retryAfter, @Nullable Throwable cause) {
    for (Call<K, V> call : calls) {
      callers.endWait(call, WaitEnd.FAILED);
      table.fallbackHandler.answer(call, reason, retryAfter, cause);
    }
  }

  /** Handles a caller that has exceeded {@code maxWait}: it loads, gets a fallback, or fails. */
  void afterMaxWait(Call<K, V> call, boolean queued, Duration retryAfter) {
    if (call.isFromBulkLoader()) {
      call.bypassCache();
      table.runLoaderDirectly(call, requireNonNull(call.loader));
    } else if (queued) {
      table.fallbackHandler.answer(call, Reason.QUEUE_TIMEOUT, retryAfter, null);
    } else if (table.waitPolicy.loadsAfterMaxWait(call)) {
      table.loadWithoutWaiting(call);
    } else if (call.options.otherwise() instanceof Otherwise.LoadDegraded<K, V>
        && !table.fallbackHandler.hasStale(call)) {
      table.loadAlone(call, FlightMode.DEGRADED);
    } else {
      if (!table.fallbackHandler.hasFallback(call)) {
        table.waitPolicy.warnings.warnMaxWaitExceeded(call);
      }
      table.fallbackHandler.answer(call, Reason.MAX_WAIT, retryAfter, null);
    }
  }

  /** Refuses callers that wait in vain for a permit, because the loads ahead keep timing out. */
  void refuseFutilePermitWaits() {
    for (Call<K, V> call : callers.all()) {
      if (table.waitPolicy.shouldStopWaitingForPermit(call) && callers.remove(call)) {
        callers.endWait(call, WaitEnd.TIMED_OUT);
        table.fallbackHandler.refusePermit(
            call, table.waitPolicy.recentUnstored.sharableFailureFor(call));
      }
    }
  }

  void startOver(List<Call<K, V>> calls) {
    for (Call<K, V> call : calls) {
      callers.endWait(call, WaitEnd.ANSWERED);
    }
    table.readCallbacks.startOver(calls);
  }

  /**
   * Decides whether each caller keeps waiting, loads or fails, after the loads that it waited for
   * have ended without storing a value.
   *
   * @param counts the packed counts of loads per outcome; see {@link UnstoredOutcome#decodeCount}
   * @param granted whether this flight has the lease now, so that one caller can load here
   */
  void onOtherLoadsStoredNothing(long counts, long loadNanos, boolean granted) {
    // Process OVERLOADED first, so that any other outcome resets the key's overloaded state.
    for (UnstoredOutcome outcome :
        List.of(
            UnstoredOutcome.OVERLOADED, UnstoredOutcome.FAILED, UnstoredOutcome.NOT_CACHEABLE)) {
      long loads = outcome.decodeCount(counts);
      if (loads > 0) {
        List<Call<K, V>> waiters =
            callers.all().stream()
                .filter(call -> !table.waitPolicy.keepsWaitingAfter(outcome, call))
                .toList();
        table.waitPolicy.onNothingStored(
            key,
            outcome,
            loads,
            loadNanos,
            waiters,
            (call, next) -> {
              boolean loadsHere = granted && next.loadsAlone() && call.equals(waiters.getLast());
              if (!loadsHere && !next.retries()) {
                callers.remove(call);
                redirect(call, next, outcome);
              }
            });
      }
    }
  }

  /** Lets the waiters of a failed load retry together, or {@linkplain #redirect redirects} them. */
  void afterFailure(
      LoadAttempt<K, V> load, @Nullable UnstoredOutcome ending, List<Call<K, V>> waiters) {
    waiters.forEach(call -> callers.endWait(call, WaitEnd.FAILED));
    waiters.removeIf(Call::hasEnded);
    List<Call<K, V>> again = new ArrayList<>();
    BiConsumer<Call<K, V>, WaiterAction> then =
        (call, next) -> {
          if (next.retries()) {
            again.add(call);
          } else {
            redirect(call, next, UnstoredOutcome.FAILED);
          }
        };
    if (ending != null) {
      table.waitPolicy.onNothingStored(key, ending, 0, load.loadNanos(), waiters, then);
    } else {
      for (Call<K, V> call : waiters) {
        then.accept(
            call, call.waitHistory().hasRetried() ? WaiterAction.LOAD_ALONE : WaiterAction.RETRY);
        call.waitHistory().markRetried();
      }
    }
    if (!again.isEmpty()) {
      table.joinOrStart(again, false);
    }
  }

  /** Gives a caller that was removed from the flight a failure, a stale value or another load. */
  void redirect(Call<K, V> call, WaiterAction next, UnstoredOutcome ending) {
    callers.endWait(
        call, ending == UnstoredOutcome.NOT_CACHEABLE ? WaitEnd.ANSWERED : WaitEnd.FAILED);
    if (storeCondition.get() == StoreCondition.FAILED) {
      call.attemptFlags.onStoreFailed();
    }
    if (table.waitPolicy.keepsWaitingAfter(ending, call)) {
      table.readCallbacks.startOver(List.of(call));
    } else if (next.failure() != null) {
      table.fallbackHandler.shareTimeout(
          call, next.failure(), () -> table.loadWithoutWaiting(call));
    } else if (ending == UnstoredOutcome.NOT_CACHEABLE || !table.fallbackHandler.serveStale(call)) {
      table.loadWithoutWaiting(call);
    }
  }
}
