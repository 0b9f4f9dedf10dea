/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import java.util.concurrent.locks.ReentrantLock;

/**
 * A lock that is held only to update state in memory, never during I/O or user code, so an event
 * loop may take it. It is a class of its own so that BlockHound can tell it from other locks.
 */
public final class ShortLock {
  private final ReentrantLock lock = new ReentrantLock();

  public ShortLock() {}

  @SuppressWarnings("LockNotBeforeTry")
  public void lock() {
    lock.lock();
  }

  public void unlock() {
    lock.unlock();
  }
}
