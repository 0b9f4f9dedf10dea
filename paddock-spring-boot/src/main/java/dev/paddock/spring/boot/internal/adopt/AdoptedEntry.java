/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.async.Completions;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.load.Outcome;
import dev.paddock.spring.boot.internal.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.util.ByteUtils;

/** A key that a caller did not find in an adopted cache, or whose value it refreshes early. */
@SuppressWarnings("FutureReturnValueIgnored")
public final class AdoptedEntry implements ProtectedEntry {
  private static final Duration REPLY_WAIT = Duration.ofSeconds(2);

  private final AdoptedRead read;
  private final byte @Nullable [] unreadable;
  private final boolean inProcess;
  private final boolean skipsPut;
  private final Object id;

  /** Whether the caller waits for no write. A {@code sync} method always waits for its fill. */
  private final boolean background;

  private final @Nullable Cache springCache;
  private final Function<byte[], Cache.@Nullable ValueWrapper> decoder;
  private final Consumer<RuntimeException> putErrors;
  private final @Nullable DueHit due;

  private volatile @Nullable AdoptedLoad load;
  private volatile @Nullable Thread callerThread;

  public AdoptedEntry(
      WriterRead.Reply miss,
      boolean sync,
      @Nullable Cache springCache,
      Function<byte[], Cache.@Nullable ValueWrapper> decoder,
      Consumer<RuntimeException> putErrors,
      @Nullable DueHit due) {
    this.due = due;
    this.read = miss.read();
    this.unreadable = miss.value();
    this.inProcess = miss.isInProcess();
    // A refresh stores nothing without its lease, because the value may have been deleted.
    this.skipsPut = due != null || !miss.allowsPut(sync) || (inProcess && read.needsLeaseToStore());
    this.id = read.id();
    this.background = !sync && read.writer().isBackground();
    this.springCache = springCache;
    this.decoder = decoder;
    this.putErrors = putErrors;
  }

  /** Notes that Spring would run the asynchronous method on this application thread. */
  public void preferThisThread() {
    callerThread = Thread.currentThread();
  }

  @Override
  public Object id() {
    return id;
  }

  @Override
  public dev.paddock.Cache<?, ?> engine() {
    return read.cache().engine();
  }

  @Override
  public @Nullable Grant grant() {
    AdoptedLoad granted = load;
    return granted == null ? null : granted.grant();
  }

  @Override
  public Cache.@Nullable ValueWrapper hit() {
    return due == null ? null : new SimpleValueWrapper(due.value());
  }

  private Claim claim(boolean blocking, Claimant claimant) {
    if (due != null) {
      return due.claim(blocking, claimant);
    }
    if (inProcess) {
      return read.cache().coordinator().claimInProcess(read.key(), blocking, claimant);
    }
    return read.cache().coordinator().claim(read.key(), blocking, unreadable, claimant);
  }

  @Override
  public @Nullable Object get(Supplier<@Nullable Object> loader, Claimant claimant) {
    CompletableFuture<Claim.Answer> answer;
    boolean timedOut;
    try (CallerThread thread = read.writer().route().onCaller()) {
      answer = claim(true, claimant).answer();
      thread.sendUntil(background ? () -> true : answer::isDone);
      timedOut = thread.outage() != null;
    }
    if (background && !inProcess && WritePause.holdsUp(read, answer) && answer.cancel(false)) {
      if (due != null) {
        return due.value();
      }
      answer = read.cache().coordinator().claimInProcess(read.key(), true, claimant).answer();
      timedOut = read.needsLeaseToStore();
    }
    Claim.await(answer);
    if (answer.isCompletedExceptionally() || !(answer.join() instanceof Grant grant)) {
      return answer(answer);
    }
    AdoptedLoad mine = new AdoptedLoad(read, grant, background, true, timedOut || skipsPut);
    load = mine;
    Throwable failure = null;
    try {
      return loader.get();
    } catch (Throwable e) {
      failure = e;
      throw e;
    } finally {
      if (failure instanceof Outcome.Failure && Thread.currentThread().isInterrupted()) {
        grant.giveUp();
      }
      mine.finish(toReport(failure)).join();
    }
  }

