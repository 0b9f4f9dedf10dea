/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.template;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.Writes.Pending;
import dev.paddock.internal.client.OpenLoad;
import dev.paddock.spring.boot.internal.connection.Pipelines;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.transaction.CommitRevocations;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.springframework.data.redis.connection.RedisConnection;

/** Fences the loads of the keys that a template writes. */
record TemplateFence(AdoptedStore store, AdoptedCache cache, boolean direct)
    implements CommitRevocations.Target {

  TemplateDeleter deleter() {
    return new TemplateDeleter(store, direct);
  }

  @Override
  public Pending fence(Collection<KeyRange> keys) {
    return cache.writes().fence(keys, deleter(), OpenLoad.grants());
  }

  /** Waits for the whole scan, as long as Redis keeps answering. */
  void fenceMatching(KeyRange pattern) {
    Pending fence = fence(List.of(pattern));
    Duration patience = store.commandTimeout().dividedBy(2);
    while (!fence.isDone() && !store.isClosed() && store.route().answersWithin(patience)) {
      fence.settled().join();
    }
  }

  /** Fences without waiting: if possible in the pipeline itself, ahead of the write. */
  void fenceInPipeline(List<KeyRange> keys, RedisConnection connection) {
    if (!direct || connection.isQueueing() || !Pipelines.areSupported(store.factory())) {
      fence(keys);
      return;
    }
    Deleter pipelined =
        new KeyDeleter(store, store.route()) {
          /** Nobody sees a refusal here, so one key must not take the other with it. */
          @Override
          protected CompletionStage<?> del(byte[]... leases) {
            for (byte[] lease : leases) {
              Pipelines.delete(store.factory(), connection, lease);
            }
            return completedFuture(true);
          }
        };
    cache.writes().fence(keys, pipelined, OpenLoad.grants());
  }
}
