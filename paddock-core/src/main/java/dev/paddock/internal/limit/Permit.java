/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.limit;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.store.CacheEvents;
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
 * One loader call's request for a permit of a {@link LoadLimiter}, and then its use of it. Its
 * fields belong to the limiter's serialized tasks.
 */
public final class Permit {
  public enum Outcome {
    GRANTED,
    /** No permit is free; {@link #GRANTED} may follow. */
    QUEUED,
    REFUSED
  }

  /** One key of the load, and who needs it. */
  public static final class Claim {
    final String key;
    final Set<Permit> lenders = new LinkedHashSet<>();
    boolean foreground;
    boolean nested;
    boolean connected;
    @Nullable Permit permit;

    /** Runs when a loader in another process waits for the key while it is queued here. */
    final Runnable giveWay;

    public Claim(StoreKey key, Runnable giveWay) {
      this.giveWay = giveWay;
      this.key = BlockedCalls.digest(key);
    }
  }

  public final LoadLimiter limiter;
  final List<Claim> claims;
  final Consumer<Outcome> listener;
  final String cache;
  final int maxQueued;
  final long startNanos;

  /** The permits of the loaders that wait for this load. */
  final Set<Permit> lenders = new LinkedHashSet<>();

  boolean foreground;
  boolean nested;

  /** Its load will run on a database connection that a waiting caller already holds. */
  boolean connected;

  /** Whether the store has answered a request for the reserved permit since it was queued. */
  boolean reserveAsked;

  /** It uses the reserved permit. */
  boolean reserved;

  /** Waits for {@code maxConcurrentLoads} first. */
  boolean parked;

  /** The queue length that it counts towards, once it has to wait. */
  @Nullable AtomicInteger counted;

  /** While it runs: the users of its permit, each borrowing from the one before. */
  @Nullable Deque<Permit> users;

  volatile boolean released;
  private volatile Environment.@Nullable Timer expiry;

  public Permit(
      LoadLimiter limiter,
      CacheConfiguration<?, ?> config,
      List<Claim> claims,
      Consumer<Outcome> listener) {
    this.limiter = limiter;
    this.cache = config.name();
    this.maxQueued = config.maxQueuedLoads();
    this.startNanos = limiter.engine.env().nanoTime();
    this.claims = claims;
    this.listener = listener;
  }

  /** The users of the first of some permits that is not lent already. */
  static @Nullable Deque<Permit> lendable(Collection<Permit> lenders) {
    for (Permit lender : lenders) {
      Deque<Permit> users = lender.users;
      if (users != null && users.peekLast() == lender) {

        return users;
      }
    }
    return null;
  }

  /** The permits of both lists that have not been released. */
  public static List<Permit> union(List<Permit> first, List<Permit> second) {
    if (second.isEmpty()) {
      return first;
    }
    Set<Permit> all = new LinkedHashSet<>(first);
    all.addAll(second);
    all.removeIf(permit -> permit.released);
    return List.copyOf(all);
  }

  /** Keeps a future that never completes from taking the permit away from the fleet for good. */
  public void expireIfForgotten(Duration maxLoadTime, CacheEvents events) {
    expiry =
        limiter.engine.schedule(
            () -> {
              events.loadLimitDegraded(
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
      Environment.Timer timer = expiry;
      if (timer != null) {
        timer.cancel();
      }
    }
  }
}
