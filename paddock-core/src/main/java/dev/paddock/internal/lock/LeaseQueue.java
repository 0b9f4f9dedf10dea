/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.LeaseOptions;
import dev.paddock.PaddockClosedException;
import dev.paddock.StoreException;
import dev.paddock.internal.Checks;
import dev.paddock.internal.PermissionDeniedException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.async.Backoff;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.LeaseRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Queues the callers in this process that are waiting for the same lock. */
final class LeaseQueue {
  /*
   * Only the first waiter sends requests, so each process is a single contender. Between attempts,
   * the queue waits for a release notification, the holder's expiry or the next poll. It also tries
   * right after subscribing, because the lock may have been released just before.
   *
   * Each request tells the store whether more callers are waiting, so that the store notifies this
   * process. A caller that joins during a request is announced by an extra attempt: right after the
   * grant or, on a store that supports handovers, right before the release.
   *
   * A notification that arrives during an attempt may be newer than a refusal, so it triggers a
   * retry. After a grant it is ignored, because nobody can have released the new lease yet.
   *
   * A waiter whose time ends during an attempt waits for its answer. Only that answer shows whether
   * the lock is taken or the store is failing.
   *
   * If the store keeps commands in order, a released lease goes to the next local waiter: twice
   * in a row, or for one time slice if holds are short. Then other processes go first. After a
   * grant the subscription lingers briefly, so that a busy lock does not resubscribe each time.
   *
   * State changes only in serialized tasks. Those never run application code: they complete futures
   * that wake a blocked thread or continue on the executor.
   */
  private static final long POLL_MILLIS = 1_000;
  private static final long UNSUBSCRIBED_POLL_MILLIS = 50;
  private static final long JITTER_MILLIS = 5;
  private static final int HANDOVERS_PER_TURN = 2;
  private static final long TURN_DURATION_NANOS = 10_000_000L;
  private static final long SUBSCRIPTION_LINGER_NANOS = 100_000_000L;

  private final LeaseEngine engine;
  private final String name;
  private final SerialExecutor serial;
  private final ArrayDeque<LeaseWaiter> waiters = new ArrayDeque<>();
  private final List<LeaseWaiter> overdueWaiters = new ArrayList<>();
  private final Backoff failureBackoff =
      new Backoff(2 * UNSUBSCRIBED_POLL_MILLIS * 1_000_000L, POLL_MILLIS * 1_000_000L);
  private @Nullable LeaseWaiter requestingWaiter;
  private boolean storeKnowsOfWaiters;
  private boolean retryImmediately;
  private int handoversThisTurn;
  private boolean handingOver;
  private long turnStartNanos;
  private boolean waitedForTurn = true;
  private @Nullable HeldLease localHolder;
  private Environment.@Nullable Timer lingerTimer;
  private @Nullable HintSubscription subscription;
  private boolean subscribed;
  private Environment.@Nullable Timer pollTimer;
  private @Nullable StoreException lastError;

  /** One for each waiter, plus one while lingerTimer runs. Guarded by the engine's queue map. */
  int referenceCount;

  LeaseQueue(LeaseEngine engine, String name) {
    this.engine = engine;
    this.name = name;
    this.serial = new SerialExecutor(engine::logQueueFailure);
  }

  String name() {
    return name;
  }

  void add(LeaseWaiter waiter) {
    serial.execute(() -> {
      if (engine.isClosed()) {
        waiter.fail(closedException());
        engine.releaseQueue(this);
        return;
      }
      waiters.add(waiter);
      waiter.timer =
          engine.schedule(
              () -> serial.execute(() -> onTimeout(waiter)),
              Checks.millisRoundedUp(waiter.options.waitTime()) * 1_000_000L);
      if (requestingWaiter == null && waiters.size() == 1) {
        if (localHolder != null && localHolder.isValid() && subscribed) {
          schedulePoll(localHolder.remaining().toMillis());
        } else {
          requestLease();
        }
      }
    });
  }

  void remove(LeaseWaiter waiter) {
    serial.execute(() -> {
      if (waiters.contains(waiter)) {
        dequeue(waiter);
        stopIfIdle();
      }
    });
  }

