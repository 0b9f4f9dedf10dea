/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.internal.Limits;
import dev.paddock.internal.entry.Barriers;
import dev.paddock.internal.load.CacheParts;
import dev.paddock.internal.load.FlightTable;
import dev.paddock.internal.store.Gateway;
import dev.paddock.internal.store.PendingInvalidations;
import dev.paddock.internal.store.PendingInvalidations.Target;
import dev.paddock.spi.BarrierRequest;
import dev.paddock.spi.Environment;
import dev.paddock.spi.ReplayQueue;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the invalidations of one cache and queues those that fail. A failure is queued before local
 * copies are discarded, so that a concurrent read cannot bring the old value back.
 */
@SuppressWarnings("deprecation") // ReplayQueue is deprecated only as public API.
final class Invalidations {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /**
   * An unconfirmed invalidation. {@link #toStoreException} creates the exception that callers see.
   */
  static final class Failure extends Exception {
    private static final long serialVersionUID = 1;

    private final StoreException error;
    private final boolean queued;

    Failure(StoreException error, boolean queued) {
      super(null, error, false, false);
      this.error = error;
      this.queued = queued;
    }

    boolean queued() {
      return queued;
    }

    StoreException toStoreException(String what) {
      String outcome = error.mayHaveHappened() ? " may not have happened: " : " did not happen: ";
      return new StoreException(
          what + outcome + error.getMessage() + "; " + advice("it"),
          error,
          error.mayHaveHappened());
    }

    String advice(String method) {
      return queued
          ? "queued for replay (call " + method + " again if you need confirmation)"
          : "call " + method + " again";
    }
  }

  private final CacheParts<?, ?> cache;
  private final FlightTable<?, ?> flights;
  private final Gateway gateway;
  private final String name;
  private final long holdOffMillis;
  private final PendingInvalidations pending;
  private final ReplayQueue<Target> queue;
  private final AtomicReference<Environment.Timer> clearAfterHoldOffTimer =
      new AtomicReference<>(() -> {});
  private volatile boolean closed;

  Invalidations(CacheParts<?, ?> cache, FlightTable<?, ?> flights) {
    this.cache = cache;
    this.flights = flights;
    this.gateway = cache.engine().gateway();
    this.name = cache.config().name();
    this.holdOffMillis = Limits.millisRoundedUp(cache.config().holdOff());
    this.pending = cache.policy().pending();
    this.queue = pending.queue();
  }

  /** Deletes a key's value if {@code hard} is true, and otherwise marks it as stale. */
  void invalidateKey(StoreKey key, boolean hard, Consumer<@Nullable Failure> then) {
    sendKey(
        key,
        hard,
        error -> {
          if (error == null) {
            flights.detach(key);
          }
          then.accept(error == null ? null : new Failure(error, queueKey(key, hard)));
        });
  }

  /** Invalidates a tag, or the whole cache if {@code tag} is null. */
  void invalidateTag(
      Barriers barriers, String label, @Nullable String tag, Consumer<@Nullable Failure> then) {
    sendTag(
        barriers,
        label,
        tag,
        error ->
            then.accept(error == null ? null : new Failure(error, queueTag(barriers, label, tag))));
  }

  private void sendKey(StoreKey key, boolean hard, Consumer<@Nullable StoreException> then) {
    Runnable dequeue = queue.supersede(new Target(key, false), rank(hard));
    gateway.call(
        name,
        hard ? "INVALIDATE" : "EXPIRE",
        key,
        () ->
            hard
                ? gateway.store().invalidate(key, holdOffMillis)
                : gateway.store().expire(key, holdOffMillis),
        (nothing, error) -> {
          if (error == null) {
            onConfirmed(dequeue);
          }
          then.accept(error);
        });
  }

  private void sendTag(
      Barriers barriers,
      String label,
      @Nullable String tag,
      Consumer<@Nullable StoreException> then) {
    BarrierRequest request = barriers.request(label);
    Runnable dequeue = queue.supersede(new Target(request.key(), true));
    barriers.invalidate(
        label,
        (@Nullable Long millis, @Nullable StoreException error) -> {
          if (millis == null) {
            then.accept(error);
            return;
          }
          // Drop local copies only after Barriers has the new timestamp. Otherwise a read could put
          // the old value back into the near cache.
          cache.local().raised(label, millis);
          cache.events().tagInvalidated(request.key(), tag);
          Runnable settled =
              () -> {
                onConfirmed(dequeue);
                then.accept(null);
              };
          cache.engine().schedule(settled, Barriers.SETTLING_NANOS);
        });
  }

  private void onConfirmed(Runnable dequeue) {
    dequeue.run();
    if (queue.isEmpty()) {
      cache.events().replayQueueEmpty();
    }
  }

