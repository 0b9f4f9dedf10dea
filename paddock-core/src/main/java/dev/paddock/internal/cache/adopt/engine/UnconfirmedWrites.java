/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.engine.KeyWrite.ReadPolicy;
import dev.paddock.internal.cache.adopt.engine.PendingClear.State;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.store.LongKeyBudget;
import dev.paddock.internal.cache.store.ReplayQueue;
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
final class UnconfirmedWrites {
  private static final int MAX_TRACKED_CLEARS = 1_000;
  private static final int MAX_EXEMPT_KEYS = 100_000;
  private static final CompletableFuture<Boolean> COMPLETED_FUTURE = completedFuture(true);

  sealed interface SendDecision {
    /** Send the command, and call {@link #onCommandEnded} when it has succeeded or failed. */
    record Send() implements SendDecision {}

    /** Call {@link #decideSend} again when the running commands on the key have ended. */
    record Wait(CompletableFuture<?> commandsEnded) implements SendDecision {}

    /** Send nothing, because a later write has superseded this one. */
    record Skip(CompletableFuture<Boolean> laterWriteSucceeded) implements SendDecision {}
  }

  private final CacheContext<?, ?> cache;
  private final Function<KeyRange, CompletionStage<?>> replayAction;
  private final int maxQueuedKeys;
  final ReplayQueue<KeyRange> replayQueue;
  private final LongKeyBudget<KeyRange> longKeys;

  private final Map<KeyRange, KeyWrite> latestWrites = new ConcurrentHashMap<>();
  private final List<PendingClear> pendingClears = new CopyOnWriteArrayList<>();

  /** For each key, a future that completes when its background put, delete or replay ends. */
  private final Map<KeyRange, CompletableFuture<Boolean>> commandsInFlight = new HashMap<>();

  private long nextSequence;

  UnconfirmedWrites(CacheContext<?, ?> cache, Function<KeyRange, CompletionStage<?>> replayAction) {
    this.cache = cache;
    this.replayAction = replayAction;
    this.maxQueuedKeys = cache.config().maxQueuedInvalidations();
    // Retry clears and key evictions separately, as a server may refuse one and accept the other.
    this.replayQueue =
        new ReplayQueue<>(
            cache.engine().env(),
            (int) Math.min(Integer.MAX_VALUE, (long) maxQueuedKeys + MAX_TRACKED_CLEARS),
            KeyRange::isPattern);
    this.longKeys = new LongKeyBudget<>(replayQueue::contains);
  }

  synchronized <T extends @Nullable Object> T withLock(Supplier<T> steps) {
    return steps.get();
  }

  boolean isEmpty() {
    return latestWrites.isEmpty() && pendingClears.isEmpty();
  }

  /** Counts a failed write too, because each of its retries is recent. */
  synchronized boolean hasWriteOlderThan(long nanos) {
    long now = nowNanos();
    return latestWrites.values().stream()
        .anyMatch(write -> write.failed || now - write.attemptStartNanos >= nanos);
  }

  synchronized CompletableFuture<?> whenWriteAttemptsEnd() {
    return CompletableFuture.allOf(
        Stream.concat(
                latestWrites.values().stream().map(write -> write.attemptSucceeded),
                pendingClears.stream().map(clear -> clear.attemptSucceeded))
            .toArray(CompletableFuture[]::new));
  }

  /** Returns the background and failed writes, except those that use a custom cache writer. */
  synchronized List<KeyWrite> resendableWrites() {
    return latestWrites.values().stream()
        .filter(write -> write.readPolicy != ReadPolicy.NO_WAIT && write.deleter.knowsValueKeys())
        .toList();
  }

  /** Returns the background and queued clears, except those that use a custom cache writer. */
  synchronized List<PendingClear> resendableClears() {
    return pendingClears.stream()
        .filter(clear -> clear.state == State.BACKGROUND || clear.state == State.QUEUED_FOR_REPLAY)
        .filter(clear -> clear.deleter.knowsValueKeys())
        .toList();
  }

