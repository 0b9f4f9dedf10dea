/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.bulk;

import dev.paddock.LoadContext;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.spi.StoreKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One key's load, as its batch sees it. Every {@link LoadContext} of the engine is one. */
public interface BatchMember<K, V> extends LoadContext<K, V> {
  /** The key's side of its batch's request for a fleet-wide permit. Safe on any thread. */
  interface Permits {
    /** Returns null if the cache has no fleet-wide limit. */
    Permit.@Nullable KeyDemand demand();

    /** Records that the batch is requesting its permit, and how the key can leave the batch. */
    void onBatchPermitRequested(Runnable leave);

    void onBatchPermitOutcome(Permit.Outcome outcome);
  }

  StoreKey storeKey();

  /** Returns null if the load skips the cache. */
  @Nullable Permits permits();

  /** Returns the permits that the loader's own cache calls may borrow. */
  List<Permit> borrowablePermits();

  /** Hands the load of a claim to its caller. */
  void grantToCaller();

  /** Ends the load without a result, so that another caller or a retry can load the key. */
  void cancel();
}
