/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import dev.paddock.ConfirmLoads;
import dev.paddock.internal.LruMap;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.RawValues;
import dev.paddock.internal.store.EngineContext;
import dev.paddock.spi.AcquireReply.Reason;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one cache that are <em>in doubt</em>, because another client deletes them without
 * revoking their loads. Paddock cannot detect such a delete during a load, so it assumes that a key
 * that was deleted once may be deleted again. Thread-safe.
 */
public final class KeysInDoubt {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final int MAX_KEYS = 1_024;
  private static final long DOUBT_DURATION_NANOS = TimeUnit.HOURS.toNanos(1);

  private final EngineContext engine;
  private final String cacheName;
  private final ConfirmLoads confirmLoads;

  private final LruMap<StoreKey, Long> deleteNoticedAtNanos = new LruMap<>(MAX_KEYS);

  private final AtomicBoolean anyDeleteNoticed = new AtomicBoolean();
  private volatile Supplier<String> confirmAlwaysAdvice =
      () -> ".confirmLoads(ConfirmLoads.ALWAYS)";

  KeysInDoubt(CacheContext<?, ?> cache) {
    this.engine = cache.engine();
    this.cacheName = cache.config().name();
    this.confirmLoads = RawValues.confirmLoads(cache.config());
  }

  /** In {@code AUTO} mode, puts a key in doubt if it was deleted without Paddock. */
  void recordIfUnseenDelete(StoreKey key, Reason reason) {
    if (confirmLoads == ConfirmLoads.AUTO
        && (reason == Reason.UNSEEN_DELETE || reason == Reason.REPEATED_DELETES)) {
      deleteNoticedAtNanos.put(key, engine.env().nanoTime());
      if (anyDeleteNoticed.compareAndSet(false, true)) {
        // Log only at INFO: the cause may be just a clear during a load, or Redis freeing memory.
        LOGGER.log(System.Logger.Level.INFO, "Cache " + cacheName + ": " + unseenDeleteMessage());
      }
    }
  }

  public void setConfirmAlwaysAdvice(Supplier<String> advice) {
    confirmAlwaysAdvice = advice;
  }

  public @Nullable String unseenDeleteMessage() {
    if (!anyDeleteNoticed.get()) {
      return null;
    }
    return "a key was deleted before its expiry, and Paddock did not see the delete."
        + " Other code may have deleted it, or Redis may have evicted it to free memory."
        + " Such a key is in doubt for an hour: its loads are confirmed, and read-write"
        + " transactions now load it for themselves, unless Spring would share the load too."
        + " Confirming all loads would also cover keys that are not in doubt yet, but a herd would"
        + " load twice, and read-write transactions would load every key for themselves."
        + " To do so, use "
        + confirmAlwaysAdvice.get();
  }

  boolean isInDoubt(StoreKey key) {
    Long noticed = deleteNoticedAtNanos.get(key);
    return confirmLoads == ConfirmLoads.ALWAYS
        || (noticed != null && engine.env().nanoTime() - noticed < DOUBT_DURATION_NANOS);
  }

  /**
   * Returns whether a caller must not share a load. If the key is in doubt, the caller's
   * transaction may have changed the database row and deleted the key without Paddock noticing.
   */
  public boolean needsOwnLoad(StoreKey key, Claimant caller) {
    return caller.mayWrite() && isInDoubt(key);
  }

  boolean needsOwnLoad(Call<?, ?> call) {
    return needsOwnLoad(call.storeKey, call.claimant());
  }
}