  synchronized KeyWrite add(KeyRange key, Deleter deleter, boolean isPut, boolean background) {
    KeyWrite write = registerLatestWrite(key, deleter, isPut);
    if (background) {
      write.tightenReadPolicy(isPut ? ReadPolicy.WAIT_THEN_READ : ReadPolicy.MISS_UNLESS_CONFIRMED);
    }
    if (isCoveredByPendingClear(key)) {
      write.readPolicy = ReadPolicy.MISS_UNLESS_CONFIRMED;
    }
    for (PendingClear clear : pendingClears) {
      if (clear.state != State.REVOKING_LEASES_ONLY && clear.matchesPattern(key)) {
        clear.hasLaterPut |= isPut;
        exemptKey(clear, key, !isPut);
      }
    }
    return write;
  }

  /** Adds a background eviction, which leaves a value with the given digest in place. */
  synchronized KeyWrite addEviction(KeyRange key, Deleter deleter, @Nullable String keptDigest) {
    KeyWrite write = add(key, deleter, /* isPut= */ false, /* background= */ true);
    write.keptDigest = keptDigest;
    return write;
  }

  private KeyWrite registerLatestWrite(KeyRange key, Deleter deleter, boolean isPut) {
    KeyWrite write = new KeyWrite(key, deleter, isPut, nextSequence++, nowNanos());
    KeyWrite before = latestWrites.put(key, write);
    write.supersededEarlierWrite = before != null;
    write.readPolicy = before == null ? ReadPolicy.NO_WAIT : before.readPolicy;
    return write;
  }

  /** Returns whether a key is covered by a clear that has returned but is still unconfirmed. */
  private boolean isCoveredByPendingClear(KeyRange key) {
    return !pendingClears.isEmpty()
        && pendingClears.stream()
            .anyMatch(clear -> clear.hidesValuesFromReaders() && clear.covers(key));
  }

  /** Makes a clear skip a key. Stops tracking the clear if it has to skip too many keys. */
  private void exemptKey(PendingClear clear, KeyRange key, boolean leasesRevoked) {
    if (clear.covers(key)) {
      clear.exemptKeys.put(key, leasesRevoked);
    }
    if (clear.exemptKeys.size() > MAX_EXEMPT_KEYS) {
      pendingClears.remove(clear);
      if (clear.state == State.QUEUED_FOR_REPLAY) {
        dropClear(clear);
      }
    }
  }

  /**
   * If a pending clear has yet to delete a key, registers and returns an eviction of that key. The
   * reader sends this eviction instead of waiting for the whole clear.
   */
  synchronized @Nullable KeyWrite registerEvictionIfCleared(KeyRange key) {
    KeyWrite current = latestWrites.get(key);
    for (PendingClear clear : pendingClears) {
      if (clear.hidesValuesFromReaders()
          && clear.covers(key)
          && (current == null || current.sequenceNumber < clear.sequenceNumber)) {
        KeyWrite write = registerLatestWrite(key, clear.deleter, false);
        write.startedByReader = true;
        write.readPolicy = ReadPolicy.MISS_UNLESS_CONFIRMED;
        return write;
      }
    }
    return null;
  }

  /**
   * Excludes a key from the running scans that revoke leases by pattern. The caller then revokes
   * the key's leases with the returned deleter, instead of waiting for a scan. If no scan covers
   * the key, returns null.
   */
  synchronized @Nullable Deleter exemptFromLeaseScans(KeyRange key) {
    Deleter found = null;
    for (PendingClear clear : pendingClears) {
      if (clear.state == State.REVOKING_LEASES_ONLY && clear.covers(key)) {
        exemptKey(clear, key, true);
        found = clear.deleter;
      }
    }
    return found;
  }

  boolean isEvicting(KeyRange range) {
    KeyWrite write = latestWrites.get(range);
    // A failed put is replayed as an eviction.
    return (write != null && (!write.isPut || write.failed))
        || pendingClears.stream()
            .filter(clear -> clear.state != State.REVOKING_LEASES_ONLY)
            .anyMatch(clear ->
                range.isPattern() ? clear.range.equals(range) : clear.matchesPattern(range));
  }

  @Nullable KeyWrite latestWrite(KeyRange key) {
    return latestWrites.get(key);
  }

