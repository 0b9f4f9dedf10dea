/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.bulk;

import dev.paddock.AsyncLoader;
import dev.paddock.BulkLoader;
import dev.paddock.CacheConfiguration;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Batches the loads of unrelated callers that arrive within {@code bulkWindow}. Each key's flight
 * uses it as its loader, after acquiring the lease.
 */
public final class BatchingLoader<K, V> implements AsyncLoader<K, V> {
  /*
   * The first key opens a batch, which is loaded when it is full or its window ends. The next key
   * opens another batch, so a slow load never holds up later keys.
   *
   * A duplicate key also closes the batch: the key was invalidated between its two loads, so they
   * must not share a result.
   */

  private final class Batch {
    final Set<StoreKey> keys = new HashSet<>();
    final BulkLoad<K, V> load =
        new BulkLoad<>(
            cache,
            loader,
            CallerContext.NONE,
            step -> engine.execute(step::run),
            () -> {},
            () -> {});
    // Guarded by the lock.
    Environment.@Nullable Timer timer;
    boolean closed;

    Batch() {
      load.pause();
    }
  }

  private final CacheContext<K, V> cache;
  private final EngineContext engine;
  private final CacheConfiguration<K, V> config;
  private final BulkLoader<K, V> loader;
  private final Object lock = new Object();

  /** The batch that is collecting keys, if any. Guarded by the lock. */
  private @Nullable Batch openBatch;

  public BatchingLoader(CacheContext<K, V> cache, BulkLoader<K, V> loader) {
    this.cache = cache;
    this.engine = cache.engine();
    this.config = cache.config();
    this.loader = loader;
  }

  @Override
  public CompletionStage<? extends @Nullable V> loadAsync(K key, LoadContext<K, V> context) {
    StoreKey storeKey = ((BatchMember<K, V>) context).storeKey();
    Batch before = null;
    Batch batch;
    CompletionStage<? extends @Nullable V> value;
    boolean first;
    boolean full;
    synchronized (lock) {
      Batch current = openBatch;
      if (current != null && current.keys.contains(storeKey)) {
        before = current;
        current = null;
      }
      first = current == null;
      batch = current == null ? new Batch() : current;
      batch.keys.add(storeKey);
      // Calling loadAsync under the lock is safe: an open batch is paused, so no user code runs.
      value = batch.load.loadAsync(key, context);
      full = batch.keys.size() >= config.maxBulkSize();
      openBatch = full ? null : batch;
    }
    if (before != null) {
      close(before);
    }
    if (full) {
      close(batch);
    } else if (first) {
      startWindow(batch);
    }
    return value;
  }

  private void startWindow(Batch batch) {
    Environment.Timer timer;
    try {
      timer = engine.env().schedule(() -> close(batch), config.bulkWindow().toNanos());
    } catch (RejectedExecutionException e) {
      close(batch);
      return;
    }
    boolean late;
    synchronized (lock) {
      late = batch.closed;
      batch.timer = timer;
    }
    if (late) {
      timer.cancel();
    }
  }

  private void close(Batch batch) {
    Environment.Timer timer;
    synchronized (lock) {
      if (batch.closed) {
        return;
      }
      batch.closed = true;
      timer = batch.timer;
      if (openBatch == batch) {
        openBatch = null;
      }
    }
    if (timer != null) {
      timer.cancel();
    }
    if (engine.isClosed()) {
      // Drop the batch, because closing the engine has already failed its callers.
      batch.load.onCallerLeft();
    } else {
      batch.load.resume();
    }
  }

  /** Returns a loader that runs on the current thread, where recursive loads can be detected. */
  public Loader<K, V> sameThreadLoader() {
    return new BulkLoad<>(
        cache,
        loader,
        CallerContext.NONE,
        step -> {
          step.run();
          return true;
        },
        () -> {},
        () -> {});
  }
}
