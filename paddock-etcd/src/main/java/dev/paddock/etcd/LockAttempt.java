/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseReply;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The in-memory state of one attempt to acquire a lock, from its request to its release. */
final class LockAttempt {
  enum State {
    AWAITING_LEASE,
    /** The put of the lock's key was sent, and can take effect until its etcd lease ends. */
    WRITING_KEY,
    HELD,
    /** The attempt ended before etcd granted a lease, so the lock's key is never written. */
    ABANDONED
  }

  private final Object lock = new Object();
  private State state = State.AWAITING_LEASE;
  private @Nullable KeyLeaseTracker leaseTracker;
  private long initialTtlSeconds;
  private long fencingToken;
  private final String holderLabel;
  private final AtomicReference<Environment.Timer> forgetTimer = new AtomicReference<>(() -> {});

  LockAttempt(String holderLabel) {
    this.holderLabel = holderLabel;
  }

  String holderLabel() {
    return holderLabel;
  }

  void replaceRemovalTimer(Environment.Timer timer) {
    forgetTimer.getAndSet(timer).cancel();
  }

  /** Records the granted etcd lease. Returns false if the attempt has been abandoned. */
  boolean tryBeginKeyWrite(KeyLeaseTracker tracker, long seconds) {
    synchronized (lock) {
      leaseTracker = tracker;
      initialTtlSeconds = seconds;
      if (state != State.AWAITING_LEASE) {
        return false;
      }
      state = State.WRITING_KEY;
      return true;
    }
  }

  LeaseReply markHeld(long createRevision, long validMillis) {
    synchronized (lock) {
      fencingToken = createRevision;
      if (state == State.WRITING_KEY) {
        state = State.HELD;
      }
      return new LeaseReply(LeaseReply.Status.GRANTED, createRevision, validMillis);
    }
  }

  /** Cancels the write of the lock's key if it is still unsent. Returns the previous state. */
  State abandonIfUnsent() {
    synchronized (lock) {
      State before = state;
      if (before == State.AWAITING_LEASE) {
        state = State.ABANDONED;
      }
      return before;
    }
  }

  long etcdLeaseId() {
    KeyLeaseTracker known = leaseTracker();
    return known == null ? 0 : known.etcdLeaseId();
  }

  @Nullable KeyLeaseTracker leaseTracker() {
    synchronized (lock) {
      return leaseTracker;
    }
  }

  /** Returns the first etcd lease's TTL, which a release needs to rebuild the key's value. */
  long initialTtlSeconds() {
    synchronized (lock) {
      return initialTtlSeconds;
    }
  }

  long fencingToken() {
    synchronized (lock) {
      return fencingToken;
    }
  }
}
