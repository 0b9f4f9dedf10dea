/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.WriteSequencer.Pending;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.transaction.CommitEvictions;
import dev.paddock.spring.boot.internal.redis.PipelinedDeletes;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.springframework.data.redis.connection.RedisConnection;

/**
 * Revokes the leases of the keys that a template writes, so running loads cannot store old values.
 *
 * <p>A write in a pipeline or MULTI does not wait for its revocation. Waiting would cost a round
 * trip per key, or half a timeout if the connection pool is exhausted. The revocation still
 * precedes the write in two cases. A plain template on Lettuce or Jedis sends it in the same
 * pipeline, because only the same connection guarantees the order. A Spring transaction sends it at
 * the commit, before EXEC.
 *
 * <p>The revocation runs in the background for other pipelines, and for the application's own
 * MULTI, where an extra command would change the reply of EXEC. Another process can then store a
 * value between the write and the revocation, as it could without Paddock.
 */
record TemplateRevoker(AdoptedStore store, AdoptedCache cache, boolean plainTemplateAndFactory)
    implements CommitEvictions.Evictor {

  @Override
  public WriteSequencer sequencer() {
    return cache.writeSequencer();
  }

  @Override
  public List<Grant> ownGrants(Collection<KeyRange> keys) {
    return ActiveLoad.grantsOfCurrentThread();
  }

  @Override
  public TemplateDeleter newDeleter() {
    return new TemplateDeleter(store, plainTemplateAndFactory);
  }

  @Override
  public Pending revokeLeases(Collection<KeyRange> keys) {
    return sequencer().revokeLeases(keys, newDeleter(), ownGrants(keys));
  }

  /** Revokes the leases that match a pattern, waiting as long as Redis keeps responding. */
  void revokeMatching(KeyRange pattern) {
    Pending pending = revokeLeases(List.of(pattern));
    Duration pingTimeout = store.commandTimeout().dividedBy(2);
    while (!pending.isDone() && !store.isClosed() && store.route().answersPingWithin(pingTimeout)) {
      pending.whenSettled().join();
    }
  }

  /** Revokes leases without waiting, if possible in the caller's pipeline ahead of its write. */
  void revokeInPipeline(List<KeyRange> keys, RedisConnection connection) {
    if (!plainTemplateAndFactory
        || connection.isQueueing()
        || !PipelinedDeletes.areSupported(store.factory())) {
      revokeLeases(keys);
      return;
    }
    Deleter pipelined =
        new KeyDeleter(store, store.route()) {
          @Override
          protected CompletionStage<?> markAndDelete(int marks, byte[]... leases) {
            return del(leases);
          }

          // Sends one DEL per lease, because a refused multi-key DEL would go unnoticed here.
          @Override
          protected CompletionStage<?> del(byte[]... leases) {
            for (byte[] lease : leases) {
              PipelinedDeletes.delete(store.factory(), connection, lease);
            }
            return completedFuture(true);
          }
        };
    cache.writeSequencer().revokeLeases(keys, pipelined, ActiveLoad.grantsOfCurrentThread());
  }
}