  void close() {
    serial.execute(() -> {
      failAll(this::closedException);
      stopIfIdle();
    });
  }

  private void failAll(Supplier<RuntimeException> error) {
    while (!waiters.isEmpty()) {
      LeaseWaiter waiter = waiters.getFirst();
      dequeue(waiter);
      waiter.fail(error.get());
    }
  }

  private PaddockClosedException closedException() {
    return new PaddockClosedException("closed while waiting for the lease " + name);
  }

  private void dequeue(LeaseWaiter waiter) {
    waiters.remove(waiter);
    if (waiter.timer != null) {
      waiter.timer.cancel();
    }
    engine.releaseQueue(this);
  }

  private void stopIfIdle() {
    if (!waiters.isEmpty()) {
      return;
    }
    retryImmediately = false;
    cancelPoll();
    if (subscription != null && (lingerTimer == null || engine.isClosed())) {
      subscription.close();
      subscription = null;
      subscribed = false;
    }
  }

  /** Keeps the queue and its subscription for callers that come back soon. */
  private void keepSubscriptionBriefly() {
    if (lingerTimer == null && subscription != null && !waiters.isEmpty()) {
      engine.retainQueue(this);
      lingerTimer =
          engine.schedule(() -> serial.execute(this::onLingerEnd), SUBSCRIPTION_LINGER_NANOS);
    }
  }

  private void onLingerEnd() {
    lingerTimer = null;
    stopIfIdle();
    engine.releaseQueue(this);
  }

  private void requestLease() {
    requestLease(null);
  }

  private void requestLease(LeaseEngine.@Nullable UnsentRelease predecessor) {
    cancelPoll();
    LeaseWaiter head = waiters.peekFirst();
    if (head == null) {
      stopIfIdle();
      return;
    }
    retryImmediately = false;
    requestingWaiter = head;
    storeKnowsOfWaiters = waiters.size() > 1;
    engine.requestLease(
        name,
        head.options,
        storeKnowsOfWaiters ? LeaseRequest.Waiting.OTHERS : LeaseRequest.Waiting.REQUESTER,
        predecessor,
        (answer, error) -> serial.execute(() -> onAnswer(head, answer, error)));
  }

  private void onAnswer(
      LeaseWaiter waiter,
      LeaseEngine.@Nullable AcquireAnswer answer,
      @Nullable StoreException error) {
    requestingWaiter = null;
    lastError = error;
    if (error == null) {
      failureBackoff.reset();
    } else if (PermissionDeniedException.isCauseOf(error)) {
      failAll(() -> error);
    }
    long leftMillis;
    if (answer instanceof LeaseEngine.LockGrant grant) {
      HeldLease lease = engine.startHolding(grant, waiter.options);
      if (engine.store().handsOver()) {
        localHolder = lease;
        keepSubscriptionBriefly();
      }
      if (waiters.contains(waiter)) {
        dequeue(waiter);
      }
      if (!waiter.offer(lease)) {
        DirectLeaseOps.releaseUnused(lease);
      }
      leftMillis = grant.validMillis();
      // A turn is a limited run of handovers within this process. Start a new turn only if this
      // process had to wait for the lock.
      if (waitedForTurn && !handingOver) {
        handoversThisTurn = 0;
        turnStartNanos = engine.env().nanoTime();
      } else {
        handoversThisTurn++;
      }
      waitedForTurn = false;
      // If the store does not know of the remaining waiters, tell it with another request. A queue
      // that is about to subscribe or has a local holder will send a request later anyway.
      retryImmediately = !storeKnowsOfWaiters && subscription != null && localHolder == null;
    } else {
      storeKnowsOfWaiters = error == null;
      // If a handover failed, retry now. The previous holder's lease is released in the background,
      // and that release may free the lock without notifying this process.
      retryImmediately |= handingOver && error != null;
      leftMillis = answer instanceof LeaseEngine.HeldByAnother refusal ? refusal.leftMillis() : 0;
    }
    handingOver = false;
    overdueWaiters.forEach(this::giveUp);
    overdueWaiters.clear();
    if (waiters.isEmpty()) {
      stopIfIdle();
    } else if (retryImmediately) {
      requestLease();
    } else {
      subscribe();
      schedulePoll(leftMillis);
    }
  }

