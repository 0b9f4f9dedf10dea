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

/** What this store knows of one of its own acquisitions, from the request to the release. */
final class Acquisition {
  /*
   * GRANTING -> WRITING -> HELD, or GRANTING -> STOPPED.
   *
   * GRANTING  the etcd lease was asked for; no key can exist.
   * WRITING   the key was asked for: it may exist, or may still come as long as the etcd lease lives.
   * HELD      the key is there.
   * STOPPED   given up before the key was asked for.
   */
  enum State {
    GRANTING,
    WRITING,
    HELD,
    STOPPED
  }

  private final ReentrantLock lock = new ReentrantLock();
  private State state = State.GRANTING;
  private @Nullable KeyTtl ttl;
  private long ttlSeconds;
  private long token;
  private final String holder;
  private final AtomicReference<Environment.Timer> expiry = new AtomicReference<>(() -> {});

  Acquisition(String holder) {
    this.holder = holder;
  }

  String holder() {
    return holder;
  }

  /** Replaces the timer that drops this acquisition from memory. */
  void expireBy(Environment.Timer timer) {
    expiry.getAndSet(timer).cancel();
  }

  /** Goes on to ask for the key; false if that is no longer wanted. */
  boolean write(KeyTtl granted, long seconds) {
    lock.lock();
    try {
      ttl = granted;
      ttlSeconds = seconds;
      if (state != State.GRANTING) {
        return false;
      }
      state = State.WRITING;
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** The key is there; the answer to who asked for it. */
  LeaseReply held(long createRevision, long validMillis) {
    lock.lock();
    try {
      token = createRevision;
      if (state == State.WRITING) {
        state = State.HELD;
      }
      return new LeaseReply(LeaseReply.Status.GRANTED, createRevision, validMillis);
    } finally {
      lock.unlock();
    }
  }

  /** Keeps the key from being asked for, if it has not been; tells in which state it was. */
  State stop() {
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

  /** Returns 0 before the etcd lease is granted. */
  long etcdLease() {
    KeyTtl known = ttl();
    return known == null ? 0 : known.etcdLease();
  }

  @Nullable KeyTtl ttl() {
    lock.lock();
    try {
      return ttl;
    } finally {
      lock.unlock();
    }
  }

  /** The TTL of the first etcd lease, which is part of the key's value. */
  long ttlSeconds() {
    lock.lock();
    try {
      return ttlSeconds;
    } finally {
      lock.unlock();
    }
  }

  long token() {
    lock.lock();
    try {
      return token;
    } finally {
      lock.unlock();
    }
  }
}