  @Override
  public CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader, Claimant claimant) {
    if (due != null && claimant.holdsConnection()) {
      // The subscriber is in a reactive transaction.
      return completedFuture(due.value());
    }
    Claim claim;
    CallerThread thread = read.writer().route().onCaller();
    try (thread) {
      claim = claim(false, claimant);
    }
    CompletableFuture<Claim.Answer> answer = claim.answer();
    boolean here = Thread.currentThread().equals(callerThread);
    if (here) {
      // A load that is granted by now runs on this thread, with its thread-locals.
      Workers.awaitQuietly(CompletableFuture.anyOf(answer, claim.waiting()), REPLY_WAIT);
    }
    CompletableFuture<@Nullable Object> result =
        answer
            .handleAsync(
                (found, failure) ->
                    found instanceof Grant grant
                        ? load(grant, loader)
                        : CompletableFuture.<@Nullable Object>completedFuture(answer(answer)),
                here && answer.isDone() ? Runnable::run : read.cache().coordinator().executor())
            .thenCompose(loaded -> loaded)
            .copy();
    // A copy, because cancelling the stage itself would skip a load that has just been granted.
    result.whenComplete((value, failure) -> answer.cancel(false));
    return result;
  }

  private CompletableFuture<@Nullable Object> load(
      Grant grant, Supplier<CompletableFuture<@Nullable Object>> loader) {
    AdoptedLoad mine = new AdoptedLoad(read, grant, background, false, skipsPut);
    load = mine;
    CompletableFuture<@Nullable Object> loaded = Workers.start(loader);
    return loaded
        .handle(
            (value, failure) -> {
              Throwable cause = failure == null ? null : Completions.unwrap(failure);
              if (cause != null && Outcome.isCancellation(cause)) {
                grant.giveUp();
              }
              return mine.finish(toReport(cause));
            })
        .thenCompose(
            finished ->
                finished.handleAsync(
                    (ignored, failure) -> {
                      if (failure != null
                          && Completions.unwrap(failure) instanceof RuntimeException error) {
                        putErrors.accept(error);
                      }
                      return true;
                    },
                    finished.isDone() ? Runnable::run : read.cache().coordinator().executor()))
        .thenCompose(ignored -> loaded);
  }

  /** Nobody shares the outcome of a refresh, so the engine logs the method's own exception. */
  private @Nullable Throwable toReport(@Nullable Throwable failure) {
    return due != null && failure instanceof Outcome.Failure ? failure.getCause() : failure;
  }

  private @Nullable Object answer(CompletableFuture<Claim.Answer> ended) {
    Cache.ValueWrapper found = decoder.apply(ClaimAnswers.bytes(ended, read.cache()));
    if (found == null) {
      throw new UnstoredResult(null);
    }
    return found.get();
  }

  @Override
  public void store(Runnable put) {
    AdoptedLoad granted = load;
    if (granted == null) {
      AdoptedLoad.replaceValue(id, put);
    } else {
      granted.capture(put);
    }
  }

  @Override
  public boolean isHeldByThisThread() {
    return AdoptedLoad.isStillOpen(id);
  }

  @Override
  public CompletableFuture<Boolean> wasRefused() {
    AdoptedLoad last = load;
    return last == null ? completedFuture(false) : last.wasRefused();
  }

  @Override
  public byte @Nullable [] snapshot(Object value) {
    try {
      return ByteUtils.getBytes(serializer().write(value));
    } catch (RuntimeException e) {
      // Results are often vetoed because they cannot be serialized.
      return null;
    }
  }

  @Override
  public @Nullable Object restore(byte[] snapshot) {
    return serializer().read(ByteBuffer.wrap(snapshot.clone()));
  }

  private SerializationPair<Object> serializer() {
    return requireNonNull(CacheExpiry.behind(springCache, read.cache().name()))
        .getCacheConfiguration()
        .getValueSerializationPair();
  }
}
