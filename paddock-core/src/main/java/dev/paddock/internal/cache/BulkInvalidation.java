/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.StoreException;
import dev.paddock.internal.cache.store.EngineContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Invalidates several keys, chunk by chunk. The next chunk is sent while one awaits its reply. */
final class BulkInvalidation {
  private static final int MAX_SUPPRESSED_EXCEPTIONS = 8;

  /** The invalidations of some keys, which {@code send} starts. */
  record Chunk(Runnable send, List<CompletableFuture<@Nullable Void>> results) {}

  private final EngineContext engine;
  private final String cacheName;
  private final List<Chunk> chunks;
  private final CompletableFuture<@Nullable Void> completion;

  /** The failures so far. The list needs no lock, because chunks are awaited one at a time. */
  private final List<Throwable> failures = new ArrayList<>();

  BulkInvalidation(
      EngineContext engine,
      String cacheName,
      List<Chunk> chunks,
      CompletableFuture<@Nullable Void> completion) {
    this.engine = engine;
    this.cacheName = cacheName;
    this.chunks = chunks;
    this.completion = completion;
  }

  void start() {
    send(0);
    awaitFrom(0);
  }

  private void send(int index) {
    if (index < chunks.size()) {
      chunks.get(index).send.run();
    }
  }

  private void awaitFrom(int index) {
    if (index == chunks.size()) {
      KeyWriteQueues.complete(completion, failures.isEmpty() ? null : combinedFailure());
      return;
    }
    send(index + 1);
    List<CompletableFuture<@Nullable Void>> results = chunks.get(index).results;
    Runnable next =
        () -> {
          results.stream()
              .filter(CompletableFuture::isCompletedExceptionally)
              .forEach(failed -> failures.add(failed.handle((nothing, error) -> error).join()));
          awaitFrom(index + 1);
        };
    CompletionStage<Void> all = CompletableFuture.allOf(results.toArray(CompletableFuture[]::new));
    all.whenComplete((nothing, failed) -> {
      if (!engine.execute(next)) {
        next.run();
      }
    });
  }

  private StoreException combinedFailure() {
    Throwable first = failures.getFirst();
    StoreException all =
        new StoreException(
            "invalidating "
                + failures.size()
                + " of "
                + chunks.stream().mapToInt(chunk -> chunk.results.size()).sum()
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
