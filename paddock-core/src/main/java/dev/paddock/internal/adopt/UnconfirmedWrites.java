/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.adopt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.adopt.KeyWrite.ReadGuard;
import dev.paddock.internal.adopt.PendingClear.State;
import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.load.CacheParts;
import dev.paddock.spi.ReplayQueue;
import dev.paddock.spi.ShortLock;
import dev.paddock.spi.StoreKey;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one cache's writes that the store has not confirmed: each key's latest write, the clears,
 * and the replay queue. It sends no commands. It holds only writes that are running, queued, or
 * dropped from the queue. Thread-safe.
 */
@SuppressWarnings("deprecation") // ReplayQueue is deprecated only as public API.
final class UnconfirmedWrites {
  private static final int MAX_CLEARS = 1_000;
  private static final int MAX_EXEMPT_KEYS = 100_000;
  private static final CompletableFuture<Boolean> IDLE = completedFuture(true);

  sealed interface SendDecision {
    /** Send the command, and call {@link #onCommandEnded} when it has succeeded or failed. */
    record Send() implements SendDecision {}

    /** Call {@link #decideSend} again when the running commands on the key have ended. */
    record Wait(CompletableFuture<?> commandsEnded) implements SendDecision {}

    /** Send nothing, because a later write has superseded this one. */
    record Skip(CompletableFuture<Boolean> outcome) implements SendDecision {}
  }

  private final CacheParts<?, ?> cache;
  private final Function<KeyRange, CompletionStage<?>> replay;
  private final int maxQueuedKeys;
  final ReplayQueue<KeyRange> queue;

  private final ShortLock lock = new ShortLock();
  private final Map<KeyRange, KeyWrite> latestWrites = new ConcurrentHashMap<>();
  private final List<PendingClear> clears = new CopyOnWriteArrayList<>();

  /** For each key, a future that completes when its running background put or delete ends. */
  private final Map<KeyRange, CompletableFuture<Boolean>> commandsInFlight = new HashMap<>();

  private long sequence;

  UnconfirmedWrites(CacheParts<?, ?> cache, Function<KeyRange, CompletionStage<?>> replay) {
    this.cache = cache;
    this.replay = replay;
    this.maxQueuedKeys = cache.config().maxQueuedInvalidations();
    // Retry clears and key evictions separately, as a server may refuse one and accept the other.
    this.queue =
        new ReplayQueue<>(
            cache.engine().env(),
            (int) Math.min(Integer.MAX_VALUE, (long) maxQueuedKeys + MAX_CLEARS),
            KeyRange::isPattern);
  }

  <T extends @Nullable Object> T withLock(Supplier<T> steps) {
    lock.lock();
    try {
      return steps.get();
    } finally {
      lock.unlock();
    }
  }

  private void runLocked(Runnable steps) {
    lock.lock();
    try {
      steps.run();
    } finally {
      lock.unlock();
    }
  }

  boolean isEmpty() {
    return latestWrites.isEmpty() && clears.isEmpty();
  }

  CompletableFuture<?> whenAttemptsEnd() {
    return withLock(
        () ->
            CompletableFuture.allOf(
                Stream.concat(
                        latestWrites.values().stream().map(write -> write.attempt),
                        clears.stream().map(clear -> clear.attempt))
                    .toArray(CompletableFuture[]::new)));
  }

  /** Returns the background and failed writes, except those that use a custom cache writer. */
  List<KeyWrite> unconfirmedKeys() {
    return withLock(
        () ->
            latestWrites.values().stream()
                .filter(write -> write.guard != ReadGuard.NONE && write.deleter.isDirect())
                .toList());
  }

  /** Returns the background and queued clears, except those that use a custom cache writer. */
  List<PendingClear> unconfirmedClears() {
    return withLock(
        () ->
            clears.stream()
                .filter(clear -> clear.state == State.BACKGROUND || clear.state == State.QUEUED)
                .filter(clear -> clear.deleter.isDirect())
                .toList());
  }

  KeyWrite add(KeyRange key, Deleter deleter, boolean isPut, boolean background) {
    return withLock(
        () -> {
          KeyWrite write = supersede(key, deleter, isPut);
          if (background) {
            write.guardAtLeast(isPut ? ReadGuard.WAIT : ReadGuard.DISTRUST);
          }
          if (isCoveredByPendingClear(key)) {
            write.guard = ReadGuard.DISTRUST;
          }
          for (PendingClear clear : clears) {
            if (clear.state != State.REVOKING && clear.matches(key)) {
              clear.hasLaterPut |= isPut;
              exemptKey(clear, key, !isPut);
            }
          }
          return write;
        });
  }

