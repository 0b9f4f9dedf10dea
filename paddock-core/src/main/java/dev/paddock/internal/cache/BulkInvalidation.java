/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.StoreException;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Invalidates several keys, chunk by chunk, each chunk in one pipeline. */
final class BulkInvalidation {
  private static final int MAX_SUPPRESSED_EXCEPTIONS = 8;

  private final String cacheName;
  private final List<StoreKey> keys;
  private final int chunkSize;
  private final Function<StoreKey, CompletableFuture<@Nullable Void>> invalidateKey;
  private final CompletableFuture<@Nullable Void> completion = new CompletableFuture<>();

  /** The failures so far. The list needs no lock, because chunks run one at a time. */
  private final List<Throwable> failures = new ArrayList<>();

  /** The keys must be distinct. The futures of {@code invalidateKey} complete on the executor. */
  BulkInvalidation(
      String cacheName,
      List<StoreKey> keys,
      int chunkSize,
      Function<StoreKey, CompletableFuture<@Nullable Void>> invalidateKey) {
    this.cacheName = cacheName;
    this.keys = keys;
    this.chunkSize = chunkSize;
    this.invalidateKey = invalidateKey;
  }

  CompletableFuture<@Nullable Void> start() {
    sendChunk(0);
    return completion;
  }

  private void sendChunk(int from) {
    List<CompletableFuture<@Nullable Void>> chunk = new ArrayList<>();
    int to = Math.min(keys.size(), from + chunkSize);
    for (StoreKey key : keys.subList(from, to)) {
      chunk.add(invalidateKey.apply(key));
    }
    CompletionStage<Void> all = CompletableFuture.allOf(chunk.toArray(CompletableFuture[]::new));
    all.whenComplete((nothing, failed) -> onChunkDone(chunk, to));
  }

  private void onChunkDone(List<CompletableFuture<@Nullable Void>> chunk, int to) {

    for (CompletableFuture<@Nullable Void> each : chunk) {
      CompletionStage<@Nullable Void> stage = each;
      stage.whenComplete(
          (nothing, failure) -> {
            if (failure != null) {
              failures.add(failure);
            }
          });
    }
    if (to < keys.size()) {
      sendChunk(to);
    } else if (failures.isEmpty()) {
      completion.complete(null);
    } else {
      completion.completeExceptionally(combinedFailure());
    }
  }

  private StoreException combinedFailure() {
    Throwable first = failures.get(0);
    StoreException all =
        new StoreException(
            "invalidating "
                + failures.size()
                + " of "
                + keys.size()
                + " keys of cache "
                + cacheName
                + " failed, starting with: "
                + first.getMessage(),
            first,
            failures.stream()
                .anyMatch(
                    each -> !(each instanceof StoreException known) || known.mayHaveHappened()));
    failures.stream().skip(1).limit(MAX_SUPPRESSED_EXCEPTIONS).forEach(all::addSuppressed);
    return all;
  }
}
