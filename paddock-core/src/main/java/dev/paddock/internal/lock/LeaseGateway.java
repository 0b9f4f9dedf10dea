/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.LeaseEvent;
import dev.paddock.StoreException;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.MemoryShortage;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls the store with a deadline on each operation. Each callback runs exactly once, with either a
 * reply or a {@link StoreException}.
 */
final class LeaseGateway {
  /** For this long after any operation has failed, a lock's holder may have been cut off too. */
  private static final long RECENT_OUTAGE_NANOS = 30_000_000_000L;

  private final LeaseStore store;
  private final DeadlineTimer deadlineTimer;
  private final EventDispatcher<LeaseEvent> events;
  private final OptionWording wording;
  private final long timeoutMillis;
  private final LongSupplier nanoTime;
  private volatile @Nullable Long lastFailureNanos;

  LeaseGateway(
      LeaseStore store,
      DeadlineTimer deadlineTimer,
      EventDispatcher<LeaseEvent> events,
      OptionWording wording,
      long timeoutMillis,
      LongSupplier nanoTime) {
    this.store = store;
    this.deadlineTimer = deadlineTimer;
    this.events = events;
    this.wording = wording;
    this.timeoutMillis = timeoutMillis;
    this.nanoTime = nanoTime;
  }

  /** Returns a gateway whose failures reach no listener, and do not count as an outage. */
  LeaseGateway withoutListeners() {
    return new LeaseGateway(
        store,
        deadlineTimer,
        EventDispatcher.ofLeases(List.of()),
        wording,
        timeoutMillis,
        nanoTime);
  }

  LeaseStore store() {
    return store;
  }

  long timeoutMillis() {
    return timeoutMillis;
  }

  /** Requests a lock, and reports a recent outage to a store that remembers its holders. */
  CompletionStage<LeaseReply> sendAcquire(LeaseRequest request) {
    Long lastFailure = lastFailureNanos;
    boolean sawOutage =
        lastFailure != null && nanoTime.getAsLong() - lastFailure < RECENT_OUTAGE_NANOS;
    return sawOutage && store instanceof LeaseRetention retaining
        ? retaining.acquireAfterOutage(request)
        : store.acquire(request);
  }

  /** Sends an operation. A reply that arrives after the deadline goes to {@code onLateReply}. */
  <T> void call(
      String operation,
      String name,
      Supplier<CompletionStage<T>> send,
      StoreCallback<T> callback,
      @Nullable Consumer<T> onLateReply) {
    Operation<T> sent = new Operation<>(operation, name, callback, onLateReply);
    CompletionStage<T> stage;
    try {
      deadlineTimer.start(name, sent);
      stage = send.get();
    } catch (RuntimeException e) {
      // deadlines.start() is inside the try, because it throws if the LeaseLock has just closed.
      sent.accept(null, e);
      return;
    }
    stage.whenComplete(sent);
  }

  private final class Operation<T> extends DeadlineTimer.Deadline
      implements BiConsumer<T, @Nullable Throwable> {
    private final String operation;
    private final String name;
    private final StoreCallback<T> callback;
    private final @Nullable Consumer<T> onLateReply;

    Operation(
        String operation,
        String name,
        StoreCallback<T> callback,
        @Nullable Consumer<T> onLateReply) {
      this.operation = operation;
      this.name = name;
      this.callback = callback;
      this.onLateReply = onLateReply;
    }

    @Override
    protected void onExpired() {
      fail(
          operation,
          name,
          callback,
          StoreFailures.unknownOutcome(
              operation
                  + " of the lease "
                  + name
                  + " had no answer within "
                  + timeoutMillis
                  + " ms: the store is slow or unreachable, or "
                  + wording.reword("commandTimeout is too short")));
    }

    @Override
    public void accept(@Nullable T reply, @Nullable Throwable error) {
      if (!tryFinish()) {
        if (reply != null && onLateReply != null) {
          onLateReply.accept(reply);
        }
      } else if (error == null) {
        callback.accept(reply, null);
      } else {
        fail(operation, name, callback, asStoreException(operation, name, error));
      }
    }
  }

  <T> void fail(String operation, String name, StoreCallback<T> callback, StoreException error) {
    lastFailureNanos = nanoTime.getAsLong();
    if (events.hasListeners()) {
      events.emit(new LeaseEvent.StoreFailed(name, operation, error));
    }
    callback.accept(null, error);
  }

  private static StoreException asStoreException(String operation, String name, Throwable error) {
    Throwable cause = FutureErrors.unwrap(error);
    String subject = " of the lease " + name;
    if (!(cause instanceof StoreException known)) {
      return StoreFailures.unknownOutcome(
          MemoryShortage.explain(operation + subject + " failed", subject, cause), cause);
    }
    String original = String.valueOf(known.getMessage());
    String message =
        MemoryShortage.explain(
            original.contains(subject) ? original : operation + subject + ": " + original,
            subject,
            known);
    return message.equals(original)
        ? known
        : new StoreException(message, known, known.mayHaveHappened());
  }
}
