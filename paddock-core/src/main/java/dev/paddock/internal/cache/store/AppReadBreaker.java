/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.internal.MemoryShortage;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports one of the application's own reads to the circuit breaker and to the cache's health. */
public final class AppReadBreaker implements ReadCircuitBreaker {
  private final EngineContext engine;
  private final CircuitBreaker breaker;
  private final String cache;
  private final Supplier<StoreKey> key;
  private final CircuitBreaker.AppShardId shard;

  public AppReadBreaker(EngineContext engine, String cache, Supplier<StoreKey> key, int shard) {
    this.engine = engine;
    this.breaker = engine.gateway().breaker;
    this.cache = cache;
    this.key = key;
    this.shard = new CircuitBreaker.AppShardId(shard);
  }

  @Override
  public @Nullable Throwable lastTimeoutIfOpen() {
    return breaker.lastTimeoutIfOpen(shard);
  }

  @Override
  public void onReadErrorIgnored() {
    breaker.onReadErrorIgnored(shard, cache);
  }

  @Override
  public boolean callersIgnoreReadErrors() {
    return breaker.callersIgnoreReadErrors(shard, cache);
  }

  @Override
  public void recordReply() {
    if (breaker.hasTimeouts(shard)) {
      breaker.closeCircuit(shard, cache, key.get());
    }
    if (!engine.problems().isEmpty()) {
      engine.gateway().health.recordReply(cache, key.get(), null);
    }
  }

  @Override
  public void recordFailure(Throwable failure) {
    // Report only the class, because the exception's message may contain keys and values.
    String cause = "the application's read failed with " + failure.getClass().getName();
    if (RedisError.of(failure).isDenial()) {
      cause += " (NOPERM)";
    }
    cause = MemoryShortage.explain(cause, failure);
    engine
        .gateway()
        .reportFailure(cache, "GET", key.get(), null, StoreFailures.noEffect(cause), false);
  }

  @Override
  public void recordTimeout(Throwable failure, Supplier<CompletableFuture<Boolean>> probe) {
    recordFailure(failure);
    breaker.recordAppTimeout(shard, cache, key.get(), failure, probe);
  }
}
