/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.bulk;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.limit.Permit.Outcome;
import dev.paddock.internal.cache.load.CacheContext;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Gets the permit for one batch, whose keys can leave while it is queued. Thread-safe. */
final class BatchPermit<K, V> {
  final Permit permit;
  private final SerialExecutor serial;
  private final Set<BatchMember<K, V>> runs;
  private Consumer<Set<BatchMember<K, V>>> onDone = remaining -> {};
  private boolean done;

  private BatchPermit(
      CacheContext<K, V> cache, List<BatchMember<K, V>> runs, List<Permit.KeyDemand> demands) {
    this.runs = new LinkedHashSet<>(runs);
    this.serial = new SerialExecutor(LoadLimiter::logBug);
    this.permit =
        new Permit(
            requireNonNull(cache.limiter()),
            cache.config(),
            demands,
            outcome -> serial.execute(() -> onPermitOutcome(outcome)));
  }

  static <K, V> @Nullable BatchPermit<K, V> of(
      CacheContext<K, V> cache, List<BatchMember<K, V>> runs) {
    List<Permit.KeyDemand> demands = new ArrayList<>();
    for (BatchMember<K, V> run : runs) {
      if (run.permits() != null && run.permits().demand() != null) {
        demands.add(run.permits().demand());
      }
    }
    return demands.isEmpty() ? null : new BatchPermit<>(cache, runs, demands);
  }

  /**
   * Requests the permit. Once it is granted, or no load needs it any longer, calls {@code then}
   * with the loads that have not left the batch.
   */
  void request(Consumer<Set<BatchMember<K, V>>> then) {
    serial.execute(() -> {
      onDone = then;
      for (BatchMember<K, V> run : runs) {
        if (run.permits() != null) {
          run.permits().onBatchPermitRequested(() -> serial.execute(() -> removeLoad(run)));
        }
      }
      permit.limiter.request(permit, false);
    });
  }

  private void onPermitOutcome(Outcome outcome) {
    if (done) {
      return;
    }
    done = outcome == Outcome.GRANTED;
    for (BatchMember<K, V> run : runs) {
      if (run.permits() != null) {
        run.permits().onBatchPermitOutcome(outcome);
      }
    }
    if (done) {
      onDone.accept(runs);
    }
  }

  private void removeLoad(BatchMember<K, V> run) {
    if (done || !runs.remove(run)) {
      return;
    }
    run.cancel();
    if (runs.stream().allMatch(other -> other.permits() == null)) {
      done = true;
      permit.release();
      onDone.accept(runs);
    }
  }
}
