/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import static dev.paddock.internal.cache.KeyWriteQueues.complete;

import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Collects the invalidations of a chunk of keys, so that the store can send them together. */
final class InvalidationBatch {
  private final FillStore store;
  private final long holdOffMillis;
  private final List<StoreKey> keys = new ArrayList<>();
  private final List<CompletableFuture<Void>> results = new ArrayList<>();
  private volatile @Nullable Thread collectingThread;

  InvalidationBatch(FillStore store, long holdOffMillis) {
    this.store = store;
    this.holdOffMillis = holdOffMillis;
  }

  /**
   * Adds a key to the batch. A key that had to wait for an earlier write arrives outside {@link
   * #collectAndSend}, and is sent alone.
   */
  CompletionStage<Void> invalidate(StoreKey key) {
    if (!Thread.currentThread().equals(collectingThread)) {
      return store.invalidate(key, holdOffMillis);
    }
    CompletableFuture<Void> result = new CompletableFuture<>();
    keys.add(key);
    results.add(result);
    return result;
  }

  /** Runs {@code writes}, and sends the keys that it has added. Call it once. */
  void collectAndSend(Runnable writes) {
    collectingThread = Thread.currentThread();
    writes.run();
    collectingThread = null;
    List<CompletionStage<Void>> replies;
    try {
      replies = store.invalidateAll(keys, holdOffMillis);
    } catch (RuntimeException e) {
      replies = Collections.nCopies(keys.size(), CompletableFuture.failedFuture(e));
    }
    for (int i = 0; i < keys.size(); i++) {
      CompletableFuture<Void> result = results.get(i);
      replies.get(i).whenComplete((nothing, error) -> complete(result, error));
    }
  }
}
