/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.engine.PendingClear.State;
import dev.paddock.internal.cache.adopt.engine.UnconfirmedWrites.SendDecision;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.FlightTable;
import dev.paddock.internal.cache.load.GrantedLoad;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends and replays the writes of one adopted cache. {@link UnconfirmedWrites} holds their state.
 * The methods follow a key's write from its start, in the foreground or the background, to its
 * outcome and its retries. Clears come after that.
 *
 * <p>An eviction is usually one command. It takes two steps if it cannot be sent immediately, is a
 * replay, comes from the key's own loader, or goes through a custom cache writer. Step one revokes
 * the lease, so that earlier loads can no longer store a value. Later writes do not wait for this
 * step, which may hang on a stalled store. Step two deletes the value. The delete is skipped if a
 * put has begun in the meantime. Once the delete is sent, later writes wait for it.
 */
@SuppressWarnings("FutureReturnValueIgnored") // UnconfirmedWrites records the failures.
final class DefaultWriteSequencer implements WriteSequencer {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final CompletableFuture<Boolean> COMPLETED_FUTURE = completedFuture(true);

  private final CacheContext<?, ?> cache;
  private final Executor executor;
  private final UnconfirmedWrites unconfirmedWrites;
  private final LoadRevoker loadRevoker;
  private final ClearBackoff clearBackoff;

  /** Twice {@code maxLoadTime}, because an overdue load can still store its result. */
  private final Duration maxTimeUntilFill;

  private volatile Consumer<KeyRange> writeListener = range -> {};

  /** Null until the first repeat, because most caches have none. */
  private volatile @Nullable RepeatedEvictions repeats;

  DefaultWriteSequencer(CacheContext<?, ?> cache, FlightTable<?, ?> flights, Executor executor) {
    this.cache = cache;
    this.executor = executor;
    this.maxTimeUntilFill = cache.config().maxLoadTime().multipliedBy(2);
    this.unconfirmedWrites = new UnconfirmedWrites(cache, this::replay);
    this.loadRevoker = new LoadRevoker(cache, flights, unconfirmedWrites);
    this.clearBackoff = new ClearBackoff(cache.engine().env());
  }

  @Override
  public <E extends Throwable> @Nullable Object run(
      Change change, Sender sender, @Nullable Command<E> command, boolean quiet) throws E {
    Write write = begin(change);
    Object result = null;
    try {
      if (command == null) {
        awaitCommand(sender.runStep(write::revokeAndDelete));
      } else {
        CompletableFuture<?> revoked = sender.runStep(write::revoke);
        awaitCommand(revoked.isDone() ? revoked : COMPLETED_FUTURE);
        sender.awaitEarlierCommands(write.whenReadyToSend());
        result = command.send();
      }
    } catch (Throwable e) {
      if (e instanceof UnsupportedOperationException || !sender.allowsReplay()) {
        write.endWithoutReplay();
      } else if (write.recordFailure(e) && quiet) {
        return null;
      }
      throw e;
    }
    write.succeeded();
    if (change.range().isPattern()) {
      replayIfIncomplete(change, sender);
    }
    return result;
  }