  /**
   * Decides whether a write may be sent now. An eviction that is ready is sent even if a newer
   * eviction has begun. If each eviction gave way to the next, the key might never be deleted.
   */
  synchronized SendDecision decideSend(KeyWrite write) {
    KeyWrite latest = latestWrites.get(write.key);
    CompletableFuture<?> busy = whenRunningCommandsEnd(write.key);
    if (latest == null) {
      return new SendDecision.Skip(completedFuture(!isCoveredByPendingClear(write.key)));
    }
    if (latest != write && (latest.isPut || write.isPut || !busy.isDone())) {
      return new SendDecision.Skip(latest.attemptSucceeded);
    }
    if (!busy.isDone()) {
      return new SendDecision.Wait(busy);
    }
    commandsInFlight.put(write.key, new CompletableFuture<>());
    return new SendDecision.Send();
  }

  void onCommandEnded(KeyWrite write) {
    requireNonNull(withLock(() -> commandsInFlight.remove(write.key))).complete(true);
  }

  synchronized CompletableFuture<?> whenRunningCommandsEnd(KeyRange key) {
    CompletableFuture<?> busy = commandsInFlight.getOrDefault(key, COMPLETED_FUTURE);
    for (PendingClear clear : pendingClears) {
      if (clear.inCurrentBatch.test(key)) {
        busy = CompletableFuture.allOf(busy, clear.whenBatchEnds);
      }
    }
    return busy;
  }

  synchronized void recordSuccess(KeyWrite write) {
    if (latestWrites.remove(write.key, write)) {
      if (write.startedByReader) {
        pendingClears.stream()
            .filter(clear -> clear.sequenceNumber < write.sequenceNumber)
            .forEach(clear -> exemptKey(clear, write.key, true));
      }
      dequeueReplay(write.key, true);
    }
  }

  /** Returns whether a replay or another write will make up for the failed write. */
  boolean recordFailure(KeyWrite write, @Nullable String digest, Throwable failure) {
    return tryQueue(write, digest, failure)
        || onReplayOverflow(write.key, write.deleter, () -> latestWrites.remove(write.key, write));
  }

  /** Queues a failed write for replay if needed. Returns false if there is no room for it. */
  private synchronized boolean tryQueue(
      KeyWrite write, @Nullable String digest, Throwable failure) {
    KeyWrite latest = latestWrites.get(write.key);
    if (latest != null) {
      latest.readPolicy = ReadPolicy.MISS_UNLESS_CONFIRMED;
    }
    if (latest != write || write.failed) {
      return true;
    }
    if (write.startedByReader && !write.supersededEarlierWrite) {
      latestWrites.remove(write.key);
      return true;
    }
    write.failed = true;
    write.keptDigest = digest;
    return (replayQueue.contains(write.key) || replayQueue.size() < maxQueuedKeys)
        && longKeys.tryReserve(write.key, write.key.text().length())
        && enqueueReplay(write.key, failure);
  }

  synchronized boolean tryBeginRetry(KeyWrite write) {
    boolean due = write.failed && write.attemptSucceeded.isDone();
    if (due) {
      write.attemptSucceeded = new CompletableFuture<>();
      write.attemptStartNanos = nowNanos();
    }
    return due;
  }

  synchronized boolean delaysReaders(KeyWrite write) {
    return write.readPolicy != ReadPolicy.NO_WAIT;
  }

  synchronized WriteAttempt latestAttempt(KeyWrite write) {
    // If the wait for a slow put times out, the reader uses the stored value, as in plain Spring.
    boolean trustsValue = write.readPolicy != ReadPolicy.MISS_UNLESS_CONFIRMED;
    return new WriteAttempt(
        cache.engine(), write.attemptSucceeded, write.attemptStartNanos, trustsValue);
  }

  synchronized PendingClear add(KeyRange range, Deleter deleter, State state) {
    PendingClear clear = new PendingClear(range, deleter, nextSequence++, state);
    if (pendingClears.size() < MAX_TRACKED_CLEARS) {
      pendingClears.add(clear);
    }
    return clear;
  }

