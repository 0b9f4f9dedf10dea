/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Marks a store that uses the application's connection, and must send nothing until it is needed.
 * With {@code startWithoutStore}, the first command or {@link #openNow} opens the store in the
 * background. Commands wait until that attempt has ended.
 */
public final class LazyStoreFactory implements StoreFactory {
  private final StoreFactory factory;
  private volatile Supplier<CompletableFuture<?>> opener =
      () -> CompletableFuture.completedFuture(true);

  public LazyStoreFactory(StoreFactory factory) {
    this.factory = factory;
  }

  @Override
  public FillStore open(Environment environment, StoreOptions options) {
    return factory.open(environment, options);
  }

  public void setOpener(Supplier<CompletableFuture<?>> opener) {
    this.opener = opener;
  }

  /** Starts opening the store if necessary. The result completes when the first attempt ends. */
  public CompletableFuture<?> openNow() {
    return opener.get();
  }
}
