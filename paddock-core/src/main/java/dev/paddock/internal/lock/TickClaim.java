/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import dev.paddock.LeaseOptions;
import dev.paddock.internal.async.FutureErrors;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One instance's claim to run a cron job for one tick, which is a time at which the job is due.
 *
 * <p>The instance that runs the tick leaves a record: a second lease, which it acquires under the
 * job's lock. The record lasts until the next tick, so a late instance finds it. Holding the job's
 * own lock that long would also keep out manual calls, other methods with that lock, and a new
 * schedule. Listeners do not hear of a record, so metrics count each run once.
 */
public final class TickClaim {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /** How long a record outlasts its tick, for instances whose clocks are behind. */
  private static final Duration CLOCK_DIFFERENCE = Duration.ofMinutes(1);

  private static final Duration MAX_HOLD = Duration.ofMinutes(2);
  private static final Duration HOLD_ENDS_BEFORE_NEXT_TICK = Duration.ofSeconds(2);

  private enum State {
    UNCLAIMED,
    RECORDED,
    RECORD_FAILED
  }

  private final UnaryOperator<String> recordName;
  private final Supplier<Duration> untilNextTick;
  private final @Nullable Supplier<CompletableFuture<Boolean>> isStillOwed;
  private volatile State state = State.UNCLAIMED;

  /**
   * Creates a claim that has not been made yet.
   *
   * @param recordName maps the name of the job's lock to the name of this tick's record, which must
   *     be the same on every instance
   * @param untilNextTick the time that is left by this instance's clock; may be negative
   */
  public TickClaim(UnaryOperator<String> recordName, Supplier<Duration> untilNextTick) {
    this(recordName, untilNextTick, null);
  }

  private TickClaim(
      UnaryOperator<String> recordName,
      Supplier<Duration> untilNextTick,
      @Nullable Supplier<CompletableFuture<Boolean>> isStillOwed) {
    this.recordName = recordName;
    this.untilNextTick = untilNextTick;
    this.isStillOwed = isStillOwed;
  }

  /**
   * Creates the claim of a catch-up, which is skipped if the store fails.
   *
   * @param isStillOwed is asked under the job's lock, because the call may have waited for long
   */
  public static TickClaim forCatchUp(
      String recordName,
      Supplier<Duration> untilNextTick,
      Supplier<CompletableFuture<Boolean>> isStillOwed) {
    return new TickClaim(_ -> recordName, untilNextTick, isStillOwed);
  }

  /** Returns how long it is until the next tick, or zero if that has come. */
  public Duration untilNextTick() {
    Duration left = untilNextTick.get();
    return left.isNegative() ? Duration.ZERO : left;
  }

  /**
   * Records the tick, and returns the job's lease if the job must run. If the tick already has a
   * record, releases that lease and returns empty. The future never fails: if the store does, the
   * job runs, because the other instances may have skipped it.
   *
   * <p>A claim that has succeeded succeeds again, so that retry advice can repeat a failed job. As
   * in {@link DirectLeaseOps}, the future completes on a store's I/O thread.
   */
  public CompletableFuture<Optional<Lease>> claim(Lease jobLease) {
    // A mocked lock has no store in which to keep a record.
    if (state != State.UNCLAIMED || !(jobLease instanceof HeldLease held)) {
      return CompletableFuture.completedFuture(Optional.of(jobLease));
    }
    String name = recordName.apply(jobLease.name());
    return (isStillOwed == null ? CompletableFuture.completedFuture(true) : isStillOwed.get())
        .thenCompose(owed ->
            owed
                ? acquireRecord(held.engine(), name)
                : CompletableFuture.completedFuture(Optional.<Lease>empty()))
        .handle((record, error) -> {
          if (error != null && isStillOwed != null) {
            return false;
          } else if (error != null) {
            state = State.RECORD_FAILED;
            // A slow log must not stop the renewals on this thread.
            String warning = "A late instance may repeat " + name + ": cannot record its run";
            held.completionExecutor()
                .execute(() ->
                    LOGGER.log(System.Logger.Level.WARNING, warning, FutureErrors.unwrap(error)));
          } else if (record.isPresent()) {
            state = State.RECORDED;
            ((HeldLease) record.get()).releaseUnreported();
          }
          return error != null || record.isPresent();
        })
        .thenCompose(claimed ->
            claimed ? CompletableFuture.completedFuture(Optional.of(jobLease)) : skip(name, held));
  }

  private CompletableFuture<Optional<Lease>> acquireRecord(LeaseEngine engine, String name) {
    Duration hold = untilNextTick().plus(CLOCK_DIFFERENCE);
    try {
      return engine.acquireUnreported(
          name, LeaseOptions.defaults().portableLeaseTime(hold).holdAtLeast(hold));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static CompletableFuture<Optional<Lease>> skip(String name, HeldLease jobLease) {
    LOGGER.log(System.Logger.Level.DEBUG, "skipped: {0} has already run", name);
    return jobLease.releaseUnused().handle((outcome, error) -> Optional.empty());
  }

  /**
   * Returns how long the job's own lock must keep out the instances that are still retrying. That
   * is zero unless the record has failed, and always ends before the next tick.
   */
  public Duration holdInPlaceOfRecord() {
    Duration hold = untilNextTick.get().minus(HOLD_ENDS_BEFORE_NEXT_TICK);
    if (state != State.RECORD_FAILED || hold.isNegative()) {
      return Duration.ZERO;
    }
    return hold.compareTo(MAX_HOLD) < 0 ? hold : MAX_HOLD;
  }
}
