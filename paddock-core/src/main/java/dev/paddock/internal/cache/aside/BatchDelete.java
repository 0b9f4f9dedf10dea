/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.internal.cache.adopt.WriteSequencer.Write;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Deletes several keys in batches. If a batch fails, any replay is done key by key. */
final class BatchDelete<V> {
  private static final int BATCH_SIZE = 250;
  private static final int MAX_OVERLAPPING_BATCHES = 8;

  private final List<AsideKey<V>> keys;
  private final AsideKey<V> firstKey;
  private final KeyWriter<V> writer;

  /** The writes of the keys whose batches have started, in the order of the keys. */
  private final List<Write> writes = new ArrayList<>();

  private final Queue<CompletableFuture<?>> runningBatches = new ArrayDeque<>();
  private int deletedKeyCount;

  BatchDelete(List<AsideKey<V>> keys) {
    this.keys = keys;
    this.firstKey = keys.getFirst();
    this.writer = firstKey.writer();
  }

  void run() {
    boolean tracked = firstKey.hasEngine();
    if (tracked) {
      keys.forEach(key -> ActiveLoad.markKeyChanged(key.id()));
      List<KeyRange> ranges = keys.stream().map(BatchDelete::toKeyRange).toList();
      tracked = !new AsideWrite<>(firstKey, writer).tryBeginUntrackedDelete(ranges);
    }
    if (!tracked) {
      for (int from = 0; from < keys.size(); from += BATCH_SIZE) {
        sendPlainDelete(batchAt(from));
      }
      return;
    }
    try {
      deleteTracked();
    } catch (RuntimeException | Error e) {
      // Fail the remaining keys without sending them, so the caller waits for only one timeout.
      keys.subList(writes.size(), keys.size())
          .forEach(key -> writes.add(registerDelete(key, writer.deleter())));
      boolean queued = true;
      for (Write write : writes.subList(deletedKeyCount, writes.size())) {
        queued &= write.recordFailure(e);
      }
      if (!queued || !firstKey.protector().configuration().returnWhenQueued()) {
        throw e;
      }
    }
  }

  private List<AsideKey<V>> batchAt(int from) {
    return keys.subList(from, Math.min(keys.size(), from + BATCH_SIZE));
  }

  private void deleteTracked() {
    // In a transaction, use the application's delete, which may be deferred until the commit.
    boolean inTransaction = firstKey.isInTransaction();
    boolean overlaps = !inTransaction && keys.size() > BATCH_SIZE && writer.canOverlapBatches();
    while (deletedKeyCount < keys.size()) {
      // The first batch goes alone, so that a Redis that refuses or ignores it gets no others.
      if (overlaps && deletedKeyCount > 0) {
        while (runningBatches.size() < MAX_OVERLAPPING_BATCHES && writes.size() < keys.size()) {
          runningBatches.add(startBatch(false));
        }
      } else {
        runningBatches.add(
            firstKey.send(() -> startBatch(inTransaction), CompletableFuture::isDone));
      }
      finishOldestBatch(inTransaction);
    }
  }

  private CompletableFuture<?> startBatch(boolean inTransaction) {
    int from = writes.size();
    return writer.startBatch(deleter -> {
      batchAt(from).forEach(key -> writes.add(registerDelete(key, deleter)));
      return runOnAll(
          writes.subList(from, writes.size()),
          inTransaction ? Write::revoke : Write::revokeAndDelete);
    });
  }

  private void finishOldestBatch(boolean inTransaction) {
    try {
      runningBatches.remove().join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : StoreFailures.unknownOutcome("a delete failed", e.getCause());
    }
    List<AsideKey<V>> batch = batchAt(deletedKeyCount);
    List<Write> finished = writes.subList(deletedKeyCount, deletedKeyCount + batch.size());
    if (inTransaction) {
      runOnAll(finished, Write::whenReadyToSend).join();
      sendPlainDelete(batch);
    }
    deletedKeyCount += batch.size();
    finished.forEach(Write::succeeded);
  }

  private void sendPlainDelete(List<AsideKey<V>> batch) {
    writer.delete(batch.stream().map(AsideKey::writer).toList());
  }

  private Write registerDelete(AsideKey<V> key, Deleter deleter) {
    return firstKey
        .protector()
        .writeSequencer()
        .begin(new Change(toKeyRange(key), null, deleter, ActiveLoad.grantsOfCurrentThread()));
  }

  private static KeyRange toKeyRange(AsideKey<?> key) {
    return KeyRange.key(key.engineKey());
  }

  private static CompletableFuture<?> runOnAll(
      List<Write> writes, Function<Write, CompletableFuture<?>> step) {
    return CompletableFuture.allOf(writes.stream().map(step).toArray(CompletableFuture[]::new));
  }
}
