/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.Protector;
import dev.paddock.internal.claim.WriteSequencer.Change;
import dev.paddock.internal.claim.WriteSequencer.Write;
import dev.paddock.internal.miss.ActiveLoad;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Deletes several keys in batches. If a batch fails, any replay is done key by key. */
final class BatchDelete<V> {
  private static final int BATCH_SIZE = 250;

  private final List<AsideKey<V>> keys;
  private final AsideKey<V> firstKey;
  private final KeyWriter<V> writer;

  BatchDelete(List<AsideKey<V>> keys) {
    this.keys = keys;
    this.firstKey = keys.get(0);
    this.writer = firstKey.writer();
  }

  void run() {
    boolean tracked = firstKey.hasEngine();
    if (tracked) {
      keys.forEach(key -> ActiveLoad.markKeyChanged(key.id()));
      List<KeyRange> ranges = keys.stream().map(BatchDelete::toKeyRange).toList();
      tracked = !new AsideWrite<>(firstKey, writer).tryBeginUntrackedDelete(ranges);
    }
    for (int from = 0; from < keys.size(); from += BATCH_SIZE) {
      List<AsideKey<V>> batch = keys.subList(from, Math.min(keys.size(), from + BATCH_SIZE));
      if (!tracked) {
        sendPlainDelete(batch);
        continue;
      }
      List<Write> writes = new ArrayList<>();
      try {
        deleteTracked(batch, writes);
      } catch (RuntimeException | Error e) {
        // Fail the remaining keys without sending them, so the caller waits for only one timeout.
        keys.subList(from + writes.size(), keys.size())
            .forEach(key -> writes.add(registerDelete(key, writer.deleter())));
        boolean queued = true;
        for (Write write : writes) {
          queued &= write.recordFailure(e);
        }
        if (queued && firstKey.engine().configuration().returnWhenQueued()) {
          return;
        }
        throw e;
      }
      writes.forEach(Write::succeeded);
    }
  }

  private void deleteTracked(List<AsideKey<V>> batch, List<Write> writes) {
    // In a transaction, use the application's delete, which may be deferred until the commit.
    boolean inTransaction = firstKey.isInTransaction();
    Function<Deleter, CompletableFuture<?>> start =
        deleter -> {
          batch.forEach(key -> writes.add(registerDelete(key, deleter)));
          return runOnAll(writes, inTransaction ? Write::revoke : Write::revokeAndDelete);
        };
    try {
      firstKey.send(() -> writer.startBatch(start), CompletableFuture::isDone).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : StoreFailures.unknownOutcome("a delete failed", e.getCause());
    }
    if (inTransaction) {
      runOnAll(writes, Write::whenReadyToSend).join();
      sendPlainDelete(batch);
    }
  }

  private void sendPlainDelete(List<AsideKey<V>> batch) {
    writer.delete(batch.stream().map(AsideKey::writer).toList());
  }

  private Write registerDelete(AsideKey<V> key, Deleter deleter) {
    return Protector.of(firstKey.engine())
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
