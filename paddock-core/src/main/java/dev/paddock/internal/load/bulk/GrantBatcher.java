/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load.bulk;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.internal.adopt.ClaimBatch;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.load.CacheContext;
import dev.paddock.internal.load.LoadRun;
import dev.paddock.internal.load.call.ClaimCall;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A {@link BulkLoad} whose loader hands each batch to the caller as grants. Thread-safe. */
public final class GrantBatcher<K, V> implements ClaimBatch {
  private final BulkLoad<K, V> bulkLoad;

  /** See {@link dev.paddock.internal.adopt.Protector#newClaimBatch}. */
  public GrantBatcher(CacheContext<K, V> cache, Consumer<Runnable> onGranted) {
    AsyncBulkLoader<K, V> granter =
        (keys, context) -> {
          keys.forEach(key -> ((LoadRun<K, V>) context.of(key)).grantToCaller());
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

  /** Holds the grants back until this call can load, is answered, or starts to wait. */
  public void expect(ClaimCall<K, V> call) {
    bulkLoad.expectKeysOf(List.of(call));
    var _ =
        CompletableFuture.anyOf(call.answer(), call.whenWaitStarts())
            .whenComplete((_, _) -> bulkLoad.stopWaitingFor(call.storeKey));
  }

  /** Adds a load that could start now to the next group. */
  public void add(LoadRun<K, V> run) {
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
