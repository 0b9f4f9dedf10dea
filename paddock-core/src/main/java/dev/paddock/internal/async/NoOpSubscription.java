/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import dev.paddock.spi.HintSubscription;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A subscription that never becomes active, for a store that is closed or not connected. */
public enum NoOpSubscription implements HintSubscription {
  INSTANCE;

  @Override
  public CompletionStage<Boolean> ready() {
    return CompletableFuture.completedFuture(false);
  }

  @Override
  public void close() {}
}
