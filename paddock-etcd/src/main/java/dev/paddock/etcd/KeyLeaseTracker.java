/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import dev.paddock.spi.Environment;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tracks which etcd lease a held key is on, and how long the key must live. Thread-safe. */
final class KeyLeaseTracker {
  /*
   * A keep-alive always restores the full TTL of an etcd lease. To extend by any other duration,
   * the key moves to a new etcd lease. Two rules keep a move from cutting a concurrent extension
   * short:
   *
   * 1. Every extension is recorded before it is sent, and a move's TTL covers all recorded ones. A
   *    move applies only if the key is unchanged since it was read, so it cannot undo a later move.
   * 2. Until the latest move is known to have succeeded, every extension also moves the key. A
   *    keep-alive might go to the etcd lease that the key is about to leave.
   */

  record LeaseMove(long id, long ttlMillis) {}

  private final Environment environment;
  private final Object lock = new Object();
  private long etcdLeaseId;
  private long requestedTtlSeconds;
  private long mustLiveUntilNanos;
  private long lastStartedMoveId;
  private long lastCompletedMoveId;
  private boolean movesForbidden;

  KeyLeaseTracker(Environment environment, long etcdLeaseId, long leaseMillis) {
    this.environment = environment;
    this.etcdLeaseId = etcdLeaseId;
    this.requestedTtlSeconds = ceilSeconds(leaseMillis);
    this.mustLiveUntilNanos = environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(leaseMillis);
  }

  static long ceilSeconds(long millis) {
    return (millis + 999) / 1000;
  }

  /** Returns the etcd lease that the key was last known to be on. */
  long etcdLeaseId() {
    synchronized (lock) {
      return etcdLeaseId;
    }
  }

  /** Records an extension, and returns how many more milliseconds the key must live. */
  long recordExtension(long leaseMillis) {
    synchronized (lock) {
      long now = environment.nanoTime();
      long nanos = Math.max(mustLiveUntilNanos - now, TimeUnit.MILLISECONDS.toNanos(leaseMillis));
      mustLiveUntilNanos = now + nanos;
      return (nanos + 999_999) / 1_000_000;
    }
  }

  /** Returns the etcd lease to keep alive, or 0 if the key must move to a new etcd lease. */
  long leaseToKeepAlive(long leaseMillis) {
    synchronized (lock) {
      return lastCompletedMoveId == lastStartedMoveId
              && ceilSeconds(leaseMillis) == requestedTtlSeconds
          ? etcdLeaseId
          : 0;
    }
  }

  /**
   * Begins moving the key to a new etcd lease, or returns null after {@link #forbidMoves}. The
   * caller must read the key first. The move applies only if the key is unchanged since that read,
   * so it cannot undo a move that begins later.
   */
  @Nullable LeaseMove beginMove(long leaseMillis) {
    synchronized (lock) {
      return movesForbidden
          ? null
          : new LeaseMove(++lastStartedMoveId, recordExtension(leaseMillis));
    }
  }

  void completeMove(LeaseMove move, long newLease) {
    synchronized (lock) {
      if (move.id() == lastStartedMoveId) {
        lastCompletedMoveId = lastStartedMoveId;
        etcdLeaseId = newLease;
        requestedTtlSeconds = ceilSeconds(move.ttlMillis());
      }
    }
  }

  /**
   * Forbids further moves to a new etcd lease. A delayed release, as for {@code holdAtLeast}, sets
   * the key's final TTL, which an extension in progress must not overwrite.
   */
  void forbidMoves() {
    synchronized (lock) {
      movesForbidden = true;
    }
  }
}