  /** Waits for a command, and rethrows the Redis client's unchecked exception unwrapped. */
  private static void awaitCommand(CompletableFuture<?> step) {
    try {
      step.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : StoreFailures.unknownOutcome("a write failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw StoreFailures.unknownOutcome("interrupted during a write", e);
    }
  }

  @Override
  public Write begin(Change change) {
    loadRevoker.detachInProcessLoads(change.range());
    return change.range().isPattern() ? new ForegroundClear(change) : new ForegroundWrite(change);
  }

  private final class ForegroundWrite implements Write {
    private final Change change;
    private final KeyWrite write;

    ForegroundWrite(Change change) {
      this.change = change;
      this.write =
          unconfirmedWrites.add(change.range(), change.deleter(), change.value() != null, false);
    }

    @Override
    public CompletableFuture<?> revoke() {
      return loadRevoker.revoke(change);
    }

    @Override
    public CompletableFuture<?> whenReadyToSend() {
      CompletableFuture<?> busy = unconfirmedWrites.whenRunningCommandsEnd(write.key);
      return busy.isDone() ? busy : new WriteAttempt(cache.engine(), busy).whenSettled();
    }

    @Override
    public CompletableFuture<?> revokeAndDelete() {
      return loadRevoker.canEvictInOneCommand(change) && whenReadyToSend().isDone()
          ? loadRevoker.evict(List.of(change.range()), change.deleter())
          : revoke()
              .thenCompose(revoked -> whenReadyToSend())
              .thenCompose(ready -> write.deleter.delete(write.key.bytes(), null));
    }

    @Override
    public void succeeded() {
      recordOutcome(write, null, null);
    }

    @Override
    public boolean recordFailure(Throwable failure) {
      return recordOutcome(write, change.value(), failure);
    }
  }

  @Override
  public void putInBackground(Change change, Supplier<CompletionStage<?>> send) {
    loadRevoker.detachInProcessLoads(change.range());
    revokeThenSend(
        unconfirmedWrites.add(change.range(), change.deleter(), true, true), change, send);
  }

  @Override
  public Pending evictInBackground(Collection<KeyRange> ranges, Deleter deleter, List<Grant> own) {
    Function<KeyRange, List<Grant>> ownByKey = LoadRevoker.indexByKey(own);
    List<CompletableFuture<?>> attempts = new ArrayList<>();
    List<KeyWrite> batch = new ArrayList<>();
    for (KeyRange range : ranges) {
      loadRevoker.detachInProcessLoads(range);
      if (range.isPattern()) {
        attempts.add(startClear(new Change(range, null, deleter, own)));
        continue;
      }
      Change change = new Change(range, null, deleter, ownByKey.apply(range));
      KeyWrite write = unconfirmedWrites.addEviction(range, deleter, null);
      attempts.add(write.attemptSucceeded);
      if (loadRevoker.canEvictInOneCommand(change)
          && unconfirmedWrites.decideSend(write) instanceof SendDecision.Send) {
        batch.add(write);
      } else {
        startEviction(write, deleter, change.ownGrants());
      }
      if (batch.size() == LoadRevoker.BATCH_SIZE) {
        sendEvictions(batch, deleter);
        batch.clear();
      }
    }
    if (!batch.isEmpty()) {
      sendEvictions(batch, deleter);
    }
    return new WriteAttempt.PendingCommands(cache.engine(), attempts);
  }

  @Override
  public Pending evictOtherValue(
      KeyRange key, String keptDigest, Deleter deleter, List<Grant> own) {
    loadRevoker.detachInProcessLoads(key);
    KeyWrite write = unconfirmedWrites.addEviction(key, deleter, keptDigest);
    startEviction(write, deleter, own);
    return new WriteAttempt.PendingCommands(cache.engine(), List.of(write.attemptSucceeded));
  }

  private void sendEvictions(List<KeyWrite> writes, Deleter deleter) {
    CompletableFuture<?> sent =
        loadRevoker.evict(writes.stream().map(write -> write.key).toList(), deleter);
    writes.forEach(write -> sendNow(write, null, () -> sent));
  }

  private void startEviction(KeyWrite write, Deleter revoker, List<Grant> own) {
    revokeThenSend(
        write,
        new Change(write.key, null, revoker, own),
        () -> write.deleter.delete(write.key.bytes(), write.keptDigest));
  }

  private void revokeThenSend(KeyWrite write, Change change, Supplier<CompletionStage<?>> command) {
    List<GrantedLoad<?, ?>> own = loadRevoker.callerLoadsOfKey(change);
    own.forEach(load -> load.delayFillUntil(write.attemptSucceeded));
    CompletableFuture<?> revoked = loadRevoker.revoke(change);
    // Send a put from the executor, because connecting could block the revocation's I/O thread.
    Executor next = revoked.isDone() || change.value() == null ? Runnable::run : executor;
    revoked.whenCompleteAsync(
        (ignored, failure) -> {
          // If the revocation failed, fail the write when it is an eviction or comes from the key's
          // own loader. Send any other put anyway, because a fill never overwrites a put. One risk
          // remains: if the application stores a load's result itself, that result can overwrite
          // the put.
          if (failure == null || (change.value() != null && own.isEmpty())) {
            sendUnlessSuperseded(write, change.value(), command);
          } else {
            recordOutcome(write, change.value(), failure);
          }
        },
        next);
  }

  private void sendUnlessSuperseded(
      KeyWrite write, byte @Nullable [] value, Supplier<CompletionStage<?>> command) {
    switch (unconfirmedWrites.decideSend(write)) {
      case SendDecision.Send _ -> sendNow(write, value, command);
      case SendDecision.Skip(var later) -> later.thenAccept(write.attemptSucceeded::complete);
      case SendDecision.Wait(var ended) ->
          ended.thenRunAsync(() -> sendUnlessSuperseded(write, value, command), executor);
    }
  }

  private void sendNow(
      KeyWrite write, byte @Nullable [] value, Supplier<CompletionStage<?>> command) {
    WriteAttempt.startCommand(command)
        .whenComplete((ignored, failure) -> {
          unconfirmedWrites.onCommandEnded(write);
          recordOutcome(write, value, failure);
        });
  }

  /** Returns true if the write failed, but a replay or another write will make up for it. */
  private boolean recordOutcome(
      KeyWrite write, byte @Nullable [] value, @Nullable Throwable failure) {
    writeListener.accept(write.key);
    boolean queued = false;
    if (failure == null) {
      unconfirmedWrites.recordSuccess(write);
    } else {
      String digest = value == null ? null : RawValues.digest(value);
      queued = unconfirmedWrites.recordFailure(write, digest, failure);
    }
    write.attemptSucceeded.complete(failure == null);
    return queued;
  }

  private CompletionStage<?> replay(KeyRange range) {
    CompletableFuture<?> attempt = range.isPattern() ? replayClear(range) : replayKey(range);
    // Fail if a write is still pending, so that the replay queue tries again.
    return attempt.thenCompose(_ ->
        unconfirmedWrites.awaitsReplay(range)
            ? CompletableFuture.failedFuture(new CancellationException())
            : COMPLETED_FUTURE);
  }

  private CompletableFuture<?> replayKey(KeyRange key) {
    KeyWrite write = unconfirmedWrites.latestWrite(key);
    return write == null
        ? COMPLETED_FUTURE
        : retryIfFailed(write, write.deleter.forReplay()).outcome();
  }

  @Override
  public @Nullable Pending pending(byte[] bytes) {
    if (isIdle()) {
      return null;
    }
    KeyRange key = KeyRange.key(bytes);
    WriteAttempt revocation = loadRevoker.findOrStartRevocation(key);
    KeyWrite repair = unconfirmedWrites.registerEvictionIfCleared(key);
    if (repair != null) {
      startEviction(repair, repair.deleter, List.of());
    }
    KeyWrite write = repair != null ? repair : unconfirmedWrites.latestWrite(key);
    if (write == null || !unconfirmedWrites.delaysReaders(write)) {
      return revocation;
    }
    WriteAttempt attempt = retryIfFailed(write, write.deleter);
    return revocation == null ? attempt : attempt.alsoWaitingFor(revocation);
  }

  private WriteAttempt retryIfFailed(KeyWrite write, Deleter revoker) {
    if (unconfirmedWrites.tryBeginRetry(write)) {
      startEviction(write, revoker, List.of());
    }
    return unconfirmedWrites.latestAttempt(write);
  }

  private final class ForegroundClear implements Write {
    private final Change change;
    private final PendingClear clear;
    private final CompletableFuture<?> earlierPutsEvicted;

    ForegroundClear(Change change) {
      this.change = change;
      List<Runnable> steps = new ArrayList<>();
      List<CompletableFuture<?>> evictions = new ArrayList<>();
      this.clear = registerClear(change, State.FOREGROUND, steps, evictions);
      this.earlierPutsEvicted =
          CompletableFuture.allOf(evictions.toArray(CompletableFuture[]::new));
      steps.forEach(Runnable::run);
    }

    @Override
    public CompletableFuture<?> revoke() {
      return loadRevoker.revoke(change, clear);
    }

    @Override
    public CompletableFuture<?> whenReadyToSend() {
      return new WriteAttempt(cache.engine(), earlierPutsEvicted).whenSettled();
    }

    @Override
    public CompletableFuture<?> revokeAndDelete() {
      return revoke()
          .thenCompose(revoked -> whenReadyToSend())
          .thenCompose(
              ready -> clear.deleter.deleteAll(clear.range.bytes(), new Deleter.ClearGuard() {}));
    }

    @Override
    public void succeeded() {
      recordOutcome(clear, null);
    }

    @Override
    public void endWithoutReplay() {
      writeListener.accept(clear.range);
      unconfirmedWrites.forget(clear);
      clear.attemptSucceeded.complete(false);
    }

    @Override
    public boolean recordFailure(Throwable failure) {
      return recordOutcome(clear, failure);
    }
  }

  private void replayIfIncomplete(Change clear, Sender sender) {
    var _ =
        clear
            .deleter()
            .checkAfterClear()
            .whenComplete((complete, failure) -> {
              if (failure != null && sender.allowsReplay()) {
                begin(clear).recordFailure(failure);
              }
            });
  }

  @Override
  public void repeatClear(KeyRange pattern, Deleter deleter) {
    this.<RuntimeException>run(
        new Change(pattern, null, deleter.scanning(), List.of()),
        clear -> clearBackoff.repeat(pattern, deleter, clear),
        null,
        false);
  }

  private CompletableFuture<?> startClear(Change change) {
    List<Runnable> steps = new ArrayList<>();
    PendingClear clear = registerClear(change, State.BACKGROUND, steps, new ArrayList<>());
    steps.forEach(Runnable::run);
    return sendClear(clear, clear.deleter)
        .whenComplete((ignored, failure) -> recordOutcome(clear, failure))
        .handle((ignored, failure) -> failure == null);
  }

  /**
   * Records a clear. An unconfirmed put may reach Redis after the clear, so the put's key is
   * evicted separately. A background clear also separately evicts each key that the caller is
   * loading.
   */
  private PendingClear registerClear(
      Change change, State state, List<Runnable> steps, List<CompletableFuture<?>> evictions) {
    return unconfirmedWrites.withLock(() -> {
      PendingClear clear = unconfirmedWrites.add(change.range(), change.deleter(), state);
      Set<KeyRange> keys = new LinkedHashSet<>(unconfirmedWrites.keysWithUnconfirmedPuts(clear));
      if (state == State.BACKGROUND) {
        keys.addAll(loadRevoker.keysLoadedByCaller(change, clear));
      }
      for (KeyRange key : keys) {
        KeyWrite write = unconfirmedWrites.addEviction(key, change.deleter(), null);
        evictions.add(write.attemptSucceeded);
        steps.add(() -> startEviction(write, write.deleter, change.ownGrants()));
      }
      return clear;
    });
  }

  private CompletableFuture<?> sendClear(PendingClear clear, Deleter deleter) {
    Deleter.ClearGuard guard = newClearGuard(clear);
    Deleter.Pipeline pipeline = deleter.pipeline();
    if (pipeline != null) {
      return loadRevoker
          .revokeAll(clear, deleter, (pattern, isKept) -> pipeline.clear(pattern, isKept, guard))
          .whenComplete((ignored, failure) -> guard.endBatch());
    }
    return loadRevoker
        .revokeAll(clear, deleter)
        .thenCompose(ignored ->
            deleter.knowsValueKeys() || unconfirmedWrites.tryBeginUnfilteredClear(clear)
                ? WriteAttempt.startCommand(() -> deleter.deleteAll(clear.range.bytes(), guard))
                    .thenApply(deleted -> true)
                : COMPLETED_FUTURE)
        .whenComplete((ignored, failure) -> guard.endBatch());
  }

  private Deleter.ClearGuard newClearGuard(PendingClear clear) {
    return new Deleter.ClearGuard() {
      @Override
      public List<byte[]> beginBatch(List<byte[]> found) {
        return unconfirmedWrites
            .beginDeleteBatch(clear, found.stream().map(KeyRange::key).toList())
            .stream()
            .map(KeyRange::bytes)
            .toList();
      }

      @Override
      public void endBatch() {
        unconfirmedWrites.endDeleteBatch(clear);
      }
    };
  }

  private boolean recordOutcome(PendingClear clear, @Nullable Throwable failure) {
    writeListener.accept(clear.range);
    boolean queued = false;
    if (failure == null) {
      if (unconfirmedWrites.withLock(() -> clear.state != State.DROPPED)) {
        clearBackoff.reset(clear.range);
      }
      // Mark again, because a long clear can outlast the mark that it began with.
      loadRevoker.markClear(clear.range, clear.deleter);
      unconfirmedWrites.recordSuccess(clear);
    } else {
      queued = unconfirmedWrites.recordFailure(clear, failure);
    }
    clear.attemptSucceeded.complete(failure == null);
    return queued;
  }

  private CompletableFuture<?> replayClear(KeyRange range) {
    PendingClear clear = unconfirmedWrites.findQueuedClear(range);
    if (clear == null) {
      return COMPLETED_FUTURE;
    }
    if (unconfirmedWrites.tryBeginRetry(clear)) {
      clearBackoff
          .repeat(range, clear.deleter, () -> sendClear(clear, clear.deleter.scanning()))
          .whenComplete((ignored, failure) -> recordOutcome(clear, failure));
    }
    return clear.attemptSucceeded;
  }

  @Override
  public void evictAgainAfter(KeyRange range, Deleter deleter, Duration delay) {
    loadRevoker.stopMarkingEvictions();
    unconfirmedWrites.withLock(this::getOrCreateRepeats).add(range, deleter, delay);
  }

  void dropRepeats() {
    RepeatedEvictions known = repeats;
    if (known != null) {
      known.dropAll();
    }
  }

  private RepeatedEvictions getOrCreateRepeats() {
    RepeatedEvictions known = repeats;
    if (known == null) {
      known =
          new RepeatedEvictions(
              cache, executor, this::evictInBackground, unconfirmedWrites::whenWriteAttemptsEnd);
      repeats = known;
    }
    return known;
  }

  @Override
  public Pending revokeLeases(Collection<KeyRange> ranges, Deleter deleter, List<Grant> own) {
    return loadRevoker.revokeRanges(ranges, deleter, own);
  }

  @Override
  public void stopSharingLoads(KeyRange key) {
    loadRevoker.detachInProcessLoads(key);
    loadRevoker.detachLoads(key);
  }

  @Override
  public void setWriteListener(Consumer<KeyRange> listener) {
    writeListener = listener;
  }

  @Override
  public boolean putMustRevokeLeases(
      @Nullable Duration timeToLive, Deleter deleter, List<Grant> own) {
    boolean shortLived =
        timeToLive != null
            && timeToLive.compareTo(Duration.ZERO) > 0
            && timeToLive.compareTo(maxTimeUntilFill) < 0;
    return shortLived || !own.isEmpty() || deleter.usesSignalKeys();
  }

  @Override
  public boolean isStalled() {
    return unconfirmedWrites.hasWriteOlderThan(WriteAttempt.maxWaitNanos(cache.engine()));
  }

  @Override
  public boolean isIdle() {
    return unconfirmedWrites.isEmpty() && loadRevoker.isIdle();
  }

  @Override
  public boolean hasBackgroundPut(KeyRange range) {
    return !unconfirmedWrites.isEmpty() && unconfirmedWrites.hasBackgroundPut(range);
  }

  @Override
  public boolean isEvicting(KeyRange range) {
    return !unconfirmedWrites.isEmpty()
        && (unconfirmedWrites.isEvicting(range)
            || unconfirmedWrites.isEvicting(range.toggleSignalPrefix()));
  }

  @Override
  public boolean hasUnfinishedWrite(KeyRange key) {
    return !unconfirmedWrites.isEmpty() && unconfirmedWrites.hasUnfinishedWrite(key);
  }

  int queuedReplayCount() {
    return unconfirmedWrites.replayQueue.size();
  }

  @Override
  public CompletableFuture<?> resendUnconfirmed(Deleter spare) {
    List<CompletionStage<?>> all = new ArrayList<>();
    for (KeyWrite write : unconfirmedWrites.resendableWrites()) {
      byte[] key = write.key.bytes();
      all.add(
          spare
              .revoke(List.of(write.key, write.key.toggleSignalPrefix()))
              .thenCompose(revoked -> spare.delete(key, write.keptDigest))
              .thenRun(() -> recordOutcome(write, null, null)));
    }
    for (PendingClear clear : unconfirmedWrites.resendableClears()) {
      byte[] pattern = clear.range.bytes();
      all.add(
          spare
              .revokeAll(pattern, key -> false)
              .thenCompose(revoked -> spare.deleteAll(pattern, newClearGuard(clear)))
              .thenRun(() -> recordOutcome(clear, null)));
    }
    return CompletableFuture.allOf(
        all.stream().map(CompletionStage::toCompletableFuture).toArray(CompletableFuture[]::new));
  }

  /** Finishes the writes for a shutdown, including the evictions that wait to be repeated. */
  CompletableFuture<?> drain() {
    RepeatedEvictions known = repeats;
    return known == null
        ? drainWrites()
        : CompletableFuture.allOf(drainWrites(), known.drain().thenCompose(sent -> drainWrites()));
  }

  /** Replays failed writes now, and again after the running writes end, in case those fail too. */
  private CompletableFuture<?> drainWrites() {
    return CompletableFuture.allOf(replayNow(), unconfirmedWrites.whenWriteAttemptsEnd())
        .thenCompose(ended -> replayNow());
  }

  private CompletableFuture<Void> replayNow() {
    clearBackoff.resetAll();
    return unconfirmedWrites.replayQueue.flush();
  }

  void close() {
    RepeatedEvictions known = repeats;
    if (known != null) {
      known.close();
    }
    int lost = unconfirmedWrites.replayQueue.close();
    if (lost > 0) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "Cache "
              + cache.config().name()
              + " closed with "
              + lost
              + " evictions not replayed. Old values may be served until they expire.");
    }
  }
}