  private KeyWrite supersede(KeyRange key, Deleter deleter, boolean isPut) {
    KeyWrite write = new KeyWrite(key, deleter, isPut, sequence++, now());
    KeyWrite before = latestWrites.put(key, write);
    write.supersededEarlierWrite = before != null;
    write.guard = before == null ? ReadGuard.NONE : before.guard;
    return write;
  }

  /** Returns whether a key is covered by a clear that has returned but is still unconfirmed. */
  private boolean isCoveredByPendingClear(KeyRange key) {
    return !clears.isEmpty()
        && clears.stream().anyMatch(clear -> clear.guardsReads() && clear.covers(key));
  }

  /** Exempts a key from a clear. A clear with too many exemptions is no longer tracked. */
  private void exemptKey(PendingClear clear, KeyRange key, boolean revoked) {
    if (clear.covers(key)) {
      clear.exemptKeys.put(key, revoked);
    }
    if (clear.exemptKeys.size() > MAX_EXEMPT_KEYS) {
      clears.remove(clear);
      if (clear.state == State.QUEUED) {
        dropClear(clear);
      }
    }
  }

  /** Returns an eviction for the caller to send, or null if no pending clear requires one. */
  @Nullable KeyWrite evictIfCleared(KeyRange key) {
    return withLock(
        () -> {
          KeyWrite current = latestWrites.get(key);
          for (PendingClear clear : clears) {
            if (clear.guardsReads()
                && clear.covers(key)
                && (current == null || current.sequence < clear.sequence)) {
              KeyWrite write = supersede(key, clear.deleter, false);
              write.startedByReader = true;
              write.guard = ReadGuard.DISTRUST;
              return write;
            }
          }
          return null;
        });
  }

  /**
   * Exempts a key from running pattern revocations, so that the caller can revoke its leases
   * without waiting for the scan. Returns the deleter to use, or null if no revocation covers the
   * key.
   */
  @Nullable Deleter takeOverRevocation(KeyRange key) {
    return withLock(
        () -> {
          Deleter found = null;
          for (PendingClear clear : clears) {
            if (clear.state == State.REVOKING && clear.covers(key)) {
              exemptKey(clear, key, true);
              found = clear.deleter;
            }
          }
          return found;
        });
  }

  @Nullable KeyWrite latest(KeyRange key) {
    return latestWrites.get(key);
  }

  boolean tryBeginRetry(KeyWrite write) {
    return withLock(
        () -> {
          boolean due = write.failed && write.attempt.isDone();
          if (due) {
            write.attempt = new CompletableFuture<>();
            write.attemptStartNanos = now();
          }
          return due;
        });
  }

  /**
   * Decides whether a write may be sent now. An eviction that is ready is sent even if a newer
   * eviction has begun. If it were skipped, a steady stream of evictions would never delete the
   * key.
   */
  SendDecision decideSend(KeyWrite write) {
    return withLock(
        () -> {
          KeyWrite latest = latestWrites.get(write.key);
          CompletableFuture<?> busy = runningCommands(write.key);
          if (latest == null) {
            return new SendDecision.Skip(completedFuture(!isCoveredByPendingClear(write.key)));
          }
          if (latest != write && (latest.isPut || write.isPut || !busy.isDone())) {
            return new SendDecision.Skip(latest.attempt);
          }
          if (!busy.isDone()) {
            return new SendDecision.Wait(busy);
          }
          commandsInFlight.put(write.key, new CompletableFuture<>());
          return new SendDecision.Send();
        });
  }

  void onCommandEnded(KeyWrite write) {
    requireNonNull(withLock(() -> commandsInFlight.remove(write.key))).complete(true);
  }

  CompletableFuture<?> runningCommands(KeyRange key) {
    return withLock(
        () -> {
          CompletableFuture<?> busy = commandsInFlight.getOrDefault(key, IDLE);
          for (PendingClear clear : clears) {
            if (clear.inCurrentBatch.test(key)) {
              busy = CompletableFuture.allOf(busy, clear.batchEnded);
            }
          }
          return busy;
        });
  }

