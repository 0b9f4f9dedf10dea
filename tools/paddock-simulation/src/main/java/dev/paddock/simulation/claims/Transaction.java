/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.simulation.world.Scheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

public final class Transaction {
  public enum Change {
    NONE,
    /** Changes the row, and evicts its key through the cache. */
    EVICTS,
    /** Changes the row, and deletes its key with a plain {@code DEL} that Paddock does not see. */
    DELETES,
    /** Like {@link #DELETES}, but on the application's own client, which Paddock watches. */
    DELETES_ON_OWN_CLIENT,
    /** Like {@link #EVICTS}, but outside Spring's transactions, so Paddock misses its end. */
    EVICTS_UNMANAGED
  }

  /**
   * The planned behavior of a transaction, generated from the seed.
   *
   * @param defersPuts whether its puts wait for the commit
   * @param pauseNanos the time before each read that follows a change
   * @param endDelayNanos the time from its last read to its end
   */
  public record Behavior(
      Change change,
      boolean mayWrite,
      boolean defersPuts,
      long pauseNanos,
      long endDelayNanos,
      boolean commits) {}

  public final Behavior behavior;

  /** Completes with true on commit, and with false on rollback. */
  public final CompletableFuture<Boolean> committed = new CompletableFuture<>();

  /** The uncommitted row versions by key, which only this transaction's queries see. */
  public final Map<String, Integer> changes = new HashMap<>();

  /** The keys that it has stored, whose evictions the commit does not repeat. */
  public final Set<String> storedKeys = new HashSet<>();

  /** The keys whose puts wait for the commit. */
  public final Set<String> deferredKeys = new HashSet<>();

  /** The leases of the deferred puts. They stay valid when this transaction revokes leases. */
  public final List<Grant> deferredGrants = new ArrayList<>();

  public final Map<String, Supplier<CompletableFuture<?>>> rollbackSteps = new TreeMap<>();

  public long changedAt = Scheduler.NEVER;
  public long endedAt = Scheduler.NEVER;

  public Transaction(Behavior behavior) {
    this.behavior = behavior;
  }

  /** Returns whether Paddock knows that this transaction has evicted the key. */
  public boolean hasEvicted(String key) {
    return (behavior.change == Change.EVICTS || behavior.change == Change.DELETES_ON_OWN_CLIENT)
        && changes.containsKey(key);
  }
}
