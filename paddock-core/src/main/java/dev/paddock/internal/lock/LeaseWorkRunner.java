/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.Lease;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.LeaseRun;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.LeaseWork;
import dev.paddock.internal.async.FutureErrors;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs work under a lease, and releases the lease whether the work succeeds or fails. */
public final class LeaseWorkRunner {
  private final Object leaseLock;
  private final LeaseEngine engine;

  public LeaseWorkRunner(Object leaseLock, LeaseEngine engine) {
    this.leaseLock = leaseLock;
    this.engine = engine;
  }

  public <T, X extends Exception> LeaseRun<T> run(
      String name, LeaseOptions options, LeaseWork<T, X> work) throws X {
    Optional<Lease> acquired = engine.tryAcquire(name, options);
    return acquired.isEmpty() ? LeaseRun.skipped() : runWithLease(acquired.get(), options, work);
  }

  public <T, X extends Exception> LeaseRun<T> runExclusively(
      String name, LeaseOptions options, LeaseWork<T, X> work) throws X {
    long startNanos = engine.env().nanoTime();
    Optional<Lease> acquired = engine.tryAcquire(name, options);
    if (acquired.isEmpty()) {
      throw timeoutException(name, startNanos);
    }
    return runWithLease(acquired.get(), options, work);
  }

  private LeaseTimeoutException timeoutException(String name, long startNanos) {
    Duration waited = Duration.ofNanos(engine.env().nanoTime() - startNanos);
    return new LeaseTimeoutException(
        "the lease "
            + name
            + " is still taken, and this caller has waited for "
            + waited.toMillis()
            + " ms: raise waitTime, or use runIfAcquired to skip the work",
        waited);
  }

  private <T, X extends Exception> LeaseRun<T> runWithLease(
      Lease lease, LeaseOptions options, LeaseWork<T, X> work) throws X {
    LossInterrupter interrupter = LossInterrupter.begin(lease, options.isInterruptOnLoss());
    if (options.isInterruptOnLoss()) {
      DirectLeaseOps.stopOnLoss(lease, interrupter::interrupt);
    }
    LeaseScope scope = new LeaseScope(leaseLock, lease);
    @Nullable T value;
    try {
      value = scope.run(work);
    } catch (Throwable e) {
      interrupter.end();
      scope.releaseUnlessInUse().join();
      throw e;
    }
    interrupter.end();
    return new LeaseRun<>(true, value, scope.releaseUnlessInUse().join());
  }

  /** Runs asynchronous work, and holds the lease until the work's stage completes. */
  public <T> CompletableFuture<LeaseRun<T>> runAsync(
      String name,
      LeaseOptions options,
      Function<Lease, ? extends CompletionStage<T>> work,
      boolean failWhenHeld) {
    long startNanos = engine.env().nanoTime();
    CompletableFuture<LeaseRun<T>> result = new CompletableFuture<>();
    engine.acquireForCaller(
        result,
        name,
        options,
        acquired -> {
          if (acquired.isPresent()) {
            runWithLease(acquired.get(), options, work, result);
          } else if (failWhenHeld) {
            result.completeExceptionally(timeoutException(name, startNanos));
          } else {
            result.complete(LeaseRun.skipped());
          }
          return true;
        });
    return result;
  }

  private <T> void runWithLease(
      Lease lease,
      LeaseOptions options,
      Function<Lease, ? extends CompletionStage<T>> work,
      CompletableFuture<LeaseRun<T>> result) {
    LeaseScope scope = new LeaseScope(leaseLock, lease);
    CompletionStage<T> stage;
    try {
      stage = requireNonNull(scope.run(work::apply), "the work's stage");
    } catch (RuntimeException | Error e) {
      releaseThen(scope, outcome -> result.completeExceptionally(e));
      if (e instanceof Error fatal) {
        throw fatal;
      }
      return;
    }
    if (options.isInterruptOnLoss()) {
      DirectLeaseOps.stopOnLoss(lease, () -> stage.toCompletableFuture().cancel(true));
    }
    stage.whenComplete((value, error) ->
        releaseThen(
            scope,
            outcome -> {
              if (error == null) {
                result.complete(new LeaseRun<>(true, value, outcome));
              } else {
                result.completeExceptionally(FutureErrors.unwrap(error));
              }
            }));
  }

  private void releaseThen(LeaseScope scope, Consumer<LeaseOutcome> then) {
    CompletionStage<LeaseOutcome> ending = scope.releaseUnlessInUse();
    ending.thenAcceptAsync(then, engine.completionExecutor());
  }
}
