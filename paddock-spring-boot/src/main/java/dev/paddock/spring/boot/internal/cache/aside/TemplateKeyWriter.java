/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import static dev.paddock.spring.boot.internal.cache.aside.BoundConnections.connectionHolder;
import static dev.paddock.spring.boot.internal.cache.aside.BoundConnections.isTransactionManaged;
import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.aside.KeyWriter;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.cache.transaction.CommitEvictions;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.cache.transaction.ThreadEvictions;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;

/**
 * Writes and deletes one key of a template, with the same calls as hand-written code.
 *
 * @param serializedKey serializes the key on demand, because few writes need it
 * @param leaseRevoker revokes the key's leases; null without an engine, as when Paddock is off
 */
record TemplateKeyWriter<K, V>(
    RedisTemplate<K, V> template,
    K key,
    Supplier<byte[]> serializedKey,
    @Nullable TemplateRevoker leaseRevoker)
    implements KeyWriter<V> {
  @Override
  public void write(V value, @Nullable Duration timeToLive) {
    OutboxDeliveries.await();
    CommitEvictions.onPut(serializedKey);
    if (timeToLive == null) {
      template.opsForValue().set(key, value);
    } else {
      template.opsForValue().set(key, value, timeToLive);
    }
  }

  @Override
  public void delete() {
    template.delete(key);
  }

  @Override
  @SuppressWarnings("unchecked") // All keys belong to this template.
  public void delete(List<KeyWriter<V>> keys) {
    template.delete(keys.stream().map(each -> ((TemplateKeyWriter<K, V>) each).key).toList());
  }

  @Override
  public void deleteMatching() {
    boolean plain = leaseRevoker != null && leaseRevoker.plainTemplateAndFactory();
    new PatternDeleter(template, plain, serializedKey)
        .deleteMatching(() -> isTransactionManaged(connectionHolder(template)));
  }

  @Override
  public Deleter deleter() {
    return revoker().newDeleter();
  }

  @Override
  public CompletableFuture<?> startBatch(Function<Deleter, CompletableFuture<?>> writes) {
    return revoker().newDeleter().batchDeletes(writes);
  }

  @Override
  public boolean canOverlapBatches() {
    FactoryRoute route = revoker().newDeleter().route;
    return revoker().plainTemplateAndFactory()
        && route.serverState().isCrossSlotAtomic()
        && FactoryTraits.sharesOneConnection(route.factory());
  }

  private TemplateRevoker revoker() {
    return requireNonNull(leaseRevoker);
  }

  @Override
  public void beforeDelete(List<KeyRange> ranges) {
    boolean repeatable =
        revoker().plainTemplateAndFactory()
            && !ranges.get(0).isPattern()
            && CurrentTransaction.isReadWrite();
    for (KeyRange range : ranges) {
      if (repeatable) {
        CommitEvictions.evictAgainLater(revoker(), range);
      } else {
        ThreadEvictions.add(range);
      }
    }
  }

  @Override
  public void beforeFill(byte[] value) {
    CommitEvictions.onFill(serializedKey, value);
  }

  @Override
  public void revokeInBackground(List<KeyRange> ranges) {
    if (CurrentTransaction.isReadWrite()) {
      CacheTransaction.getOrRegister().recordCacheAsideWrite();
    }
    CommitRevocations.revokeNowAndLater(revoker(), ranges);
  }

  @Override
  public boolean revokeIfReplayUnsafe(List<KeyRange> ranges, boolean revokes) {
    if (CurrentTransaction.isReadWrite()) {
      CacheTransaction.getOrRegister().recordCacheAsideWrite();
      ranges.forEach(range -> CommitRevocations.revokeAgainLater(revoker(), range));
    }
    Object holder = connectionHolder(template);
    if (holder == null && revoker().plainTemplateAndFactory()) {
      return false;
    }
    revoker().store().nearCaches().suspendForUnseenWrite(revoker().cache().name(), ranges);
    if (!revokes) {
      return true;
    }
    if (ranges.get(0).isPattern()) {
      revoker().revokeMatching(ranges.get(0));
      return true;
    }
    RedisCallback<Boolean> isDeferred =
        connection -> {
          boolean deferred = connection.isPipelined() || connection.isQueueing();
          // In a MULTI that Spring manages, the commit revokes the leases instead, before EXEC.
          if (deferred && !(connection.isQueueing() && isTransactionManaged(holder))) {
            revoker().revokeInPipeline(ranges, connection);
          }
          return deferred;
        };
    if (holder == null || !Boolean.TRUE.equals(template.execute(isDeferred, true))) {
      revoker().revokeLeases(ranges).whenSettled().join();
    }
    return true;
  }
}
