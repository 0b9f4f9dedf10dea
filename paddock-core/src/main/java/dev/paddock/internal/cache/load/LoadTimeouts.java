/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.FallbackHandler;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Ends callers' waits at {@code softLoadTimeout} and {@code hardLoadTimeout}. */
final class LoadTimeouts<K, V> {
  private final FlightTable<K, V> table;
  private final FlightCallers<K, V> callers;
  private final Consumer<Call<K, V>> leaveFlight;
  private final Supplier<Duration> retryAfter;
  private @Nullable LoadAttempt<K, V> attempt;

  LoadTimeouts(
      FlightTable<K, V> table,
      FlightCallers<K, V> callers,
      Consumer<Call<K, V>> leaveFlight,
      Supplier<Duration> retryAfter) {
    this.table = table;
    this.callers = callers;
    this.leaveFlight = leaveFlight;
    this.retryAfter = retryAfter;
  }

  void onLoadStarted(LoadAttempt<K, V> load, Call<K, V> loadingCall) {
    attempt = load;
    if (!tryStartSoftTimeout(loadingCall)) {
      startHardTimeout(loadingCall);
    }
  }

  boolean tryStartSoftTimeout(Call<K, V> call) {
    Duration soft = table.cache.config().softLoadTimeout();
    if (soft == null || call.staleFallback() == null) {
      return false;
    }
    long waited = table.cache.engine().env().nanoTime() - call.startNanos;
    callers.startLoadTimer(call, soft.toNanos() - waited, this::onSoftTimeout);
    return true;
  }

  private void onSoftTimeout(Call<K, V> call) {
    if (loadsOnOwnThread(call)) {
      return;
    }
    if (table.fallbackHandler.serveStale(call)) {
      leaveFlight.accept(call);
    } else {
      startHardTimeout(call);
    }
  }

  private void startHardTimeout(Call<K, V> call) {
    Duration hard = table.cache.config().hardLoadTimeout();
    if (hard != null && attempt != null && call.equals(attempt.loadingCall)) {
      callers.startLoadTimer(call, hard.toNanos() - attempt.elapsedNanos(), this::onHardTimeout);
    }
  }

  private void onHardTimeout(Call<K, V> call) {
    if (loadsOnOwnThread(call)) {
      return;
    }
    leaveFlight.accept(call);
    table.fallbackHandler.answer(call, FallbackHandler.Reason.HARD_TIMEOUT, retryAfter.get(), null);
  }

  /**
   * Such a caller cannot return before its load ends, so a timeout would only cost it the value.
   */
  private boolean loadsOnOwnThread(Call<K, V> call) {
    return attempt != null && attempt.blocksThreadOf(call);
  }
}