  /** Returns the keys whose background or failed puts could reach Redis after the clear. */
  synchronized List<KeyRange> keysWithUnconfirmedPuts(PendingClear clear) {
    return latestWrites.values().stream()
        .filter(write ->
            write.isPut
                && write.readPolicy != ReadPolicy.NO_WAIT
                && clear.matchesPattern(write.key))
        .map(write -> write.key)
        .toList();
  }

  boolean hasBackgroundPut(KeyRange range) {
    Predicate<KeyRange> covered = range.isPattern() ? range.matcher() : range::equals;
    return withLock(() ->
        (range.isPattern()
                ? latestWrites.values().stream()
                : Stream.ofNullable(latestWrites.get(range)))
            .anyMatch(write ->
                write.isPut
                    && write.readPolicy != ReadPolicy.NO_WAIT
                    && !write.attemptSucceeded.isDone()
                    && covered.test(write.key)));
  }

  synchronized boolean hasUnfinishedWrite(KeyRange key) {
    KeyWrite latest = latestWrites.get(key);
    return (latest != null && latest.readPolicy != ReadPolicy.NO_WAIT)
        || isCoveredByPendingClear(key);
  }

  boolean awaitsReplay(KeyRange range) {
    return range.isPattern() ? findQueuedClear(range) != null : latestWrites.containsKey(range);
  }

  synchronized @Nullable PendingClear findQueuedClear(KeyRange range) {
    return latestClear(range, State.QUEUED_FOR_REPLAY);
  }

  synchronized boolean tryBeginRetry(PendingClear clear) {
    boolean due = !clear.isRunning();
    if (due) {
      clear.attemptSucceeded = new CompletableFuture<>();
    }
    return due;
  }

  private @Nullable PendingClear latestClear(KeyRange range, State state) {
    PendingClear found = null;
    for (PendingClear clear : pendingClears) {
      found = clear.state == state && clear.range.equals(range) ? clear : found;
    }
    return found;
  }

  /** Begins a batch of deletes. Returns the scanned keys that the clear may still delete. */
  synchronized List<KeyRange> beginDeleteBatch(PendingClear clear, List<KeyRange> found) {
    boolean givenUp = clear.state == State.DROPPED;
    List<KeyRange> due =
        found.stream().filter(key -> !givenUp && !clear.exemptKeys.containsKey(key)).toList();
    clear.inCurrentBatch = new HashSet<>(due)::contains;
    clear.whenBatchEnds = new CompletableFuture<>();
    return due;
  }

  /**
   * Begins a clear whose cache writer cannot skip keys. If a matching key has been put since the
   * clear was requested, the clear would delete the new value. In that case, this method drops the
   * clear and returns false.
   */
  synchronized boolean tryBeginUnfilteredClear(PendingClear clear) {
    if (clear.hasLaterPut) {
      dropClear(clear);
      return false;
    }
    clear.inCurrentBatch = clear::matchesPattern;
    clear.whenBatchEnds = new CompletableFuture<>();
    return true;
  }

  void endDeleteBatch(PendingClear clear) {
    withLock(
            () -> {
              clear.inCurrentBatch = key -> false;
              return clear.whenBatchEnds;
            })
        .complete(true);
  }

  private void dropClear(PendingClear clear) {
    clear.state = State.DROPPED;
    if (latestClear(clear.range, State.QUEUED_FOR_REPLAY) == null) {
      dequeueReplay(clear.range, false);
    }
    cache.events().onInvalidationOverflow(toStoreKey(clear.range), false);
  }

  synchronized void recordSuccess(PendingClear clear) {
    if (clear.state == State.DROPPED) {
      return;
    }
    pendingClears.remove(clear);
    removeClearsSupersededBy(clear);
    if (latestClear(clear.range, State.QUEUED_FOR_REPLAY) == null) {
      dequeueReplay(clear.range, true);
    }
    if (pendingClears.stream().noneMatch(other -> other.state == State.DROPPED)) {
      cache.events().onOverflowResolved();
    }
  }

  private void removeClearsSupersededBy(PendingClear clear) {
    pendingClears.removeIf(other ->
        other.range.equals(clear.range)
            && other.sequenceNumber < clear.sequenceNumber
            && !other.isRunning());
  }

