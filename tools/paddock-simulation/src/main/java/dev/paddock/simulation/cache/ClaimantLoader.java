/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import dev.paddock.AsyncLoader;
import dev.paddock.LoadContext;
import dev.paddock.internal.claim.Claimant;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A loader that describes its caller, as those of Paddock's own cache manager do. */
public record ClaimantLoader(Claimant claimant, AsyncLoader<String, String> delegate)
    implements AsyncLoader<String, String>, Claimant.Provider {
  @Override
  public CompletionStage<? extends @Nullable String> loadAsync(
      String key, LoadContext<String, String> context) throws Exception {
    return delegate.loadAsync(key, context);
  }
}
