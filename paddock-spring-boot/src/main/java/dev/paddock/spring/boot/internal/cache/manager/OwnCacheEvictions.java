/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** The evictions and clears of an {@link OwnCache}, which is their {@code owner}. */
record OwnCacheEvictions(
    Cache owner,
    dev.paddock.Cache<Object, Object> cache,
    OwnCacheState state,
    OwnCacheReads reads,
    DeferredWrites deferred) {
  void evict(Object key) {
    if (recordInOutbox(key)) {
      return;
    }
    if (deferred.defersWrites()) {
      evictAfterCommit(key);
    } else {
      cache.invalidate(state.bindPrefix(key));
    }
  }

  private void evictAfterCommit(Object key) {
    Object boundKey = state.bindPrefix(key);
    deferred.afterCommit(
        state.formattedKey(boundKey),
        () -> cache.invalidate(boundKey),
        e -> state.errorHandler().get().handleCacheEvictError(e, owner, key));
  }

  /**
   * Evicts the key immediately. If writes are deferred to the commit, also evicts the key after the
   * commit, because other callers may load the old value in between.
   */
  boolean evictIfPresent(Object key) {
    if (recordInOutbox(key)) {
      return false;
    }
    boolean present = reads.getUnlessStale(state.bindPrefix(key)) != null;
    if (deferred.defersWrites()) {
      evictAfterCommit(key);
    } else if (!CurrentTransaction.isReadWrite()) {
      new OwnKeyRevoker(cache, state.bindPrefix(key)).revokeWhenMethodEnds();
    }
    cache.invalidate(state.bindPrefix(key));
    return present;
  }

  void clear() {
    if (recordInOutbox(null)) {
      return;
    }
    if (deferred.defersWrites()) {
      clearAfterCommit();
    } else {
      clearNow(state.prefixTag().get());
    }
  }

  private void clearNow(@Nullable String prefixTag) {
    if (prefixTag == null) {
      cache.clear();
    } else {
      cache.invalidateTag(prefixTag);
    }
  }

  private void clearAfterCommit() {
    String tag = state.prefixTag().get();
    deferred.afterCommit(
        null, () -> clearNow(tag), e -> state.errorHandler().get().handleCacheClearError(e, owner));
  }

  boolean invalidate() {
    if (recordInOutbox(null)) {
      return false;
    }
    if (deferred.defersWrites()) {
      clearAfterCommit();
    }
    clearNow(state.prefixTag().get());
    // Spring's contract asks for false if it is unknown whether there were entries.
    return false;
  }

  /**
   * Records an eviction in the outbox, if there is an outbox. A null key means a clear. Returns
   * true if the caller must not evict, because the write is {@link WriteIntent#OUTBOX_ONLY}.
   */
  private boolean recordInOutbox(@Nullable Object key) {
    state
        .outbox()
        .recordEviction(
            cache.name(),
            cache,
            key == null ? null : () -> state.bindPrefix(key),
            rows -> {
              String tag = state.prefixTag().get();
              if (key != null) {
                rows.invalidate(cache, state.bindPrefix(key));
              } else if (tag != null) {
                rows.invalidateTag(cache, tag);
              } else {
                rows.clear(cache);
              }
            });
    if (WriteIntent.current() == WriteIntent.OUTBOX_ONLY) {
      return true;
    }
    deferred.markChangedInTransaction(key);
    return false;
  }
}
