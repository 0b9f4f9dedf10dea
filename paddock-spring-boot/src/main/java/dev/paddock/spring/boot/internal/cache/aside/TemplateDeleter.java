/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.aside.KeyWriter;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Deletes a cache-aside's keys and lease records through its template's connection factory. */
class TemplateDeleter extends KeyDeleter {
  private final boolean plainTemplateAndFactory;
  private final List<byte[]> batchedKeys = new ArrayList<>();
  private final List<byte[]> batchedMarks = new ArrayList<>();
  private final CompletableFuture<Boolean> batchReply = new CompletableFuture<>();
  private volatile @Nullable Thread batchingThread;
  private volatile boolean isAwaited;

  TemplateDeleter(AdoptedStore store, boolean plainTemplateAndFactory) {
    super(store, store.route());
    this.plainTemplateAndFactory = plainTemplateAndFactory;
  }

  @Override
  public boolean knowsValueKeys() {
    return plainTemplateAndFactory;
  }

  /**
   * Runs {@code writes}, and merges the DELs that it issues on this thread into one command. If
   * Redis refuses that command, each DEL is retried separately. The application must wait for the
   * result.
   */
  CompletableFuture<?> batchDeletes(Function<Deleter, CompletableFuture<?>> writes) {
    isAwaited = true;
    batchingThread = Thread.currentThread();
    try {
      return writes.apply(this);
    } finally {
      batchingThread = null;
      batchedKeys.addAll(0, batchedMarks);
      if (!batchedKeys.isEmpty()) {
        super.markAndDelete(batchedMarks.size(), batchedKeys.toArray(byte[][]::new))
            .whenComplete((reply, failure) -> {
              if (failure == null) {
                batchReply.complete(true);
              } else {
                batchReply.completeExceptionally(failure);
              }
            });
        batchedKeys.clear();
        batchedMarks.clear();
      }
    }
  }

  @Override
  protected CompletionStage<?> markAndDelete(int marks, byte[]... keys) {
    if (!route.serverState().isCrossSlotAtomic()
        || !Thread.currentThread().equals(batchingThread)) {
      return super.markAndDelete(marks, keys);
    }
    for (int i = 0; i < keys.length; i++) {
      (i < marks ? batchedMarks : batchedKeys).add(keys[i]);
    }
    return fallBackOnErrorReply(batchReply, refusal -> super.markAndDelete(marks, keys));
  }

  @Override
  protected @Nullable CompletionStage<?> tryDelAndEval(
      byte[][] deleted, byte[] script, byte[][] keys, byte[] arg) {
    boolean keepsOrder =
        plainTemplateAndFactory
            && route.serverState().isCrossSlotAtomic()
            && FactoryTraits.isLettuce(route.factory());
    return isAwaited && keepsOrder ? delAndEvalOnLettuce(deleted, script, keys, arg) : null;
  }

  @Override
  protected CompletionStage<?> del(byte[]... keys) {
    // Do not batch a DEL that may span shards, or a value could be deleted before its lease.
    boolean alone =
        isOffShard(keys[0]) || (keys.length > 1 && !route.serverState().isCrossSlotAtomic());
    if (alone || !Thread.currentThread().equals(batchingThread)) {
      return super.del(keys);
    }
    batchedKeys.addAll(List.of(keys));
    return fallBackOnErrorReply(batchReply, refusal -> super.del(keys));
  }

  @Override
  public CompletionStage<?> deleteAll(byte[] pattern, ClearGuard guard) {
    return scanAndDeleteMatching(
        pattern,
        new ClearGuard() {
          @Override
          public List<byte[]> beginBatch(List<byte[]> found) {
            return guard.beginBatch(KeyWriter.withoutPaddockKeys(found));
          }

          @Override
          public void endBatch() {
            guard.endBatch();
          }
        });
  }
}
