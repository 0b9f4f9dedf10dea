/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.PaddockException;
import dev.paddock.StoreException;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Opens a store, lock engine or transport, and retries in the background. Thread-safe. */
public final class RetryingStoreOpener<S> {
  private static final long RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  private final Environment env;
  private final Supplier<S> openStore;
  private final Consumer<S> closeUnusedStore;
  private final Object lock = new Object();
  private final AtomicReference<@Nullable Runnable> deferredAttempt = new AtomicReference<>();
  private volatile @Nullable S openedStore;
  private volatile @Nullable RuntimeException lastFailure;
  private volatile CompletableFuture<Boolean> firstAttempt = completedFuture(true);
  private boolean closed; // guarded by lock

  public RetryingStoreOpener(Environment env, Supplier<S> openStore, Consumer<S> closeUnusedStore) {
    this.env = env;
    this.openStore = openStore;
    this.closeUnusedStore = closeUnusedStore;
  }

  public void openNow() {
    openedStore = openStore.get();
  }

  /**
   * Opens the store on this thread. If that fails, logs a warning and retries in the background.
   *
   * @param outageText sentences for that warning, which say how calls behave without the store
   */
  public void openOrRetry(String outageText) {
    try {
      openNow();
    } catch (StoreException e) {
      onFirstFailure(e, outageText);
    }
  }

  /**
   * Opens the store in the background when it is first {@linkplain #startIfDeferred needed}.
   *
   * @param outageText sentences for the log, which say how calls behave without the store
   */
  public void openOnDemand(String outageText) {
    firstAttempt = new CompletableFuture<>();
    deferredAttempt.set(() -> {
      try {
        keepUnlessClosed(openStore.get());
      } catch (StoreException e) {
        onFirstFailure(e, outageText);
      } catch (RuntimeException | Error e) {
        onFirstFailure(cannotOpenException(e), outageText);
      } finally {
        firstAttempt.complete(true);
      }
    });
  }

  /**
   * Opens the store in the background, and retries without logging. Use this for one server among
   * several, because the operations that need the server already report its failure.
   */
  public void openQuietly() {
    firstAttempt = new CompletableFuture<>();
    try {
      env.executor().execute(this::tryOpenQuietly);
    } catch (RejectedExecutionException e) {
      lastFailure = e;
      firstAttempt.complete(true);
    }
  }

  /**
   * Starts the first attempt to open the store if it was deferred. The future completes when that
   * attempt ends, and never fails.
   */
  public CompletableFuture<Boolean> startIfDeferred() {
    Runnable attempt = awaitsFirstUse() ? deferredAttempt.getAndSet(null) : null;
    if (attempt != null) {
      try {
        env.executor().execute(attempt);
      } catch (RejectedExecutionException e) {
        lastFailure = cannotOpenException(e);
        firstAttempt.complete(true);
      }
    }
    return firstAttempt;
  }

  public boolean awaitsFirstUse() {
    return deferredAttempt.get() != null;
  }

  public boolean hasFirstAttemptEnded() {
    return firstAttempt.isDone();
  }

  private void onFirstFailure(StoreException e, String outageText) {
    lastFailure = e;
    if (!isClosed()) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "started without the store and will keep retrying: "
              + e.getMessage()
              + ". "
              + outageText);
      scheduleRetry(this::retryOpen);
    }
  }

  private static StoreException cannotOpenException(Throwable cause) {
    return StoreFailures.noEffect("the store can't be opened: " + cause, cause);
  }

  /** Schedules a retry with jitter, so that processes do not all retry at the same moment. */
  private void scheduleRetry(Runnable attempt) {
    long pause = RETRY_DELAY_NANOS + Math.floorMod(env.randomLong(), RETRY_DELAY_NANOS / 2);
    try {
      env.schedule(() -> runOnExecutor(attempt), pause);
    } catch (RejectedExecutionException e) {
      LOGGER.log(System.Logger.Level.DEBUG, "closed before the store became available", e);
    }
  }

  private void runOnExecutor(Runnable attempt) {
    try {
      // Opening blocks, so it must not run on the timer thread.
      env.executor().execute(attempt);
    } catch (RejectedExecutionException e) {
      LOGGER.log(System.Logger.Level.DEBUG, "closed before the store became available", e);
    }
  }

  private void retryOpen() {
    if (isClosed()) {
      return;
    }
    S store;
    try {
      store = openStore.get();
    } catch (StoreException e) {
      String before = String.valueOf(requireNonNull(lastFailure).getMessage());
      lastFailure = e;
      if (!before.equals(e.getMessage())) {
        LOGGER.log(
            System.Logger.Level.WARNING, "the store is still unavailable: " + e.getMessage());
      }
      scheduleRetry(this::retryOpen);
      return;
    } catch (PaddockException e) {
      // Stop retrying: the thread was interrupted because the executor is closing.
      LOGGER.log(System.Logger.Level.DEBUG, "gave up opening the store", e);
      return;
    } catch (RuntimeException e) {
      lastFailure = cannotOpenException(e);
      LOGGER.log(System.Logger.Level.WARNING, "the store can't be opened; retrying", e);
      scheduleRetry(this::retryOpen);
      return;
    }
    if (keepUnlessClosed(store)) {
      LOGGER.log(System.Logger.Level.INFO, "the store is now available");
    }
  }

  private void tryOpenQuietly() {
    try {
      if (!isClosed()) {
        keepUnlessClosed(openStore.get());
      }
    } catch (RuntimeException e) {
      lastFailure = e;
      scheduleRetry(this::tryOpenQuietly);
    }
    firstAttempt.complete(true);
  }

  private boolean keepUnlessClosed(S store) {
    boolean late;
    synchronized (lock) {
      late = closed;
      if (!late) {
        openedStore = store;
      }
    }
    if (late) {
      closeUnusedStore.accept(store);
    }
    return !late;
  }

  public boolean isClosed() {
    synchronized (lock) {
      return closed;
    }
  }

  public @Nullable S openedStore() {
    return openedStore;
  }

  public @Nullable RuntimeException lastFailure() {
    return lastFailure;
  }

  public StoreException notOpenException() {
    RuntimeException last = requireNonNull(lastFailure);
    return StoreFailures.noEffect("the store has not been reached yet: " + last.getMessage(), last);
  }

  /** Stops retrying. Returns the store for the caller to close, or null if it never opened. */
  public @Nullable S stopRetrying() {
    synchronized (lock) {
      closed = true;
      return openedStore;
    }
  }
}
