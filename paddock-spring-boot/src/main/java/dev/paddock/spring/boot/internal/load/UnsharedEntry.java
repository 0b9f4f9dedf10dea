/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import dev.paddock.internal.claim.Claimant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A key of an adopted cache that the engine cannot load, as in an outage. Each caller runs the
 * method within the load limit, and then Spring's put unless that could overtake another write.
 */
public final class UnsharedEntry implements ProtectedEntry {
  private final dev.paddock.Cache<?, ?> engine;
  private final boolean stores;
  private volatile Runnable put = () -> {};

  public UnsharedEntry(dev.paddock.Cache<?, ?> engine, boolean stores) {
    this.engine = engine;
    this.stores = stores;
  }

  @Override
  public Object id() {
    return this;
  }

  @Override
  public dev.paddock.Cache<?, ?> engine() {
    return engine;
  }

  @Override
  public @Nullable Object get(Supplier<@Nullable Object> loader, Claimant claimant) {
    Object value = Permits.<@Nullable Object>call(engine, loader);
    put.run();
    return value;
  }

  @Override
  public CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader, Claimant claimant) {
    return Permits.start(engine, loader)
        .thenApply(
            value -> {
              put.run();
              return value;
            });
  }

  /** The put runs after the permit is returned, because it may wait for a Redis timeout. */
  @Override
  public void store(Runnable put) {
    this.put = stores ? put : () -> {};
  }

  @Override
  public byte @Nullable [] snapshot(Object value) {
    return null;
  }

  @Override
  public @Nullable Object restore(byte[] snapshot) {
    return null;
  }
}
