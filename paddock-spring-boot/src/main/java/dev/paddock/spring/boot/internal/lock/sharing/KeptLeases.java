/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.LeaseLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;

/**
 * The locks that one transaction keeps until it has completed, so that their next holder sees what
 * {@code @Leased} methods have written in it. Later calls reuse these locks, even while the
 * transaction is suspended. They would otherwise wait for a transaction that cannot end before they
 * do. Thread-safe.
 *
 * <p>Each subclass is the synchronization for one kind of transaction, blocking or reactive.
 */
public abstract class KeptLeases implements Ordered {
  /** Each kept lock is renewed, so an import's locks would crowd out its own and others' work. */
  private static final int MAX_KEPT = 50_000;

  // Guarded by this. A name can have several leases, if the earlier ones were lost.
  private final List<KeptLease> all = new ArrayList<>();
  private final Map<String, KeptLease> latestByName = new HashMap<>();
  private boolean completed;

  /** Returns the lease that one of the transactions keeps, unless it was lost. */
  static @Nullable KeptLease find(
      List<? extends KeptLeases> transactions, LeaseLock lock, String name) {
    for (KeptLeases transaction : transactions) {
      KeptLease kept = transaction.latest(name);
      if (kept != null && kept.isValidFor(lock, name)) {
        return kept;
      }
    }
    return null;
  }

  private synchronized @Nullable KeptLease latest(String name) {
    return completed ? null : latestByName.get(name);
  }

  /**
   * Keeps a call's leases, unless the transaction has completed. If they would exceed the limit,
   * keeps none of them and returns false.
   */
  public final synchronized boolean tryKeep(List<SharedLease> leases, Duration minimumHold) {
    if (all.size() + leases.size() > MAX_KEPT) {
      return false;
    }
    for (SharedLease lease : leases) {
      if (!completed && lease.tryAddReference()) {
        KeptLease kept = new KeptLease(lease, minimumHold);
        all.add(kept);
        latestByName.put(lease.lease.name(), kept);
      }
    }
    return true;
  }

  public static IllegalStateException newLimitException(String name) {
    return new IllegalStateException(
        ("The @Leased call for \""
                + name
                + "\" was not run, because its transaction would keep more than ")
            + (MAX_KEPT + " locks. Commit in smaller batches."));
  }

  final synchronized boolean isCompleted() {
    return completed;
  }

  /** Releases the leases, once. The future may complete on the store's I/O thread. */
  final CompletableFuture<?> releaseAll() {
    List<KeptLease> leases;
    synchronized (this) {
      leases = completed ? List.of() : List.copyOf(all);
      completed = true;
    }
    return CompletableFuture.allOf(
        leases.stream().map(KeptLease::release).toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Releases after the transaction's cache writes, so that the next holder reads no old value, and
   * before its event listeners, which may hand work to a thread that needs the lock.
   */
  @Override
  public final int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE + 2_000;
  }
}