  void recordSuccess(KeyWrite write) {
    runLocked(
        () -> {
          if (latestWrites.remove(write.key, write)) {
            if (write.startedByReader) {
              clears.stream()
                  .filter(clear -> clear.sequence < write.sequence)
                  .forEach(clear -> exemptKey(clear, write.key, true));
            }
            dequeue(write.key, true);
          }
        });
  }

  /** Records a failed write, and queues a replay if needed. Returns false if the queue is full. */
  boolean recordFailure(KeyWrite write, @Nullable String digest, Throwable failure) {
    return withLock(
        () -> {
          KeyWrite latest = latestWrites.get(write.key);
          if (latest != null) {
            latest.guard = ReadGuard.DISTRUST;
          }
          if (latest != write || write.failed) {
            return true;
          }
          if (write.startedByReader && !write.supersededEarlierWrite) {
            latestWrites.remove(write.key);
            return true;
          }
          write.failed = true;
          write.digest = digest;
          return (queue.contains(write.key) || queue.size() < maxQueuedKeys)
              && enqueue(write.key, failure);
        });
  }

  /** Creates a clear, and tracks it unless {@link #MAX_CLEARS} clears are already tracked. */
  PendingClear add(KeyRange range, Deleter deleter, State state) {
    return withLock(
        () -> {
          PendingClear clear = new PendingClear(range, deleter, sequence++, state);
          if (clears.size() < MAX_CLEARS) {
            clears.add(clear);
          }
          return clear;
        });
  }

  /** Returns the keys whose background or failed puts could reach Redis after the clear. */
  List<KeyRange> putsWithin(PendingClear clear) {
    return withLock(
        () ->
            latestWrites.values().stream()
                .filter(
                    write ->
                        write.isPut && write.guard != ReadGuard.NONE && clear.matches(write.key))
                .map(write -> write.key)
                .toList());
  }

  boolean hasBackgroundPut(KeyRange range) {
    Predicate<KeyRange> covered = range.isPattern() ? range.matcher() : range::equals;
    return withLock(
        () ->
            (range.isPattern()
                    ? latestWrites.values().stream()
                    : Stream.ofNullable(latestWrites.get(range)))
                .anyMatch(
                    write ->
                        write.isPut
                            && write.guard != ReadGuard.NONE
                            && !write.attempt.isDone()
                            && covered.test(write.key)));
  }

  boolean hasUnfinishedWrite(KeyRange key) {
    return withLock(
        () -> {
          KeyWrite latest = latestWrites.get(key);
          return (latest != null && latest.guard != ReadGuard.NONE) || isCoveredByPendingClear(key);
        });
  }

  @Nullable PendingClear queuedClear(KeyRange range) {
    return withLock(() -> latestClear(range, State.QUEUED));
  }

  boolean tryBeginRetry(PendingClear clear) {
    return withLock(
        () -> {
          boolean due = !clear.isRunning();
          if (due) {
            clear.attempt = new CompletableFuture<>();
          }
          return due;
        });
  }

  private @Nullable PendingClear latestClear(KeyRange range, State state) {
    PendingClear found = null;
    for (PendingClear clear : clears) {
      found = clear.state == state && clear.range.equals(range) ? clear : found;
    }
    return found;
  }

  /** Begins a batch of deletes. Returns the scanned keys that the clear may still delete. */
  List<KeyRange> beginBatch(PendingClear clear, List<KeyRange> found) {
    return withLock(
        () -> {
          boolean givenUp = clear.state == State.DROPPED;
          List<KeyRange> due =
              found.stream().filter(key -> !givenUp && !clear.exemptKeys.containsKey(key)).toList();
          clear.inCurrentBatch = new HashSet<>(due)::contains;
          clear.batchEnded = new CompletableFuture<>();
          return due;
        });
  }

  /**
   * Begins a clear whose cache writer cannot skip keys. If a matching key has been put since the
   * clear was requested, drops the clear to keep that value, and returns false.
   */
  boolean beginUnfilteredClear(PendingClear clear) {
    return withLock(
        () -> {
          if (clear.hasLaterPut) {
            dropClear(clear);
            return false;
          }
          clear.inCurrentBatch = clear::matches;
          clear.batchEnded = new CompletableFuture<>();
          return true;
        });
  }

  void endBatch(PendingClear clear) {
    withLock(
            () -> {
              clear.inCurrentBatch = key -> false;
              return clear.batchEnded;
            })
        .complete(true);
  }

