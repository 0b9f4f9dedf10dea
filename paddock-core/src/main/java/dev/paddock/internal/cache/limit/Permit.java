/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A load's request for a permit of a {@link LoadLimiter}, and the permit once it is granted. Its
 * mutable, non-volatile fields are confined to the limiter's serialized tasks.
 */
public final class Permit {
  public enum Outcome {
    GRANTED,
    /** No permit is free; {@link #GRANTED} may follow. */
    QUEUED,
    REFUSED
  }

  /** One key of the load, with the priority and the permits of the calls that wait for it. */
  public static final class KeyDemand {
    final String keyDigest;
    final Set<Permit> borrowablePermits = new LinkedHashSet<>();
    boolean foreground;
    boolean hasWaitingLoader;
    boolean hasDbConnection;
    @Nullable Permit permit;

    /** Releases the queued load's lease. Runs if a loader in another process needs the key. */
    final Runnable yieldLease;

    public KeyDemand(StoreKey key, Runnable yieldLease) {
      this.yieldLease = yieldLease;
      this.keyDigest = BlockedCalls.digest(key);
    }
  }

  public final LoadLimiter limiter;
  final List<KeyDemand> demands;
  final Consumer<Outcome> listener;
  final String cacheName;
  final int maxQueued;
  final long startNanos;

  /** The permits of the loaders that wait for this load, which it may borrow. */
  final Set<Permit> borrowablePermits = new LinkedHashSet<>();

  boolean foreground;
  boolean awaitedByLoader;

  /** Whether the load will run on a database connection that a waiting caller already holds. */
  boolean hasDbConnection;

  /** Whether the store has answered a request for the reserved permit since this load queued. */
  boolean reserveRequestAnswered;

  boolean usesReservedPermit;

  /** Whether the load is still waiting for its {@code maxConcurrentLoads} permit. */
  boolean awaitsBulkhead;

  /** The queue length to decrement when this request leaves the queue; null if not counted. */
  @Nullable AtomicInteger queueLength;

  /** The requests of all loads that share this permit, outermost first; null unless it is held. */
  @Nullable Deque<Permit> sharingLoads;

  volatile boolean released;
  private volatile Environment.@Nullable Timer expiryTimer;

  public Permit(
      LoadLimiter limiter,
      CacheConfiguration<?, ?> config,
      List<KeyDemand> demands,
      Consumer<Outcome> listener) {
    this.limiter = limiter;
    this.cacheName = config.name();
    this.maxQueued = config.maxQueuedLoads();
    this.startNanos = limiter.engine.env().nanoTime();
    this.demands = demands;
    this.listener = listener;
  }

  /** Finds a held permit that no nested load is using, and returns its {@link #sharingLoads}. */
  static @Nullable Deque<Permit> findBorrowable(Collection<Permit> lenders) {
    for (Permit lender : lenders) {
      Deque<Permit> users = lender.sharingLoads;
      if (users != null && users.peekLast() == lender) {

        return users;
      }
    }
    return null;
  }

  /** Merges two lists without their released permits. If the second is empty, returns the first. */
  public static List<Permit> union(List<Permit> first, List<Permit> second) {
    if (second.isEmpty()) {
      return first;
    }
    Set<Permit> all = new LinkedHashSet<>(first);
    all.addAll(second);
    all.removeIf(permit -> permit.released);
    return List.copyOf(all);
  }

  /** Schedules the permit's release, in case an asynchronous load never completes. */
  public void scheduleExpiry(Duration maxLoadTime, CacheEvents events) {
    expiryTimer =
        limiter.engine.schedule(
            () -> {
              events.onLoadLimitDegraded(
                  limiter.limit.name(),
                  "took a permit back from an asynchronous load after three times maxLoadTime");
              release();
            },
            3 * maxLoadTime.toNanos());
  }

  /** Returns the permit or leaves the queue. Idempotent, and safe on any thread. */
  public void release() {
    if (!released) {
      released = true;
      limiter.release(this);
      Environment.Timer timer = expiryTimer;
      if (timer != null) {
        timer.cancel();
      }
    }
  }
}
