/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.leases;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RequestFate;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which executor completes a lock's futures, and what happens when callers give up. */
final class FuturesTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final LeaseOptions DEFAULTS = LeaseOptions.defaults();

  private final LeaseFleet fleet = new LeaseFleet();
  private final LeaseFleet.Node other = fleet.node("other");
  private final ManualExecutor executor = new ManualExecutor();
  private final LeaseLock lock = lock();
  private int starts;

  enum GivingUp {
    CANCEL,
    TIME_OUT,
    FALL_BACK;

    void on(CompletableFuture<?> future) {
      assertThat(
              switch (this) {
                case CANCEL -> future.cancel(true);
                case TIME_OUT -> future.completeExceptionally(new TimeoutException());
                case FALL_BACK -> future.complete(null);
              })
          .isTrue();
    }
  }

  private LeaseLock lock() {
    LeaseStore store =
        fleet.env.await(
            RedisLeaseStore.openAsync(
                fleet.redis.connect("here", fleet.env),
                fleet.env,
                new StoreOptions(LIMIT, LeaseFleet.COMMAND_TIMEOUT)),
            LIMIT);
    return LeaseLock.newBuilder()
        .store((environment, options) -> store)
        .environment(executor)
        .build();
  }

  /** Asserts that the future completes only when the executor runs, not on a reply or timeout. */
  private <T> CompletableFuture<T> completesOnExecutor(CompletableFuture<T> future) {
    fleet.advance(Duration.ofSeconds(2));
    assertThat(future).isNotDone();
    executor.runAll();
    assertThat(future).isDone();
    return future;
  }

  private Lease acquire(String name) {
    return completesOnExecutor(lock.tryAcquireAsync(name, DEFAULTS)).join().orElseThrow();
  }

  private CompletableFuture<?> startWork(CompletableFuture<String> work) {
    CompletableFuture<?> run = lock.callIfAcquiredAsync("job", DEFAULTS, lease -> work);
    fleet.advance(Duration.ofSeconds(1));
    executor.runAll();
    assertThat(lock.held()).hasSize(1);
    return run;
  }

  private List<CompletableFuture<?>> everyAsyncCall(LeaseOptions options) {
    return List.of(
        lock.tryAcquireAsync("a", options),
        lock.callIfAcquiredAsync("b", options, lease -> completedFuture(++starts)),
        lock.callExclusivelyAsync("c", options, lease -> completedFuture(++starts)));
  }

  static List<RequestFate> fates() {
    return List.of(RequestFate.DELIVERED, RequestFate.BROKEN_AFTER, RequestFate.LOST_REPLY);
  }

  @ParameterizedTest
  @MethodSource("fates")
  void futuresOfALease_completeOnTheExecutor(RequestFate fate) {
    Lease lease = acquire("a");
    Lease delayed = acquire("b");
    fleet.redis.setInterceptor(request -> fate);

    assertThat(completesOnExecutor(lock.inspect("a")).isCompletedExceptionally())
        .isEqualTo(!fate.equals(RequestFate.DELIVERED));
    assertThat(completesOnExecutor(lease.extendAsync())).isCompleted();
    assertThat(completesOnExecutor(lease.extendAsync(LIMIT))).isCompleted();
    assertThat(completesOnExecutor(lease.releaseAsync())).isCompleted();
    assertThat(completesOnExecutor(delayed.releaseAfter(LIMIT))).isCompleted();
  }

  @Test
  void asyncRun_workSucceedsOrFails_completesOnTheExecutor() {
    CompletableFuture<String> succeeding = new CompletableFuture<>();
    CompletableFuture<?> run = startWork(succeeding);
    succeeding.complete("done");
    assertThat(completesOnExecutor(run)).isCompleted();

    CompletableFuture<String> failing = new CompletableFuture<>();
    run = startWork(failing);
    failing.completeExceptionally(new IOException("disk"));
    assertThat(completesOnExecutor(run)).isCompletedExceptionally();
  }

  @Test
  void future_afterTheExecutorWasShutDown_stillCompletes() {
    Lease lease = acquire("a");
    lock.close();

    assertThat(lease.releaseAsync()).isCompletedWithValue(LeaseOutcome.LOST);
  }

  @Test
  void blockingAcquireExtendAndRelease_submitNoTaskToTheExecutor() {
    CompletableFuture<LeaseOutcome> outcome =
        CompletableFuture.supplyAsync(
            () -> {
              Lease lease = lock.tryAcquire("a", DEFAULTS).orElseThrow();
              assertThat(List.of(lease.extend(), lease.extend(LIMIT)))
                  .containsOnly(ExtensionOutcome.EXTENDED);
              return lease.release();
            },
            task -> new Thread(task).start());
    fleet.env.pumpUntil(outcome::isDone, LIMIT);

    assertThat(outcome).isCompletedWithValue(LeaseOutcome.RELEASED);
    assertThat(executor.tasks).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void caller_thatGivesUpWhileWaiting_stopsWaitingAndStartsNothing(GivingUp how) {
    List<Lease> held =
        List.of("a", "b", "c").stream().map(name -> other.acquire(name, DEFAULTS)).toList();
    List<CompletableFuture<?>> calls = everyAsyncCall(DEFAULTS.waitTime(LIMIT));
    fleet.advance(Duration.ofSeconds(1));

    calls.forEach(how::on);
    fleet.advance(Duration.ofSeconds(1));
    assertThat(fleet.redis.subscriptionCount()).isZero();

    held.forEach(other::release);
    fleet.advance(Duration.ofSeconds(2));
    executor.runAll();
    assertThat(starts).isZero();
    assertThat(fleet.leaseKeys()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void asyncCallerGivesUpJustAfterAcquiring_lockIsReleasedDespiteHoldAtLeast(GivingUp how) {
    List<CompletableFuture<?>> calls = everyAsyncCall(DEFAULTS.holdAtLeast(Duration.ofHours(1)));
    fleet.advance(Duration.ofSeconds(1));
    assertThat(lock.held()).hasSize(3);

    calls.forEach(how::on);
    executor.runAll();
    fleet.advance(Duration.ofSeconds(1));

    assertThat(starts).isZero();
    assertThat(fleet.leaseKeys()).isEmpty();
  }

  @Test
  void cancel_afterTheWorkHasStarted_keepsTheLeaseUntilTheWorkEnds() {
    CompletableFuture<String> work = new CompletableFuture<>();
    startWork(work).cancel(true);
    executor.runAll();
    assertThat(other.tryAcquire("job", DEFAULTS)).isEmpty();

    work.complete("done");
    assertThat(other.tryAcquire("job", DEFAULTS)).isPresent();
  }

  @Test
  void tryAcquire_whileRedisIsDown_failsWithTheLockNameInTheMessage() {
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    assertThatThrownBy(completesOnExecutor(lock.tryAcquireAsync("report", DEFAULTS))::join)
        .hasMessageContaining("lease report");

    try (LeaseLock unconnected =
        LeaseLock.newBuilder()
            .store((environment, options) -> {
              throw StoreFailures.noEffect("connection refused");
            })
            .environment(fleet.env)
            .startWithoutStore(true)
            .build()) {
      assertThatThrownBy(() -> unconnected.tryAcquire("report", DEFAULTS))
          .isInstanceOf(StoreException.class)
          .hasMessageContainingAll("lease report", "connection refused");
    }
  }

  /** An environment with the fleet's clocks and timers, whose tasks run only in {@link #runAll}. */
  private final class ManualExecutor implements Environment {
    final Queue<Runnable> tasks = new ArrayDeque<>();
    private boolean closed;

    void runAll() {
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }

    @Override
    public Executor executor() {
      return task -> {
        if (closed) {
          throw new RejectedExecutionException();
        }
        tasks.add(task);
      };
    }

    @Override
    public long nanoTime() {
      return fleet.env.nanoTime();
    }

    @Override
    public long wallMillis() {
      return fleet.env.wallMillis();
    }

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
      return fleet.env.schedule(task, delayNanos);
    }

    @Override
    public long randomLong() {
      return fleet.env.randomLong();
    }

    @Override
    public void close() {
      closed = true;
    }
  }
}
