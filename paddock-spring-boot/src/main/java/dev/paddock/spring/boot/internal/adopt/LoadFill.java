/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What becomes of the value of a granted load. */
abstract sealed class LoadFill permits AdoptedFill, IndirectFill {
  final AdoptedCache cache;
  final Grant grant;

  volatile @Nullable CompletableFuture<Fill> outcome;

  /** What the caller still has to wait for. */
  volatile CompletableFuture<?> written = completedFuture(true);

  LoadFill(AdoptedCache cache, Grant grant) {
    this.cache = cache;
    this.grant = grant;
  }

  /** What the caller has to wait for, or null if there has been no fill. */
  final @Nullable CompletableFuture<?> written() {
    return outcome == null ? null : written;
  }

  /** Keeps an outdated value from the cache and from the callers that wait for it. */
  final CompletableFuture<Fill> refuse() {
    return grant.skip(null).thenApply(skipped -> Fill.REFUSED);
  }

  /** Whether an eviction or put has kept the value out of the cache. */
  final CompletableFuture<Boolean> wasRefused() {
    CompletableFuture<Fill> filled = outcome;
    return filled == null
        ? completedFuture(false)
        : filled.thenApplyAsync(fill -> fill == Fill.REFUSED, cache.coordinator().executor());
  }
}
