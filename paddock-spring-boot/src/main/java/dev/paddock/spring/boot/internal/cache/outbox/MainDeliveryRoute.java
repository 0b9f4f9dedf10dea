/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.util.Objects.requireNonNullElse;

import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.jdbc.internal.DeliveryRoute;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

final class MainDeliveryRoute implements DeliveryRoute {

  private final ChangeLogClient changeLog;
  private final @Nullable AdoptedStore adoptedStore;
  private final @Nullable SpareDelivery spareDelivery;
  private final @Nullable ScriptlessDelivery scriptlessDelivery;
  private final DeliveryGate gate;

  /**
   * A copy of this route for the relay, which treats each delivery as a retry. Null in the copy.
   */
  private final @Nullable MainDeliveryRoute relayRoute;

  MainDeliveryRoute(
      ChangeLogClient changeLog,
      @Nullable AdoptedStore adoptedStore,
      @Nullable SpareDelivery spareDelivery,
      DeliveryGate gate) {
    this.gate = gate;
    this.changeLog = changeLog;
    this.adoptedStore = adoptedStore;
    this.spareDelivery = spareDelivery;
    this.scriptlessDelivery = adoptedStore == null ? null : new ScriptlessDelivery(adoptedStore);
    this.relayRoute = new MainDeliveryRoute(this);
  }

  private MainDeliveryRoute(MainDeliveryRoute main) {
    this.gate = main.gate;
    this.changeLog = main.changeLog;
    this.adoptedStore = main.adoptedStore;
    this.spareDelivery = main.spareDelivery;
    this.scriptlessDelivery = main.scriptlessDelivery;
    this.relayRoute = null;
  }

  @Override
  public Invalidator invalidator() {
    return changeLog.invalidator();
  }

  /** Always returns true with a custom cache writer, which may store a key on any shard. */
  @Override
  public boolean spansShards(byte[] custom) {
    return adoptedStore == null
        || WriterRegistry.of(adoptedStore).hasCustomWriter()
        || AdoptedRow.fromPayload(custom).range().isPattern();
  }

  @Override
  public CompletionStage<Generation> generationWithFallback(
      CompletionStage<Generation> byInvalidator) {
    return scriptlessDelivery == null
        ? byInvalidator
        : scriptlessDelivery.fallBackToInfo(byInvalidator);
  }

  @Override
  public CompletionStage<?> send(Invalidation invalidation) {
    return thenDropNearCopies(
        invalidation,
        scriptlessDelivery != null && scriptlessDelivery.areScriptsRefused()
            ? scriptlessDelivery.evict(invalidation.subject())
            : invalidator().send(invalidation));
  }

  private CompletionStage<?> thenDropNearCopies(Invalidation key, CompletionStage<?> eviction) {
    AdoptedStore store = adoptedStore;
    return store == null
        ? eviction
        : eviction.whenComplete((done, failure) -> store.nearCaches().drop(key.subject()));
  }

  @Override
  public CompletionStage<?> logChange(
      Invalidation invalidation, byte @Nullable [] custom, long writer) {
    return changeLog.logChange(invalidation, custom, writer);
  }

  @Override
  public CompletionStage<?> sendAfterLogging(Invalidation invalidation) {
    return thenDropNearCopies(
        invalidation, changeLog.sendInvalidation(invalidation, () -> send(invalidation)));
  }

  @Override
  public void deliver(String cache, byte[] payload) {
    if (adoptedStore == null) {
      throw new IllegalStateException("this outbox has no adopted caches");
    }
    AdoptedRow row = AdoptedRow.fromPayload(payload);
    try {
      if (relayRoute == null) {
        row.deliverAgain(adoptedStore);
      } else {
        row.deliver(adoptedStore);
      }
    } finally {
      adoptedStore.nearCaches().drop(row.range());
    }
  }

  @Override
  public byte @Nullable [] replacementPayload(Invalidation invalidation, byte @Nullable [] custom) {
    return adoptedStore == null
        ? null
        : PutTracker.payloadKeepingPuts(adoptedStore, invalidation, custom);
  }

  @Override
  public boolean hasPutsAfterClear() {
    OutboxRows rows = OutboxRows.currentIfWritable();
    return rows != null && rows.puts.hasPutsAfterClear();
  }

  @Override
  public CompletableFuture<Integer> runUnlessStopped(Supplier<CompletableFuture<Integer>> batch) {
    return gate.runUnlessStopped(batch);
  }

  @Override
  public boolean isStopped() {
    return gate.isStopped();
  }

  @Override
  public DeliveryRoute forRelay() {
    return spareDelivery != null && spareDelivery.activateIfNeeded()
        ? spareDelivery
        : requireNonNullElse(relayRoute, this);
  }
}
