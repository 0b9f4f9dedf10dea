/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.manager;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CallOptions;
import dev.paddock.internal.cache.DeferredPut;
import dev.paddock.internal.cache.PutCommitter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One put of an {@link OwnCache}. If it is prepared before a commit and sent afterwards, it does
 * not stay cached when a later transaction's write overtakes it.
 */
final class CommittingPut {
  private final PutCommitter<Object, Object> committer;
  private final Object boundKey;
  private final @Nullable String prefixTag;
  private CompletableFuture<@Nullable DeferredPut> prepared = completedFuture(null);

  CommittingPut(
      PutCommitter<Object, Object> committer, Object boundKey, @Nullable String prefixTag) {
    this.committer = committer;
    this.boundKey = boundKey;
    this.prefixTag = prefixTag;
  }

  /** Never fails, because that would roll back the transaction. The put reports an invalid key. */
  CompletableFuture<?> prepare(boolean afterOwnClear) {
    prepared =
        completedFuture(boundKey)
            .thenCompose(committer::deferPut)
            .handle((deferred, invalidKey) ->
                deferred != null && afterOwnClear ? deferred.afterOwnClear() : deferred);
    return prepared;
  }

  void send(@Nullable Object value, CallOptions<Object, Object> options) {
    committer.commitPut(
        boundKey, value, prefixTag == null ? options : options.tags(prefixTag), prepared.join());
  }
}
