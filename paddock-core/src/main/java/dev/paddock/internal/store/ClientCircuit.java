/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.store;

import dev.paddock.StoreException;
import dev.paddock.internal.claim.Circuit;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports one of the application's own reads to the circuit breaker and to the cache's health. */
public final class ClientCircuit implements Circuit {
  private final EngineContext engine;
  private final Breaker breaker;
  private final String cache;
  private final Supplier<StoreKey> key;
  private final Breaker.ClientShard shard;

  public ClientCircuit(EngineContext engine, String cache, Supplier<StoreKey> key, int shard) {
    this.engine = engine;
    this.breaker = engine.gateway().breaker;
    this.cache = cache;
    this.key = key;
    this.shard = new Breaker.ClientShard(shard);
  }

  @Override
  public @Nullable Throwable openedBy() {
    return breaker.openedBy(shard);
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
  public void answered() {
    if (breaker.hasTimeouts(shard)) {
      breaker.close(shard, cache, key.get());
    }
    if (!engine.problems().isEmpty()) {
      engine.gateway().health.answered(cache, key.get(), null);
    }
  }

  @Override
  public void failed(Throwable failure) {
    // Report only the class, because the exception's message may contain keys and values.
    String cause = "the application's read failed with " + failure.getClass().getName();
    engine
        .gateway()
        .fail(cache, "GET", key.get(), null, new StoreException(cause, null, false), false);
  }

  @Override
  public void timedOut(Throwable failure, Supplier<CompletableFuture<Boolean>> probe) {
    failed(failure);
    breaker.clientTimedOut(shard, cache, key.get(), failure, probe);
  }
}