  /** Queues a key's invalidation, and drops local copies. Returns whether it will be replayed. */
  boolean queueKey(StoreKey key, boolean hard) {
    boolean queued = offerKey(key, hard) || handleFullQueue(key);
    flights.detach(key);
    return reportQueued(key, queued);
  }

  /** Queues the invalidation of a tag or the whole cache. Returns whether it will be replayed. */
  boolean queueTag(Barriers barriers, String label, @Nullable String tag) {
    StoreKey key = barriers.keyOf(label);
    boolean queued = offerTag(barriers, label, tag) || handleFullQueue(key);
    cache.local().raised(label, 0);
    return reportQueued(key, queued);
  }

  /**
   * Queues an invalidation whose caller was interrupted, so that its next read can't see the old
   * value. A full queue is not reported, because the original command is still in progress.
   */
  void queueInterruptedKey(StoreKey key, boolean hard) {
    offerKey(key, hard);
    flights.detach(key);
  }

  /** As {@link #queueInterruptedKey}, for a tag or a clear. */
  void queueInterruptedTag(String label, @Nullable String tag) {
    offerTag(requireNonNull(cache.barriers()), label, tag);
    cache.local().raised(label, 0);
  }

  private boolean offerTag(Barriers barriers, String label, @Nullable String tag) {
    return queue.add(
        new Target(barriers.keyOf(label), true), () -> replayTag(barriers, label, tag));
  }

  private boolean reportQueued(StoreKey key, boolean queued) {
    if (queued) {
      cache.events().invalidationQueued(key);
      // Report if the queue is empty again, as a concurrent read may already have replayed it.
      onConfirmed(() -> {});
    }
    // Return false while closing, because the queue may never be replayed.
    return queued && !cache.engine().isClosed();
  }

  private boolean offerKey(StoreKey key, boolean hard) {
    gateway.registerReplayQueue(name, pending);
    return queue.add(new Target(key, false), rank(hard), () -> replayKey(key, hard));
  }

  private static int rank(boolean hard) {
    return hard ? 1 : 0;
  }

  private boolean handleFullQueue(StoreKey key) {
    if (closed) {
      return false;
    }
    Barriers barriers = cache.barriers();
    boolean cleared =
        barriers != null
            && queue.replaceAll(
                new Target(barriers.keyOf(Barriers.CACHE_LABEL), true),
                () -> replayTag(barriers, Barriers.CACHE_LABEL, null));
    if (!cleared) {
      pending.droppedKeys().add(key, other -> offerKey(other, true));
    } else if (holdOffMillis > 0) {
      clearAfterHoldOff();
    }
    cache.events().invalidationOverflow(key, cleared);
    return cleared;
  }

  /** Clears again after {@code holdOff}, to remove values loaded from a lagging source. */
  private void clearAfterHoldOff() {
    Runnable clear =
        () ->
            invalidateTag(
                requireNonNull(cache.barriers()), Barriers.CACHE_LABEL, null, failure -> {});
    clearAfterHoldOffTimer
        .getAndSet(cache.engine().schedule(clear, holdOffMillis * 1_000_000L))
        .cancel();
  }

  private CompletionStage<?> replayKey(StoreKey key, boolean hard) {
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    sendKey(
        key,
        hard,
        error -> {
          if (error == null) {
            cache.events().invalidated(key, hard);
          }
          onReplayed(key, error, done);
        });
    return done;
  }

  private CompletionStage<?> replayTag(Barriers barriers, String label, @Nullable String tag) {
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    sendTag(barriers, label, tag, error -> onReplayed(barriers.keyOf(label), error, done));
    return done;
  }

  private void onReplayed(
      StoreKey key, @Nullable StoreException error, CompletableFuture<@Nullable Void> done) {
    if (error == null) {
      cache.events().invalidationReplayed(key);
      done.complete(null);
    } else {
      done.completeExceptionally(error);
    }
  }

  int queuedCount() {
    return queue.size();
  }

  CompletableFuture<Void> flush() {
    return queue.flush();
  }

  void close() {
    closed = true;
    clearAfterHoldOffTimer.getAndSet(() -> {}).cancel();
    queue.close();
    logUnconfirmed();
  }

  /** Logs how many invalidations are unconfirmed, but no keys or tags, which may be sensitive. */
  void logUnconfirmed() {
    long tags = queue.targets().stream().filter(Target::tag).count();
    int all = queue.size();
    if (all > 0) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "Cache "
              + name
              + ": stopping with unconfirmed invalidations (keys: "
              + (all - tags)
              + ", tags or clears: "
              + tags
              + "). Their old values may be served until they expire.");
    }
  }
}