  boolean recordFailure(PendingClear clear, Throwable failure) {
    return tryQueue(clear, failure)
        || onReplayOverflow(clear.range, clear.deleter, () -> forget(clear));
  }

  /** Queues a failed clear for replay if needed. Returns false if there is no room for it. */
  private synchronized boolean tryQueue(PendingClear clear, Throwable failure) {
    if (clear.state == State.QUEUED_FOR_REPLAY || clear.state == State.DROPPED) {
      return true;
    }
    PendingClear other = latestClear(clear.range, State.QUEUED_FOR_REPLAY);
    if (other != null && other.sequenceNumber > clear.sequenceNumber) {
      pendingClears.remove(clear);
      return true;
    }
    if (!pendingClears.contains(clear) || !enqueueReplay(clear.range, failure)) {
      return false;
    }
    clear.state = State.QUEUED_FOR_REPLAY;
    // The replay skips keys that were written after the clear. Until such a write is
    // confirmed, its key may still hold the old value, which readers must not get.
    latestWrites.values().stream()
        .filter(write -> clear.matchesPattern(write.key))
        .forEach(write -> write.readPolicy = ReadPolicy.MISS_UNLESS_CONFIRMED);
    removeClearsSupersededBy(clear);
    return true;
  }

  private boolean enqueueReplay(KeyRange range, Throwable failure) {
    if (!replayQueue.add(range, () -> replayAction.apply(range))) {
      return false;
    }
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    // Report only the exception's type, because its message may contain a key.
    cache
        .events()
        .onInvalidationQueued(
            toStoreKey(range),
            "a write failed with "
                + root.getClass().getName()
                + " and will be replayed as an eviction");
    return true;
  }

  private void dequeueReplay(KeyRange range, boolean replayed) {
    if (replayQueue.contains(range)) {
      replayQueue.supersede(range).run();
      if (replayed) {
        cache.events().onInvalidationReplayed(toStoreKey(range));
      }
      if (replayQueue.isEmpty()) {
        cache.events().onReplayQueueEmpty();
      }
    }
  }

  /**
   * Handles a failed write that does not fit into the replay queue, by queueing a clear of the
   * whole cache. If the clear cannot be queued or might delete data outside this cache, returns
   * false, and this process treats the failed write's keys as misses instead.
   */
  private boolean onReplayOverflow(KeyRange range, Deleter deleter, Runnable forget) {
    if (cache.engine().isClosed()) {
      return false;
    }
    Deleter.CachePattern scope = deleter.cachePatternOf(range);
    synchronized (this) {
      boolean cleared = scope != null && scope.exclusive() && tryQueueClear(scope.range(), deleter);
      if (!cleared) {
        trackAsDropped(
            range,
            scope == null || pendingClears.size() >= MAX_TRACKED_CLEARS
                ? KeyRange.ALL
                : scope.range(),
            deleter);
      }
      forget.run();
      cache.events().onInvalidationOverflow(toStoreKey(range), cleared);
      return cleared;
    }
  }

  private boolean tryQueueClear(KeyRange range, Deleter deleter) {
    PendingClear clear = add(range, deleter, State.QUEUED_FOR_REPLAY);
    clear.attemptSucceeded.complete(false);
    if (pendingClears.contains(clear) && replayQueue.add(range, () -> replayAction.apply(range))) {
      removeClearsSupersededBy(clear);
      return true;
    }
    pendingClears.remove(clear);
    return false;
  }

  private void trackAsDropped(KeyRange range, KeyRange scope, Deleter deleter) {
    PendingClear dropped = latestClear(scope, State.DROPPED);
    if (dropped == null) {
      dropped = new PendingClear(scope, deleter, nextSequence++, State.DROPPED);
      dropped.coveredKeysBloomFilter = new BitSet();
      dropped.attemptSucceeded.complete(false);
      pendingClears.add(dropped);
    }
    dropped.coverDroppedWrite(range, nextSequence++);
  }

  void forget(PendingClear clear) {
    pendingClears.remove(clear);
  }

  StoreKey toStoreKey(KeyRange range) {
    return StoreKey.of(cache.space().prefix(), range.bytes());
  }

  private long nowNanos() {
    return cache.engine().env().nanoTime();
  }
}
