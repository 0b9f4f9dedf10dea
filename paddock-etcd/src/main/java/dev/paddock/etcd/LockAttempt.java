/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseReply;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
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

  private final ReentrantLock lock = new ReentrantLock();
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
    lock.lock();
    try {
      leaseTracker = tracker;
      initialTtlSeconds = seconds;
      if (state != State.AWAITING_LEASE) {
        return false;
      }
      state = State.WRITING_KEY;
      return true;
    } finally {
      lock.unlock();
    }
  }

  LeaseReply markHeld(long createRevision, long validMillis) {
    lock.lock();
    try {
      fencingToken = createRevision;
      if (state == State.WRITING_KEY) {
        state = State.HELD;
      }
      return new LeaseReply(LeaseReply.Status.GRANTED, createRevision, validMillis);
    } finally {
      lock.unlock();
    }
  }

  /** Cancels the write of the lock's key if it is still unsent. Returns the previous state. */
  State abandonIfUnsent() {
    lock.lock();
    try {
      State before = state;
      if (before == State.AWAITING_LEASE) {
        state = State.ABANDONED;
      }
      return before;
    } finally {
      lock.unlock();
    }
  }

  long etcdLeaseId() {
    KeyLeaseTracker known = leaseTracker();
    return known == null ? 0 : known.etcdLeaseId();
  }

  @Nullable KeyLeaseTracker leaseTracker() {
    lock.lock();
    try {
      return leaseTracker;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the first etcd lease's TTL, which a release needs to rebuild the key's value. */
  long initialTtlSeconds() {
    lock.lock();
    try {
      return initialTtlSeconds;
    } finally {
      lock.unlock();
    }
  }

  long fencingToken() {
    lock.lock();
    try {
      return fencingToken;
    } finally {
      lock.unlock();
    }
  }
}
