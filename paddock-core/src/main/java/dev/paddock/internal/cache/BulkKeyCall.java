/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.load.bulk.BulkLoad;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The call for one key of a bulk read. It reports its outcome to the {@link BulkRead}. */
final class BulkKeyCall<K, V> extends Call<K, V> {
  private record Failed(Throwable cause) {}

  private static final Object CALLER_LEFT = new Object();

  private final BulkRead<K, V> bulkRead;
  private final List<Permit> callerPermits;

  /** A {@link Lookup}, a {@link Failed} or {@link #CALLER_LEFT}; null until the call ends. */
  private final AtomicReference<@Nullable Object> outcome = new AtomicReference<>();

  private final AtomicBoolean hasReportedLoadEnd = new AtomicBoolean();

  BulkKeyCall(
      BulkRead<K, V> bulkRead,
      K key,
      StoreKey storeKey,
      BulkLoad<K, V> loader,
      CallOptions<K, V> options,
      long startNanos) {
    super(key, storeKey, loader, options, startNanos, false);
    this.bulkRead = bulkRead;
    this.callerPermits = loader.callerPermits;
  }

  /** Returns the permits of the read's caller, since a later chunk may start on another thread. */
  @Override
  public List<Permit> enclosingLoadPermits() {
    return callerPermits;
  }

  @Override
  public boolean execute(Step step) {
    return !hasEnded()
        && bulkRead.tryScheduleStep(
            new Step() {
              @Override
              public void run() {
                if (hasEnded()) {
                  step.onDropped();
                } else {
                  try {
                    step.run();
                  } catch (Throwable e) {
                    fail(e);
                    throw e;
                  }
                }
              }

              @Override
              public void onDropped() {
                step.onDropped();
              }
            });
  }

  @Override
  public void answer(Lookup<V> result) {
    completeWith(result);
  }

  @Override
  public void fail(Throwable failure) {
    completeWith(new Failed(failure));
  }

  private void completeWith(Object result) {
    if (outcome.compareAndSet(null, result)) {
      onLoaderReturned();
      bulkRead.onAnswered(this);
    }
  }

  @Override
  public void onLoaderReturned() {
    if (hasReportedLoadEnd.compareAndSet(false, true)) {
      bulkRead.onKeyDoneLoading();
    }
  }

  @Override
  public void onWaitStarted() {
    bulkRead.stopWaitingFor(this);
  }

  @Override
  public Loader<K, V> backgroundLoader() {
    return bulkRead.addToBackgroundRefresh(this);
  }

  @Override
  public boolean hasEnded() {
    return outcome.get() != null;
  }

  @Override
  public boolean blocksCallerThread() {
    return bulkRead.isBlocking();
  }

  void onCallerLeft() {
    outcome.compareAndSet(null, CALLER_LEFT);
  }

  @SuppressWarnings("unchecked") // Only answer() stores a Lookup.
  @Nullable Lookup<V> resultOrNull() {
    return outcome.get() instanceof Lookup<?> lookup ? (Lookup<V>) lookup : null;
  }

  @Nullable Throwable failure() {
    return outcome.get() instanceof Failed failed ? failed.cause : null;
  }
}
