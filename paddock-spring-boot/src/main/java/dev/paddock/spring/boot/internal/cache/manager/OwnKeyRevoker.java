/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.Cache;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer.Pending;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Revokes a key's lease in one of Paddock's own caches, by invalidating the key. A fresh value is
 * left alone, because the evicting method may have put that value after its own eviction.
 */
record OwnKeyRevoker(Cache<Object, Object> cache, Object key) implements CommitRevocations.Revoker {
  private static final long MAX_WAIT_SECONDS = 1;

  private record PendingRevocation(CompletableFuture<Boolean> whenSettled) implements Pending {
    @Override
    public boolean isDone() {
      return whenSettled.isDone();
    }
  }

  void revokeWhenMethodEnds() {
    CommitRevocations.revokeAgainLater(this, KeyRange.ALL);
  }

  @Override
  public Pending revokeLeases(Collection<KeyRange> ranges) {
    return new PendingRevocation(
        revokeLeasesAsync(ranges).completeOnTimeout(false, MAX_WAIT_SECONDS, TimeUnit.SECONDS));
  }

  @Override
  public CompletableFuture<Boolean> revokeLeasesAsync(Collection<KeyRange> ranges) {
    if (ActiveLoad.findEnclosingLoad(OwnCacheEntry.id(cache, key), ActiveLoad.current()) != null) {
      // Revoke nothing, because the evicting method is itself loading the key and needs its lease.
      return completedFuture(true);
    }
    return completedFuture(key)
        .thenCompose(cache::lookupAsync)
        .thenCompose(found ->
            found.isMissing() || found.stale()
                ? cache.invalidateAsync(key).thenApply(invalidated -> true)
                : completedFuture(true))
        .exceptionally(failure -> false);
  }
}
