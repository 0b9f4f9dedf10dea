/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.bulk;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.cache.adopt.ClaimBatch;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.ClaimCall;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A {@link BulkLoad} whose loader hands each batch to the caller as grants. Thread-safe. */
public final class GrantBatcher<K, V> implements ClaimBatch {
  private final BulkLoad<K, V> bulkLoad;

  /** See {@link dev.paddock.internal.cache.adopt.Protector#newClaimBatch}. */
  public GrantBatcher(CacheContext<K, V> cache, Consumer<Runnable> onGranted) {
    AsyncBulkLoader<K, V> granter =
        (keys, context) -> {
          keys.forEach(key -> ((BatchMember<K, V>) context.of(key)).grantToCaller());
          CompletableFuture<Map<K, V>> loaded = new CompletableFuture<>();
          // The values do not pass through here, because the caller ends each grant itself.
          onGranted.accept(() -> loaded.complete(Collections.emptyMap()));
          return loaded;
        };
    BulkLoad.StepExecutor inline =
        step -> {
          step.run();
          return true;
        };
    this.bulkLoad = new BulkLoad<>(cache, granter, CallerContext.NONE, inline, () -> {}, () -> {});
  }

  /** Returns null unless the caller's claim is part of a bulk read. */
  @SuppressWarnings("unchecked") // The claim's own cache has created the batch.
  public static <K, V> @Nullable GrantBatcher<K, V> of(Claimant claimant) {
    return (GrantBatcher<K, V>) claimant.batch();
  }

  /** Holds the grants back until this call can load, is answered, or starts to wait. */
  public void expect(ClaimCall<K, V> call) {
    bulkLoad.expectKeysOf(List.of(call));
    var _ =
        CompletableFuture.anyOf(call.answer(), call.whenWaitStarts())
            .whenComplete((_, _) -> bulkLoad.stopWaitingFor(call.storeKey));
  }

  /** Adds a load that could start now to the next group. */
  public void add(BatchMember<K, V> run) {
    var _ = bulkLoad.loadAsync(run.key(), run);
  }

  @Override
  public void collect(Runnable claims) {
    bulkLoad.pause();
    claims.run();
    bulkLoad.resume();
  }

  @Override
  public void close() {
    bulkLoad.onCallerLeft();
  }
}