  private void dropClear(PendingClear clear) {
    clear.state = State.DROPPED;
    if (latestClear(clear.range, State.QUEUED) == null) {
      dequeue(clear.range, false);
    }
    cache.events().invalidationOverflow(toStoreKey(clear.range), false);
  }

  void recordSuccess(PendingClear clear) {
    runLocked(
        () -> {
          if (clear.state == State.DROPPED) {
            return;
          }
          clears.remove(clear);
          removeCoveredBy(clear);
          if (latestClear(clear.range, State.QUEUED) == null) {
            dequeue(clear.range, true);
          }
          if (clears.stream().noneMatch(other -> other.state == State.DROPPED)) {
            cache.events().droppedKeysCleared();
          }
        });
  }

  private void removeCoveredBy(PendingClear clear) {
    clears.removeIf(
        other ->
            other.range.equals(clear.range)
                && other.sequence < clear.sequence
                && !other.isRunning());
  }

  /** Queues a failed clear for replay if needed. Returns false if there is no room for it. */
  boolean recordFailure(PendingClear clear, Throwable failure) {
    return withLock(
        () -> {
          if (clear.state == State.QUEUED || clear.state == State.DROPPED) {
            return true;
          }
          PendingClear other = latestClear(clear.range, State.QUEUED);
          if (other != null && other.sequence > clear.sequence) {
            clears.remove(clear);
            return true;
          }
          if (!clears.contains(clear) || !enqueue(clear.range, failure)) {
            return false;
          }
          clear.state = State.QUEUED;
          // The clear skips keys with later writes, so their readers must wait for those writes.
          latestWrites.values().stream()
              .filter(write -> clear.matches(write.key))
              .forEach(write -> write.guard = ReadGuard.DISTRUST);
          removeCoveredBy(clear);
          return true;
        });
  }

  private boolean enqueue(KeyRange range, Throwable failure) {
    if (!queue.add(range, () -> replay.apply(range))) {
      return false;
    }
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    // Report only the exception's type, because its message may contain a key.
    cache
        .events()
        .invalidationQueued(
            toStoreKey(range),
            "a write failed with "
                + root.getClass().getName()
                + " and will be replayed as an eviction");
    return true;
  }

  private void dequeue(KeyRange range, boolean replayed) {
    if (queue.contains(range)) {
      queue.supersede(range).run();
      if (replayed) {
        cache.events().invalidationReplayed(toStoreKey(range));
      }
      if (queue.isEmpty()) {
        cache.events().replayQueueEmpty();
      }
    }
  }

  /**
   * Handles a full replay queue by queuing a clear of the whole cache. If the clear might delete
   * data outside this cache or cannot be queued, this process treats the failed write's keys as
   * misses instead. Returns whether a clear was queued.
   */
  boolean handleFullQueue(
      KeyRange range, Deleter deleter, Deleter.@Nullable Scope scope, Runnable forget) {
    return withLock(
        () -> {
          boolean cleared =
              scope != null && scope.exclusive() && queueClear(scope.range(), deleter);
          if (!cleared) {
            trackAsDropped(
                range,
                scope == null || clears.size() >= MAX_CLEARS ? KeyRange.ALL : scope.range(),
                deleter);
          }
          forget.run();
          cache.events().invalidationOverflow(toStoreKey(range), cleared);
          return cleared;
        });
  }

  private boolean queueClear(KeyRange range, Deleter deleter) {
    PendingClear clear = add(range, deleter, State.QUEUED);
    clear.attempt.complete(false);
    if (clears.contains(clear) && queue.add(range, () -> replay.apply(range))) {
      removeCoveredBy(clear);
      return true;
    }
    clears.remove(clear);
    return false;
  }

  private void trackAsDropped(KeyRange range, KeyRange scope, Deleter deleter) {
    PendingClear dropped = latestClear(scope, State.DROPPED);
    if (dropped == null) {
      dropped = new PendingClear(scope, deleter, sequence++, State.DROPPED);
      dropped.keyFilter = new BitSet();
      dropped.attempt.complete(false);
      clears.add(dropped);
    }
    dropped.addDropped(range, sequence++);
  }

  void forget(KeyWrite write) {
    latestWrites.remove(write.key, write);
  }

  void forget(PendingClear clear) {
    clears.remove(clear);
  }

  StoreKey toStoreKey(KeyRange range) {
    return StoreKey.of(cache.space().prefix(), range.bytes());
  }

  private long now() {
    return cache.engine().env().nanoTime();
  }
}
