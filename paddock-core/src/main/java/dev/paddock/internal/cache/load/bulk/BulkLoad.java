/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.bulk;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.BulkContext;
import dev.paddock.BulkLoader;
import dev.paddock.LoadContext;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.cache.entry.KeySpace;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.LoadStack;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Collects keys into batches for a bulk loader. Each key's flight sees it as an asynchronous
 * loader, which completes when the bulk loader has a result for that key.
 */
public final class BulkLoad<K, V> implements AsyncLoader<K, V> {
  /*
   * A key is "expected" until it turns out to be a hit, another caller's load, or "ready" to load here. Once no key is expected, the ready keys are loaded in batches, one batch at a time.
   *
   * A batch never waits for another holder's key. Two overlapping bulk reads therefore both load and store their own keys before they wait for each other.
   *
   * A key can become ready later, if the load that it waited for fails. It joins the next batch.
   *
   * User code, flights and the store are called outside the lock.
   */

  /** Runs the bulk loader on the caller's thread or on the executor. */
  public interface StepExecutor {
    /** Schedules a step. Returns false if it is rejected. */
    boolean execute(Call.Step step);
  }

  private static final class KeyLoad<K, V> {
    final BatchMember<K, V> run;
    final CompletableFuture<@Nullable V> result = new CompletableFuture<>();

    KeyLoad(BatchMember<K, V> run) {
      this.run = run;
    }

    void end(@Nullable V value, @Nullable Throwable error) {
      if (error == null) {
        result.complete(value);
      } else {
        result.completeExceptionally(error);
      }
    }
  }

  public final List<Permit> callerPermits = LoadStack.borrowablePermits();

  private final CacheContext<K, V> cache;
  private final Environment env;
  private final BulkLoader<K, V> loader;
  private final KeySpace space;
  private final CallerContext callerContext;
  private final boolean usesConfiguredLoader;
  private final int maxBatchSize;
  private final Duration maxLoadTime;
  private final StepExecutor stepExecutor;
  private final Runnable onKeysCollected;
  private final Runnable onIdle;

  private final Object lock = new Object();
  // Guarded by the lock.
  private final Set<StoreKey> expectedKeys = new HashSet<>();
  private List<KeyLoad<K, V>> readyLoads = new ArrayList<>();
  private boolean paused;
  private boolean idleReported;
  private long batchNumber;
  private boolean batchRunning;
  private boolean callerLeft;

  /**
   * Creates an empty bulk load.
   *
   * @param callerContext the context to restore around the bulk loader
   * @param onKeysCollected runs once each key from {@link #expectKeysOf} has been added or skipped,
   *     before the added keys are loaded
   * @param onIdle runs when no key is expected, ready or loading; new keys may arrive concurrently
   */
  public BulkLoad(
      CacheContext<K, V> cache,
      BulkLoader<K, V> loader,
      CallerContext callerContext,
      StepExecutor stepExecutor,
      Runnable onKeysCollected,
      Runnable onIdle) {
    this.cache = cache;
    this.env = cache.engine().env();
    this.space = cache.space();
    this.callerContext = callerContext;
    this.usesConfiguredLoader = loader.equals(cache.config().bulkLoader());
    this.loader = loader;
    this.maxBatchSize = cache.config().maxBulkSize();
    this.maxLoadTime = cache.config().maxLoadTime();
    this.stepExecutor = stepExecutor;
    this.onKeysCollected = onKeysCollected;
    this.onIdle = onIdle;
  }

  public boolean isNonBlocking() {
    return loader instanceof AsyncBulkLoader;
  }

  public Runnable withCallerPermits(Runnable task) {
    return () -> LoadStack.runWithPermits(callerPermits, task);
  }

  public void expectKeysOf(List<? extends Call<K, V>> calls) {
    synchronized (lock) {
      calls.forEach(call -> expectedKeys.add(call.storeKey));
      idleReported = false;
    }
  }

  public void pause() {
    synchronized (lock) {
      paused = true;
    }
  }

  public void resume() {
    synchronized (lock) {
      paused = false;
    }
    startNextBatch();
  }

