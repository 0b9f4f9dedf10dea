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
final class Acquisition {
  enum State {
    GRANTING,
    /** The put has been sent. It can take effect for as long as the etcd lease lives. */
    WRITING,
    HELD,
    /** The attempt ended while it awaited its etcd lease, so no put is sent. */
    STOPPED
  }

  private final ReentrantLock lock = new ReentrantLock();
  private State state = State.GRANTING;
  private @Nullable KeyTtl keyTtl;
  private long initialTtlSeconds;
  private long fencingToken;
  private final String holder;
  private final AtomicReference<Environment.Timer> removalTimer = new AtomicReference<>(() -> {});

  Acquisition(String holder) {
    this.holder = holder;
  }

  String holder() {
    return holder;
  }

  void replaceRemovalTimer(Environment.Timer timer) {
    removalTimer.getAndSet(timer).cancel();
  }

  /** Records the new etcd lease. Returns false if the attempt was already abandoned. */
  boolean tryBeginKeyWrite(KeyTtl granted, long seconds) {
    lock.lock();
    try {
      keyTtl = granted;
      initialTtlSeconds = seconds;
      if (state != State.GRANTING) {
        return false;
      }
      state = State.WRITING;
      return true;
    } finally {
      lock.unlock();
    }
  }

  LeaseReply markHeld(long createRevision, long validMillis) {
    lock.lock();
    try {
      fencingToken = createRevision;
      if (state == State.WRITING) {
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
      if (before == State.GRANTING) {
        state = State.STOPPED;
      }
      return before;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the ID of the key's etcd lease, or 0 if etcd has not granted one yet. */
  long etcdLeaseId() {
    KeyTtl known = keyTtl();
    return known == null ? 0 : known.etcdLeaseId();
  }

  @Nullable KeyTtl keyTtl() {
    lock.lock();
    try {
      return keyTtl;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the TTL of the first etcd lease, which is part of the key's value. */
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
