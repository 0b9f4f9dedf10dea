/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncLoader;
import dev.paddock.CallOptions;
import dev.paddock.LoadContext;
import dev.paddock.LoadLimit;
import dev.paddock.Otherwise;
import dev.paddock.redis.AdoptedForm;
import dev.paddock.spi.FillOutcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * One caller's request to load a key of an adopted cache. The engine either answers with another
 * caller's result or grants the load. A granted load stays open until the application's cache
 * writes the value, which a transaction-aware cache does only after the commit.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class Claim {
  /** How long a lease waits for a commit. Transactions may be waiting for each other's keys. */
  private static final Duration COMMIT_WAIT = Duration.ofSeconds(2);

  private static final Duration REPLY_WAIT = Duration.ofSeconds(2);

  private final AdoptedCache cache;
  private final byte[] key;
  private final long startNanos = System.nanoTime();
  private final CompletableFuture<Boolean> granted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> contended = new CompletableFuture<>();
  private final CompletableFuture<Object> loaded = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Object> answer;

  /** Completes after the answer, once evictions no longer take this for a load in progress. */
  private final CompletableFuture<Boolean> ended;

  private volatile @Nullable LoadContext<Object, Object> load;
  private volatile @Nullable FillOutcome outcome;
  private volatile Executor scope = Runnable::run;
  private volatile boolean evicted;
  private volatile boolean overwritten;
  private volatile boolean deferred;

  /** The thread that runs a blocking method. */
  private volatile @Nullable Thread loader;

  /** The thread whose next write of the key is the result of this load. */
  private volatile @Nullable Thread writer;

  /** What remains to be done once Redis has answered the fill. */
  private volatile CompletableFuture<?> written = CompletableFuture.completedFuture(true);

  Claim(AdoptedCache cache, byte[] key, byte @Nullable [] unreadable, @Nullable Duration maxWait) {
    this.cache = cache;
    this.key = key;
    CallOptions<Object, Object> options = cache.engine().options().expectMiss();
    Runnable accept = unreadable == null ? () -> {} : cache.codec().reject(unreadable);
    AsyncLoader<Object, Object> grant = (ignored, context) -> onGranted(context);
    cache.onClaimed(this);
    this.answer =
        Workers.start(
            () ->
                cache
                    .engine()
                    .getAsync(
                        key,
                        grant,
                        maxWait == null
                            ? options
                            : options.maxWait(maxWait).otherwise(Otherwise.fail())));
    this.ended =
        answer.handle(
            (value, failure) -> {
              accept.run();
              granted.complete(false);
              cache.remove(this);
              return true;
            });
  }

  private CompletableFuture<Object> onGranted(LoadContext<Object, Object> context) {
    load = context;
    scope = LoadLimit.currentScope();
    cache.add(this);
    if (!granted.complete(true)) {
      cache.remove(this);
      release();
    }
    return loaded;
  }

  Executor scope() {
    return scope;
  }

  byte[] key() {
    return key;
  }

  /** Completes with true if this caller is to load, or with false once there is an answer. */
  CompletableFuture<Boolean> granted() {
    return granted;
  }

  /** Completes with a payload or an {@link UnstoredResult}. */
  CompletableFuture<@Nullable Object> answer() {
    return answer;
  }

  /** Waits for Redis to grant or deny the lease, but not for another caller's load. */
  void awaitReply() {
    Workers.awaitQuietly(CompletableFuture.anyOf(granted, contended), REPLY_WAIT);
  }

  void onContended() {
    contended.complete(true);
  }

  /** Stops waiting. Has no effect once the load is granted. */
  void withdraw() {
    if (granted.complete(false)) {
      answer.cancel(false);
    }
  }

  void loadOnThisThread() {
    loader = Thread.currentThread();
  }

  boolean isLoadingOnThisThread() {
    return Thread.currentThread().equals(loader);
  }

  boolean expectsWriteFromThisThread() {
    return Thread.currentThread().equals(writer) && !loaded.isDone();
  }

  /** Runs the application's put, whose write to Redis then becomes the fill. */
  void capture(Runnable put) {
    if (evicted && answer.isDone()) {
      return;
    }
    writer = Thread.currentThread();
    put.run();
    if (!loaded.isDone() && TransactionSynchronizationManager.isSynchronizationActive()) {
      deferred = true;
      requireNonNull(load).releasePermit();
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              release();
            }
          });
      CompletableFuture.delayedExecutor(
              COMMIT_WAIT.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
          .execute(this::release);
    }
  }

  /**
   * Stores the value under the lease. If Redis is unavailable to the engine, the application's
   * writer stores it, and reports errors, as it would without Paddock.
   */
  void fill(byte[] payload, Runnable plainWrite, Runnable countPut) {
    boolean leased = requireNonNull(load).isLeased();
    complete(
        payload,
        () -> {
          boolean failed =
              leased ? outcome == null || outcome == FillOutcome.REFUSED : storeFailed();
          (!evicted && (failed || overwritten) ? plainWrite : countPut).run();
        });
  }

  /** Lets a custom writer store the value, and undoes that if the lease turns out to be revoked. */
  void fillIndirectly(Runnable plainWrite, Runnable undo) {
    if (evicted || !(requireNonNull(load).isLeased() || storeFailed())) {
      release();
      return;
    }
    plainWrite.run();
    complete(
        signal(),
        () -> {
          if (wasRefused()) {
            undo.run();
          }
        });
  }

  /** Tells waiters that a custom writer has the value. */
  void announce() {
    loaded.complete(signal());
  }

  private static byte[] signal() {
    return AdoptedForm.payload(new byte[0], Duration.ofMillis(1));
  }

  private boolean storeFailed() {
    return cache.storeFailedWithin(Duration.ofNanos(System.nanoTime() - startNanos));
  }

  private void complete(byte[] payload, Runnable afterwards) {
    loaded.complete(payload);
    if (isLoadingOnThisThread()) {
      ended.join();
      afterwards.run();
    } else {
      written = ended.thenRun(afterwards);
    }
  }

  /** Ends a granted load. The result completes when a following call can no longer join it. */
  CompletableFuture<?> finish(@Nullable Throwable failure) {
    if (failure instanceof UnstoredResult result) {
      skip(result);
    } else if (failure != null) {
      loaded.completeExceptionally(failure);
    } else if (deferred) {
      return written;
    } else {
      release();
    }
    return CompletableFuture.allOf(ended, written);
  }

  private void release() {
    skip(new UnstoredResult(null));
  }

  private void skip(UnstoredResult result) {
    if (!loaded.isDone()) {
      requireNonNull(load).skipCaching();
      loaded.complete(result);
    }
  }

  void onFillEnded(@Nullable FillOutcome reply) {
    if (loaded.isDone() && reply != null && outcome != FillOutcome.INVALIDATED) {
      outcome = reply;
    }
  }

  void onEvicted() {
    evicted = true;
  }

  /** The method itself wrote the key. Its result still replaces that value, as in Spring. */
  void onOverwritten() {
    overwritten = true;
  }

  boolean wasRefused() {
    return evicted || outcome == FillOutcome.INVALIDATED;
  }
}
