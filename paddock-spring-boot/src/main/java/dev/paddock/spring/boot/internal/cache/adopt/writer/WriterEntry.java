/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A key of an adopted cache, whose puts Paddock intercepts at the cache writer. */
abstract class WriterEntry extends ClaimableEntry {
  final WriterKey writerKey;
  private final byte @Nullable [] unreadableBytes;
  private final WriteTiming putTiming;

  WriterEntry(ReadObserver.Reply miss, WriteTiming putTiming, SharingScope sharingScope) {
    super(
        miss.writerKey().cache().protector(),
        miss.writerKey().id(),
        miss.writerKey().cache().options().failsAfterMaxWait(),
        sharingScope);
    this.writerKey = miss.writerKey();
    this.unreadableBytes = miss.value();
    this.putTiming = putTiming;
  }

  @Override
  public final byte @Nullable [] unreadableBytes() {
    return unreadableBytes;
  }

  @Override
  public final boolean storesAtCommit() {
    return putTiming == WriteTiming.AT_COMMIT;
  }

  @Override
  protected final boolean putsImmediately() {
    return !putTiming.mayDeferWrite();
  }

  /**
   * Serializes the value now if possible, because the outer method may go on to change it. The put
   * of a custom cache is held whole, because it may rely on the key once it has written it.
   */
  @Override
  public final void holdNestedPut(
      ActiveLoad outer, SharedLoad.ResultPut put, @Nullable Object result) {
    if (putsImmediately() && !put.mayUseCustomCache()) {
      Consumer<RuntimeException> errorHandler = failure -> put.onLateFailure(result, failure);
      ExpectedPut.runAndHold(
          id(),
          outer,
          (value, ttl) -> WriteIntent.FILL.run(() -> storeHeldValue(value, ttl, errorHandler)),
          () -> put.put(result));
    } else {
      super.holdNestedPut(outer, put, result);
    }
  }

  private void storeHeldValue(
      byte[] value, @Nullable Duration ttl, Consumer<RuntimeException> errorHandler) {
    try {
      // The outer load may store without a lease, as in a transaction that holds too many.
      if (!ExpectedPut.tryStoreAsFill(id(), value, ttl) && !writerKey.needsLeaseToStore()) {
        writerKey.putWithoutLease(value, ttl, false);
      }
    } catch (RuntimeException e) {
      errorHandler.accept(e);
    }
  }
}
