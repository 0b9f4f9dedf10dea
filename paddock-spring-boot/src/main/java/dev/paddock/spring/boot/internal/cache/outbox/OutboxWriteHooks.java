/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer.Command;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.writer.AdoptedPut;
import dev.paddock.spring.boot.internal.cache.adopt.writer.AdoptedWrites;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriteHooks;
import dev.paddock.spring.boot.internal.cache.transaction.ChangeCheck;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Records the writes of adopted caches in the outbox, and turns outdated puts into evictions. */
record OutboxWriteHooks(OutboxRecorder outboxRecorder, DelayedPuts delayedPuts)
    implements WriteHooks {
  OutboxWriteHooks(OutboxRecorder outboxRecorder) {
    this(outboxRecorder, new DelayedPuts());
  }

  @Override
  public void beforeEviction(AdoptedWrites writes, KeyRange range) {
    OutboxRows transaction = OutboxRows.currentIfWritable();
    CacheRebuild rebuild = transaction == null ? null : transaction.clearingRebuild;
    if (rebuild != null && rebuild.tryDeferClear(writes, range)) {
      return;
    }
    AdoptedCache cache = writes.cache();
    outboxRecorder.recordEviction(
        cache.name(),
        cache.engine(),
        range.isPattern() ? null : range::bytes,
        rows -> {
          if (writes.writer().allowsDirectAccess() && !range.isPattern()) {
            rows.invalidate(cache.engine(), range.bytes());
          } else {
            AdoptedRow.insert(rows, cache, range, null);
          }
        });
    PutTracker.forgetEvicted(cache, range);
    if (WriteIntent.current() != WriteIntent.OUTBOX_ONLY) {
      delayedPuts.drop(range);
    }
  }

  @Override
  public void beforePut(AdoptedWrites writes, byte[] key) {
    outboxRecorder.onRollback(() -> {
      delayedPuts.drop(KeyRange.key(key));
      writes.evictInBackground(key);
    });
  }

  @Override
  public @Nullable Object putIfAbsent(
      AdoptedWrites writes, byte[] key, byte[] value, Command<Throwable> put) throws Throwable {
    OutboxDeliveries.await();
    Object present = put.send();
    if (present != null) {
      return present;
    }
    AdoptedCache cache = writes.cache();
    beforePut(writes, key);
    PutTracker.add(cache, key, value);
    ChangeCheck check = outboxRecorder.newConditionalPutCheck(cache.name(), cache.engine(), key);
    if (check != null && !check.isCurrent().join()) {
      writes.evictInBackground(key);
    }
    return null;
  }

  @Override
  public void put(AdoptedPut put) throws Throwable {
    if (!put.isFill()) {
      OutboxCall.beforePut(put.writes().cache());
    }
    boolean background = put.writes().sendsWritesInBackground();
    OutboxDeliveries unfinished = background ? OutboxDeliveries.awaitUnlessInTransaction() : null;
    if (!background) {
      OutboxDeliveries.await();
    }
    beforePut(put.writes(), put.key());
    if (put.tryHandleAsFill()) {
      return;
    }
    AdoptedCache cache = put.writes().cache();
    KeyRange key = KeyRange.key(put.key());
    if (WriteIntent.current() == WriteIntent.UPDATE) {
      outboxRecorder.record(rows -> AdoptedRow.insert(rows, cache, key, put.value()));
    }
    ChangeCheck check = outboxRecorder.newPutCheck(cache.name(), cache.engine(), put.key());
    boolean fill = put.isFill();
    if (!fill) {
      delayedPuts.drop(key);
      PutTracker.add(cache, put.key(), put.value());
    }
    if (check == null && (fill || unfinished == null)) {
      put.send();
    } else if (check != null && !background) {
      putIfCurrent(put, check);
    } else {
      put.countInStatistics();
      Supplier<CompletionStage<?>> send =
          check == null ? put::storeAsync : () -> putIfCurrentAsync(put, check, fill);
      if (fill) {
        CompletionStage<?> sent = send.get();
        // The put of a loaded value is not ordered with other writes, so it may arrive after a
        // rollback's eviction. On rollback, evict again once the put has ended.
        outboxRecorder.onRollback(
            () -> sent.whenComplete((stored, failure) -> undoByEvicting(put)));
      } else if (unfinished == null) {
        put.enqueue(send);
      } else {
        put.enqueueEviction();
        delayedPuts.delayUntilDelivered(
            key, unfinished, executor(put), () -> put.enqueue(send), () -> undoByEvicting(put));
      }
    }
  }

  private static void putIfCurrent(AdoptedPut put, ChangeCheck check) throws Throwable {
    CompletableFuture<Boolean> mayPut = check.shouldSendPut();
    try {
      if (!put.isFill()) {
        put.sendOrEvict(mayPut);
      } else if (mayPut.join()) {
        put.send();
      }
    } finally {
      if (mayPut.getNow(false)) {
        check.evictIfOutdated(() -> undoByEvicting(put));
      }
    }
  }

  private static CompletionStage<?> putIfCurrentAsync(
      AdoptedPut put, ChangeCheck check, boolean fill) {
    CompletableFuture<Boolean> mayPut = check.shouldSendPut();
    return mayPut.thenComposeAsync(
        current -> {
          if (!current) {
            if (!fill) {
              undoByEvicting(put);
            }
            return completedFuture(false);
          }
          return put.storeAsync()
              .whenComplete((stored, failure) -> check.evictIfOutdated(() -> undoByEvicting(put)))
              .thenApply(stored -> true);
        },
        // The put may block while it connects, so it must not run on a Redis I/O thread.
        mayPut.isDone() ? Runnable::run : executor(put));
  }

  private static void undoByEvicting(AdoptedPut put) {
    put.writes().evictInBackground(put.key());
  }

  private static Executor executor(AdoptedPut put) {
    return put.writes().cache().protector().executor();
  }
}
