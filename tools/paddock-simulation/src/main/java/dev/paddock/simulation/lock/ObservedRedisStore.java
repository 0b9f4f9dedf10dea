/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.LeaseInspection;
import dev.paddock.internal.lock.LeaseRetention;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.LeaseExpiry;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A Redis store that reports the owner of each request and renewal as it is sent. This class lacks
 * {@link LeaseRetention}, like an older version's store, and {@link Retaining} adds it.
 */
class ObservedRedisStore implements LeaseStore, LeaseExpiry {
  final RedisLeaseStore store;
  final Consumer<String> onAcquire;
  final Consumer<String> onRenewal;

  ObservedRedisStore(
      RedisLeaseStore store, Consumer<String> onAcquire, Consumer<String> onRenewal) {
    this.store = store;
    this.onAcquire = onAcquire;
    this.onRenewal = onRenewal;
  }

  static final class Retaining extends ObservedRedisStore implements LeaseRetention {
    Retaining(RedisLeaseStore store, Consumer<String> onAcquire, Consumer<String> onRenewal) {
      super(store, onAcquire, onRenewal);
    }

    @Override
    public CompletionStage<LeaseReply> acquireAfterOutage(LeaseRequest request) {
      onAcquire.accept(request.owner());
      return store.acquireAfterOutage(request);
    }

    @Override
    public CompletionStage<LeaseExtension> extendAndRetain(
        String name, String owner, long leaseMillis, long retainMillis, long countdownMillis) {
      onRenewal.accept(owner);
      return store.extendAndRetain(name, owner, leaseMillis, retainMillis, countdownMillis);
    }
  }

  @Override
  public CompletionStage<LeaseReply> acquire(LeaseRequest request) {
    onAcquire.accept(request.owner());
    return store.acquire(request);
  }

  @Override
  public CompletionStage<LeaseExtension> extend(
      String name, String owner, long token, long leaseMillis) {
    onRenewal.accept(owner);
    return store.extend(name, owner, token, leaseMillis);
  }

  @Override
  public CompletionStage<Boolean> release(String name, String owner) {
    return store.release(name, owner);
  }

  @Override
  public CompletionStage<Boolean> expireAfter(String name, String owner, long millis) {
    return store.expireAfter(name, owner, millis);
  }

  @Override
  public HintSubscription subscribe(String name, Runnable onHint) {
    return store.subscribe(name, onHint);
  }

  @Override
  public CompletionStage<LeaseInspection> inspect(String name) {
    return store.inspect(name);
  }

  @Override
  public String kind() {
    return store.kind();
  }

  @Override
  public Duration leaseTimeMin() {
    return store.leaseTimeMin();
  }

  @Override
  public Duration leaseTimeMax() {
    return store.leaseTimeMax();
  }

  @Override
  public boolean inOrder() {
    return store.inOrder();
  }

  @Override
  public boolean handsOver() {
    return store.handsOver();
  }

  @Override
  public void close() {
    store.close();
  }
}
