/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import static java.util.Collections.emptyMap;
import static java.util.Collections.emptySet;
import static java.util.Objects.requireNonNull;

import dev.paddock.BulkLoadException;
import dev.paddock.BulkLoader;
import dev.paddock.BulkResult;
import dev.paddock.CallOptions;
import dev.paddock.LoadFailedException;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.PaddockClosedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.bulk.BulkLoad;
import dev.paddock.internal.cache.load.call.BlockingCall;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.LoadStack;
import dev.paddock.internal.cache.loader.UnsharedLoader;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One bulk read. It has a call for each key, a foreground {@link BulkLoad} for the missing keys,
 * and a background one that refreshes stale keys.
 *
 * <p>Keys are read in chunks. The next chunk starts once this read has finished its own loads for
 * the previous chunk. It does not wait for keys that other callers are loading.
 */
final class BulkRead<K, V> {
  private final CacheContext<K, V> cache;
  private final ReadPath<K, V> readPath;
  private final boolean calledFromBulkLoader;

  private final Set<StoreKey> keysOfEnclosingLoads = new LinkedHashSet<>();

  /** The keys that a blocking caller has just evicted, or may have changed in a transaction. */
  private final Set<StoreKey> keysToLoadAlone = new HashSet<>();

  private final EngineContext engine;
  private final CallOptions<K, V> options;

  /** The keys as the caller passed them, including duplicates. */
  private final List<K> keys;

  private final List<StoreKey> storeKeys;

  private final List<StoreKey> distinctKeys;

  private final Map<StoreKey, K> userKeys = new LinkedHashMap<>();
  private final Map<StoreKey, BulkKeyCall<K, V>> calls = new ConcurrentHashMap<>();
  private final BulkLoad<K, V> foregroundLoad;
  private final BulkLoad<K, V> backgroundRefresh;
  private final SerialExecutor serialExecutor = new SerialExecutor(this::onInternalFailure);

  /** The number of keys whose calls have started. Accessed only through {@link #serialExecutor}. */
  private int startedKeyCount;

  private final AtomicInteger unansweredKeyCount;
  private final AtomicInteger loadingKeyCount;

  /** Runs loaders and decoding on the calling thread; null for an asynchronous read. */
  private final @Nullable BlockingCall<K, V> blockingCall;

  private final CompletableFuture<BulkResult<K, V>> completion = new CompletableFuture<>();
  private volatile boolean callerLeft;

  /** Prepares a read of at least one key. A blocking read must be awaited on this thread. */
  BulkRead(
      CacheContext<K, V> cache,
      ReadPath<K, V> readPath,
      List<K> keys,
      List<StoreKey> storeKeys,
      BulkLoader<K, V> loader,
      CallOptions<K, V> options,
      boolean blocking) {
    this.cache = cache;
    this.readPath = readPath;
    this.calledFromBulkLoader = LoadStack.isInBulkLoader(cache.space());
    this.engine = cache.engine();
    this.options = options;
    this.keys = keys;
    this.storeKeys = storeKeys;
    for (int i = 0; i < keys.size(); i++) {
      userKeys.putIfAbsent(storeKeys.get(i), keys.get(i));
    }
    this.distinctKeys = List.copyOf(userKeys.keySet());
    this.unansweredKeyCount = new AtomicInteger(distinctKeys.size());
    this.loadingKeyCount = new AtomicInteger(distinctKeys.size());
    distinctKeys.stream()
        .filter(key -> LoadStack.isLoading(cache.space(), key))
        .forEach(keysOfEnclosingLoads::add);
    if (blocking) {
      distinctKeys.stream()
          .filter(key ->
              loader instanceof UnsharedLoader
                  || readPath.flights.ownEvictions.cover(key.bytes(), options.tags()))
          .forEach(keysToLoadAlone::add);
    }
    CallerContext context = CallerContext.capture(cache.config().taskDecorator());
    this.foregroundLoad =
        new BulkLoad<>(
            cache,
            loader,
            blocking && !cache.loadsOnExecutor() ? CallerContext.NONE : context,
            this::tryScheduleLoad,
            this::onChunkKeysCollected,
            () -> serialExecutor.execute(this::startNextChunk));
    this.backgroundRefresh =
        new BulkLoad<>(
            cache, loader, context, readPath.flights::trySubmitRefreshBatch, () -> {}, () -> {});
    this.blockingCall =
        blocking
            ? new BlockingCall<>(
                keys.getFirst(), distinctKeys.getFirst(), null, options, engine.env().nanoTime())
            : null;
  }