  public void stopWaitingFor(StoreKey key) {
    boolean all;
    synchronized (lock) {
      all = expectedKeys.remove(key) && expectedKeys.isEmpty();
    }
    if (all) {
      onKeysCollected.run();
      startNextBatch();
    }
  }

  /** Adds a key to the next batch. */
  @Override
  public CompletionStage<? extends @Nullable V> loadAsync(K key, LoadContext<K, V> loadContext) {
    BatchMember<K, V> run = (BatchMember<K, V>) loadContext;
    KeyLoad<K, V> load = new KeyLoad<>(run);
    boolean late;
    boolean all = false;
    synchronized (lock) {
      late = callerLeft;
      if (!late) {
        readyLoads.add(load);
        idleReported = false;
        all = expectedKeys.remove(run.storeKey()) && expectedKeys.isEmpty();
      }
    }
    if (late) {
      run.cancel();
    } else {
      if (all) {
        onKeysCollected.run();
      }
      startNextBatch();
    }
    return load.result;
  }

  /** Starts no more batches. Other callers take over the keys that are not in a batch yet. */
  public void onCallerLeft() {
    List<KeyLoad<K, V>> given;
    synchronized (lock) {
      callerLeft = true;
      given = readyLoads;
      readyLoads = new ArrayList<>();
    }
    cancelLoads(given);
  }

  private void cancelLoads(List<KeyLoad<K, V>> loads) {
    loads.forEach(load -> load.run.cancel());
  }

  private void startNextBatch() {
    List<KeyLoad<K, V>> next = List.of();
    long number = 0;
    synchronized (lock) {
      if (callerLeft || batchRunning || paused || !expectedKeys.isEmpty() || idleReported) {
        return;
      }
      if (readyLoads.isEmpty()) {
        idleReported = true;
      } else {
        batchRunning = true;
        number = ++batchNumber;
        List<KeyLoad<K, V>> first =
            readyLoads.subList(0, Math.min(maxBatchSize, readyLoads.size()));
        next = new ArrayList<>(first);
        first.clear();
      }
    }
    if (next.isEmpty()) {
      onIdle.run();
    } else {
      awaitPermit(next, number);
    }
  }

  private void awaitPermit(List<KeyLoad<K, V>> loads, long number) {
    BatchPermit<K, V> batch =
        cache.limiter() == null
            ? null
            : BatchPermit.of(cache, loads.stream().map(load -> load.run).toList());
    if (batch == null) {
      dispatchBatch(loads, number, List.of());
    } else {
      batch.request(runs ->
          dispatchBatch(
              loads.stream().filter(load -> runs.contains(load.run)).toList(),
              number,
              List.of(batch.permit)));
    }
  }

  private void dispatchBatch(List<KeyLoad<K, V>> loads, long number, List<Permit> permits) {
    Call.Step step =
        new Call.Step() {
          @Override
          public void run() {
            load(loads, number, permits);
          }

          @Override
          public void onDropped() {
            permits.forEach(Permit::release);
            cancelLoads(loads);
            onBatchEnded(number);
          }
        };
    if (loads.isEmpty() || !stepExecutor.execute(step)) {
      step.onDropped();
    }
  }

