/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.spi.Environment;
import dev.paddock.spi.LossWatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The in-memory state of one attempt to acquire a lock, from its request to its release. */
final class Acquisition {
  /*
   * An acquisition can be released or lost while its request is still in progress. Once it has been
   * released or lost, or has expired, no late reply can mark it as held or extend it.
   *
   * Nodes have no TTL, so a local timer deletes the node when the lease time is up. The timer
   * starts when the reply arrives, but the holder starts counting before it sends the request. The
   * holder therefore considers the lease expired before the node is deleted.
   */
  private final String lockName;
  private final String owner;
  private final Session session;
  private final Environment environment;
  private final Runnable onExpiry;
  private final Object lock = new Object();
  private final List<Consumer<LossWatch.Signal>> lossWatchers = new ArrayList<>();
  private final AtomicBoolean releaseRetryScheduled = new AtomicBoolean();
  private boolean held;
  private boolean hasEnded;
  private long token;
  private long expiresAtNanos;
  private Environment.@Nullable Timer expiryTimer;
  private @Nullable CompletableFuture<Boolean> latestRelease;

  Acquisition(
      String lockName,
      String owner,
      Session session,
      Environment environment,
      Consumer<Acquisition> onExpiry) {
    this.lockName = lockName;
    this.owner = owner;
    this.session = session;
    this.environment = environment;
    this.onExpiry = () -> onExpiry.accept(this);
  }

  AtomicBoolean releaseRetryScheduled() {
    return releaseRetryScheduled;
  }

  String lockName() {
    return lockName;
  }

  String owner() {
    return owner;
  }

  Session session() {
    return session;
  }

  long token() {
    synchronized (lock) {
      return token;
    }
  }

  /** Records that the node was created. Returns false if this acquisition has already ended. */
  boolean markHeld(long czxid, long leaseMillis) {
    synchronized (lock) {
      if (hasEnded) {
        return false;
      }
      held = true;
      token = czxid;
      expiresAtNanos = environment.nanoTime() + leaseMillis * 1_000_000L;
      scheduleExpiry();
      return true;
    }
  }

  /** Postpones the expiry, and never brings it forward. Returns false if the lease has ended. */
  boolean extend(long leaseMillis) {
    synchronized (lock) {
      if (hasEnded) {
        return false;
      }
      long end = environment.nanoTime() + leaseMillis * 1_000_000L;
      if (end - expiresAtNanos > 0) {
        expiresAtNanos = end;
      }
      return true;
    }
  }

  private void scheduleExpiry() {
    try {
      expiryTimer =
          environment.schedule(this::onExpiryTimer, expiresAtNanos - environment.nanoTime());
    } catch (RejectedExecutionException e) {
      // Skip the expiry timer during shutdown. Closing the store cleans up held leases.
      expiryTimer = null;
    }
  }

  private void onExpiryTimer() {
    synchronized (lock) {
      if (hasEnded) {
        return;
      }
      if (expiresAtNanos - environment.nanoTime() > 0) {
        scheduleExpiry();
        return;
      }
      hasEnded = true;
    }
    onExpiry.run();
  }

  void markEnded() {
    synchronized (lock) {
      hasEnded = true;
      if (expiryTimer != null) {
        expiryTimer.cancel();
        expiryTimer = null;
      }
    }
  }

  /** Returns the time until the lease expires, or 0 if it is not held. */
  long remainingNanos() {
    synchronized (lock) {
      return held && !hasEnded ? Math.max(0, expiresAtNanos - environment.nanoTime()) : 0;
    }
  }

  /**
   * If a release is running or has succeeded, returns its future. Otherwise returns {@code
   * newRelease}, and the caller must perform the release. If two releases overlapped, both could
   * pass the owner check, and the slower one could then delete the next holder's node.
   */
  CompletableFuture<Boolean> startOrJoinRelease(CompletableFuture<Boolean> newRelease) {
    synchronized (lock) {
      if (latestRelease == null || latestRelease.isCompletedExceptionally()) {
        latestRelease = newRelease;
      }
      return latestRelease;
    }
  }

  void addWatcher(Consumer<LossWatch.Signal> watcher) {
    synchronized (lock) {
      lossWatchers.add(watcher);
    }
  }

  void removeWatcher(Consumer<LossWatch.Signal> watcher) {
    synchronized (lock) {
      lossWatchers.remove(watcher);
    }
  }

  void notifyWatchers(LossWatch.Signal signal) {
    List<Consumer<LossWatch.Signal>> snapshot;
    synchronized (lock) {
      snapshot = List.copyOf(lossWatchers);
    }
    snapshot.forEach(watcher -> watcher.accept(signal));
  }
}