  /** Starts the read. {@link #serialExecutor} prevents recursion if chunks finish immediately. */
  void start() {
    int chunk = Math.min(distinctKeys.size(), cache.config().maxBulkSize());
    if (isBlocking() || engine.tryAdmitAsyncCall(cache.config().name(), completion, chunk)) {
      serialExecutor.execute(this::startNextChunk);
    }
  }

  private void startNextChunk() {
    int from = startedKeyCount;
    int to = Math.min(distinctKeys.size(), from + cache.config().maxBulkSize());
    // Pause before reading callerLeft. In the opposite order, abandon() could resume the background
    // refresh in between, and this pause would then never end.
    backgroundRefresh.pause();
    if (callerLeft || from == to) {
      backgroundRefresh.resume();
      return;
    }
    startedKeyCount = to;
    long now = engine.env().nanoTime();
    List<Call<K, V>> chunk = new ArrayList<>(to - from);
    for (StoreKey storeKey : distinctKeys.subList(from, to)) {
      K key = requireNonNull(userKeys.get(storeKey));
      BulkKeyCall<K, V> call = new BulkKeyCall<>(this, key, storeKey, foregroundLoad, options, now);
      call.setNesting(calledFromBulkLoader, keysOfEnclosingLoads.contains(storeKey));
      call.setLoadsAlone(keysToLoadAlone.contains(storeKey));
      calls.put(storeKey, call);
      chunk.add(call);
    }
    foregroundLoad.expectKeysOf(chunk);
    readPath.startChunk(chunk);
  }

  /** Starts the background refresh, now that all stale keys of the chunk are known. */
  private void onChunkKeysCollected() {
    backgroundRefresh.resume();
  }

  private void onInternalFailure(Throwable bug) {
    RuntimeException failure =
        new LoadFailedException(
            "reading keys of cache "
                + cache.config().name()
                + " failed inside Paddock: please report this",
            bug,
            Duration.ZERO);
    if (blockingCall != null) {
      blockingCall.fail(failure);
    } else {
      completion.completeExceptionally(failure);
    }
    abandon();
  }

  private boolean tryScheduleLoad(Call.Step load) {
    return cache.loadsOnExecutor() ? engine.execute(load::run) : tryScheduleStep(load);
  }

  /**
   * Schedules a step on the blocked caller's thread, or on the executor for an asynchronous read.
   * Returns false if the caller no longer waits or the executor rejects the step.
   */
  boolean tryScheduleStep(Call.Step step) {
    if (callerLeft) {
      return false;
    }
    if (blockingCall != null) {
      return blockingCall.execute(step);
    }
    boolean accepted = engine.execute(step::run);
    if (!accepted) {
      completion.completeExceptionally(
          new PaddockClosedException(
              "closed while reading keys of cache " + cache.config().name()));
    }
    return accepted;
  }

  boolean isBlocking() {
    return blockingCall != null;
  }

  /** Lets the bulk loader start without a key that is waiting for another load or for a permit. */
  void stopWaitingFor(BulkKeyCall<K, V> call) {
    foregroundLoad.stopWaitingFor(call.storeKey);
  }

  Loader<K, V> addToBackgroundRefresh(BulkKeyCall<K, V> call) {
    backgroundRefresh.expectKeysOf(List.of(call));
    return backgroundRefresh;
  }

  void onKeyDoneLoading() {
    if (loadingKeyCount.decrementAndGet() == 0 && blockingCall != null) {
      blockingCall.onLoaderReturned();
    }
  }

  void onAnswered(BulkKeyCall<K, V> call) {
    foregroundLoad.stopWaitingFor(call.storeKey);
    if (unansweredKeyCount.decrementAndGet() > 0) {
      return;
    }
    if (blockingCall != null) {
      blockingCall.answer(new Lookup<>(Lookup.State.MISSING, null, false));
    } else {
      Runnable end = foregroundLoad.withCallerPermits(this::complete);
      if (!engine.execute(end)) {
        end.run();
      }
    }
  }