  private void subscribe() {
    if (subscription != null) {
      return;
    }
    HintSubscription created =
        engine.store().subscribe(name, () -> serial.execute(this::onNotification));
    subscription = created;
    created
        .ready()
        .whenComplete((ready, error) ->
            serial.execute(() -> {
              if (created.equals(subscription) && Boolean.TRUE.equals(ready)) {
                subscribed = true;
                onNotification();
              }
            }));
  }

  void releaseOrHandOver(LeaseEngine.UnsentRelease release) {
    serial.execute(() -> onRelease(release));
  }

  private void onRelease(LeaseEngine.UnsentRelease release) {
    localHolder = null;
    if (requestingWaiter != null || waiters.isEmpty() || engine.isClosed()) {
      engine.sendRelease(release);
    } else if (handoversThisTurn >= HANDOVERS_PER_TURN
        && engine.env().nanoTime() - turnStartNanos >= TURN_DURATION_NANOS) {
      if (!storeKnowsOfWaiters) {
        requestLease();
      }
      engine.sendRelease(release);
    } else if (engine.store().handsOver()) {
      handingOver = true;
      requestLease(release);
    } else {
      engine.sendRelease(release);
      if (waiters.size() > 1) {
        handingOver = true;
        requestLease();
      }
    }
  }

  private void onNotification() {
    waitedForTurn |= !waiters.isEmpty();
    if (requestingWaiter != null) {
      retryImmediately = true;
    } else if (!waiters.isEmpty()) {
      requestLease();
    }
  }

  private void schedulePoll(long leftMillis) {
    if (requestingWaiter != null) {
      return;
    }
    cancelPoll();
    long delayNanos =
        lastError != null && !subscribed
            ? failureBackoff.nextJitteredNanos(engine.env().randomLong())
            : pollDelayMillis(leftMillis) * 1_000_000L;
    pollTimer = engine.schedule(() -> serial.execute(this::onPoll), delayNanos);
  }

  private long pollDelayMillis(long leftMillis) {
    long limit =
        subscribed
            ? POLL_MILLIS + (long) (POLL_MILLIS * engine.randomUnit() / 2)
            : UNSUBSCRIBED_POLL_MILLIS
                + (long) (2 * UNSUBSCRIBED_POLL_MILLIS * engine.randomUnit());
    return leftMillis <= 0
        ? limit
        : Math.min(limit, leftMillis + (long) (JITTER_MILLIS * engine.randomUnit()));
  }

  private void onPoll() {
    waitedForTurn = true;
    if (requestingWaiter == null) {
      requestLease();
    }
  }

  private void cancelPoll() {
    if (pollTimer != null) {
      pollTimer.cancel();
      pollTimer = null;
    }
  }

  private void onTimeout(LeaseWaiter waiter) {
    if (requestingWaiter == waiter || (requestingWaiter != null && lastError == null)) {
      overdueWaiters.add(waiter);
    } else {
      giveUp(waiter);
      stopIfIdle();
    }
  }

  private void giveUp(LeaseWaiter waiter) {
    if (!waiters.contains(waiter)) {
      return;
    }
    dequeue(waiter);
    if (lastError != null) {
      waiter.fail(lastError);
    } else {
      waiter.refuse();
    }
  }

  static final class LeaseWaiter {
    final LeaseOptions options;
    final LeaseEngine.AcquireFuture result;
    Environment.@Nullable Timer timer;

    LeaseWaiter(LeaseOptions options, LeaseEngine.AcquireFuture result) {
      this.options = options;
      this.result = result;
    }

    boolean offer(HeldLease lease) {
      return result.complete(Optional.of(lease));
    }

    void refuse() {
      result.complete(Optional.empty());
    }

    void fail(RuntimeException error) {
      result.completeExceptionally(error);
    }
  }
}