  private void load(List<KeyLoad<K, V>> loads, long number, List<Permit> permits) {
    if (isNonBlocking()) {
      permits.forEach(
          permit -> permit.scheduleExpiry(cache.config().maxLoadTime(), cache.events()));
    }
    Environment.Timer timer = scheduleBatchTimeout(number);
    Map<K, KeyLoad<K, V>> byKey = new LinkedHashMap<>();
    for (KeyLoad<K, V> load : loads) {
      KeyLoad<K, V> equal = byKey.putIfAbsent(load.run.key(), load);
      if (equal != null) {
        // Share one result between equal keys that the key format maps to different store keys.
        var _ = equal.result.whenComplete(load::end);
      }
    }
    Set<K> keys = Collections.unmodifiableSet(new LinkedHashSet<>(byKey.keySet()));
    BulkContext<K, V> all = new BatchContext<>(byKey);
    Runnable loading =
        () -> {
          try {
            if (loader instanceof AsyncBulkLoader<K, V> async) {
              CompletionStage<? extends Map<? extends K, ? extends @Nullable V>> stage =
                  async.loadAsync(keys, all);
              if (stage == null) {
                throw new IllegalStateException(
                    "the asynchronous bulk loader returned null instead of a stage");
              }
              stage.whenComplete(
                  (values, error) -> completeBatch(byKey, values, error, timer, number, permits));
            } else {
              completeBatch(byKey, loader.load(keys, all), null, timer, number, permits);
            }
          } catch (Error e) {
            completeBatch(byKey, null, e, timer, number, permits);
            throw e;
          } catch (Throwable e) {
            completeBatch(byKey, null, e, timer, number, permits);
          }
        };
    List<StoreKey> storeKeys = loads.stream().map(load -> load.run.storeKey()).toList();
    List<Permit> scope =
        loads.stream().map(load -> load.run.borrowablePermits()).reduce(permits, Permit::union);
    callerContext.run(
        () -> LoadStack.run(space, storeKeys, usesConfiguredLoader, scope, loading),
        error -> completeBatch(byKey, null, error, timer, number, permits));
  }

  /** Lets the next batch start after {@code maxLoadTime}. Returns null if the engine is closed. */
  private Environment.@Nullable Timer scheduleBatchTimeout(long number) {
    try {
      return env.schedule(() -> onBatchEnded(number), maxLoadTime.toNanos());
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /** Completes each key's load, which encodes its value on the current thread. */
  private void completeBatch(
      Map<K, KeyLoad<K, V>> byKey,
      @Nullable Map<? extends K, ? extends @Nullable V> values,
      @Nullable Throwable error,
      Environment.@Nullable Timer timer,
      long number,
      List<Permit> permits) {
    permits.forEach(Permit::release);
    Throwable failure =
        error == null && values == null
            ? new IllegalStateException(
                "the bulk loader returned null: return an empty map if the source has no values")
            : error;
    boolean keysMayBeRenamed = values != null && mayHaveRenamedKeys(byKey.keySet(), values);
    byKey.forEach((key, part) -> {
      if (values == null || failure != null) {
        part.result.completeExceptionally(
            failure == null ? new IllegalStateException("no values") : failure);
        return;
      }
      @Nullable V value;
      try {
        value = values.get(key);
        if (keysMayBeRenamed && !values.containsKey(key) && !part.result.isDone()) {
          part.run.skipCaching();
        }
      } catch (Throwable e) {
        part.result.completeExceptionally(e);
        return;
      }
      part.result.complete(value);
    });
    if (timer != null) {
      timer.cancel();
    }
    onBatchEnded(number);
  }

  /**
   * Returns whether a key that the loader left out may have come back in another form, such as in
   * another case. A loader that returns more keys than it got reads other rows on purpose.
   */
  private static boolean mayHaveRenamedKeys(Set<?> asked, Map<?, ?> loaded) {
    try {
      return loaded.size() <= asked.size() && !asked.containsAll(loaded.keySet());
    } catch (RuntimeException e) {
      // The application's map may answer only lookups.
      return false;
    }
  }

  private void onBatchEnded(long number) {
    boolean mine;
    synchronized (lock) {
      mine = batchRunning && number == batchNumber;
      if (mine) {
        batchRunning = false;
      }
    }
    if (mine) {
      startNextBatch();
    }
  }

  private record BatchContext<K, V>(Map<K, KeyLoad<K, V>> byKey) implements BulkContext<K, V> {
    private KeyLoad<K, V> loadOf(K key) {
      KeyLoad<K, V> load = byKey.get(key);
      if (load == null) {
        throw new IllegalArgumentException(
            "this load was not asked for the key " + key + ": use the keys that it was given");
      }
      return load;
    }

    @Override
    public LoadContext<K, V> of(K key) {
      return loadOf(key).run;
    }

    @Override
    public void loaded(K key, @Nullable V value) {
      loadOf(key).result.complete(value);
    }

    @Override
    public void failed(K key, Throwable cause) {
      loadOf(key).result.completeExceptionally(Objects.requireNonNull(cause, "cause"));
    }
  }
}