  private void abandon() {
    callerLeft = true;
    calls.values().forEach(BulkKeyCall::onCallerLeft);
    foregroundLoad.onCallerLeft();
    backgroundRefresh.resume();
  }

  /**
   * Waits for the result. Only the thread that created this read may call it.
   *
   * @throws PaddockInterruptedException if the thread is interrupted
   * @throws PaddockClosedException if the Paddock closes
   */
  BulkResult<K, V> await() {
    BlockingCall<K, V> mine = requireNonNull(blockingCall);
    try {
      mine.await();
    } catch (PaddockInterruptedException e) {
      throw interruptedException(e);
    } finally {
      abandon();
    }
    BulkResult<K, V> result = collectResult();
    for (Throwable failure : result.failures().values()) {
      if (failure instanceof PaddockInterruptedException) {
        throw interruptedException(failure);
      }
    }
    return throwIfClosed(result);
  }

  private PaddockInterruptedException interruptedException(Throwable cause) {
    return new PaddockInterruptedException(
        "interrupted while reading "
            + distinctKeys.size()
            + " keys of cache "
            + cache.config().name(),
        cause);
  }

  private BulkResult<K, V> throwIfClosed(BulkResult<K, V> result) {
    for (Throwable failure : result.failures().values()) {
      if (failure instanceof PaddockClosedException) {
        throw new PaddockClosedException(
            "closed while reading "
                + distinctKeys.size()
                + " keys of cache "
                + cache.config().name());
      }
    }
    return result;
  }

  private void complete() {
    try {
      completion.complete(throwIfClosed(collectResult()));
    } catch (RuntimeException | Error e) {
      completion.completeExceptionally(e);
    }
  }

  private BulkResult<K, V> collectResult() {
    Map<K, V> values = new LinkedHashMap<>();
    Set<K> absent = new LinkedHashSet<>();
    Map<K, Throwable> failures = new LinkedHashMap<>();
    Set<K> stale = new LinkedHashSet<>();
    for (int i = 0; i < keys.size(); i++) {
      K key = keys.get(i);
      BulkKeyCall<K, V> call = requireNonNull(calls.get(storeKeys.get(i)));
      Throwable failure = call.failure();
      Lookup<V> found = call.resultOrNull();
      V value = found == null ? null : found.value();
      if (failure != null) {
        failures.put(key, failure);
      } else if (found == null || value == null) {
        absent.add(key);
      } else {
        values.put(key, value);
        if (found.stale()) {
          stale.add(key);
        }
      }
    }
    return new BulkResult<>(values, absent, failures, stale);
  }

  /** Returns the future for the application. Cancelling it ends the read. */
  <R> CompletableFuture<R> newResultFuture(Function<BulkResult<K, V>, R> mapper) {
    CompletableFuture<R> view = new CompletableFuture<>();
    CompletionStage<BulkResult<K, V>> ended = completion;
    ended.whenComplete((result, error) -> {
      if (error != null) {
        view.completeExceptionally(error);
        return;
      }
      try {
        view.complete(mapper.apply(result));
      } catch (RuntimeException e) {
        view.completeExceptionally(e);
      }
    });
    CompletionStage<R> taken = view;
    taken.whenComplete((result, error) -> {
      if (view.isCancelled()) {
        completion.cancel(false);
        abandon();
      }
    });
    return view;
  }

  static <K, V> BulkResult<K, V> emptyResult() {
    return new BulkResult<>(emptyMap(), emptySet(), emptyMap(), emptySet());
  }

  static <K, V> Map<K, V> valuesOrThrow(
      String cacheName, Collection<?> requestedKeys, BulkResult<K, V> result) {
    if (result.isComplete()) {
      return result.values();
    }
    Map.Entry<K, Throwable> first = result.failures().entrySet().iterator().next();
    throw new BulkLoadException(
        result.failures().size()
            + " of "
            + requestedKeys.size()
            + " keys of cache "
            + cacheName
            + " failed, starting with: "
            + first.getValue().getMessage()
            + " (result() has each key's outcome)",
        result);
  }
}
