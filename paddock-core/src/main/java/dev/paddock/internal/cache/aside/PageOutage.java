/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

/**
 * Says whether one {@code getAll} has met an outage. It then sends no more commands of the kind
 * that failed, so its caller waits for one timeout, and not for one for each key. Reads and writes
 * count separately, because a Redis that is full or read-only still answers reads. Thread-safe.
 */
public final class PageOutage {
  private volatile boolean skipsReads;
  private volatile boolean skipsWrites;
  private volatile boolean bypassesCache;

  public void onReadFailed() {
    skipsReads = true;
  }

  public void onWriteFailed() {
    skipsWrites = true;
  }

  /** Records that the application's error handler has ignored an outage of an unprotected cache. */
  public void onUnprotectedCacheFailed() {
    bypassesCache = true;
  }

  public boolean skipsReads() {
    return skipsReads;
  }

  boolean skipsWrites() {
    return skipsWrites;
  }

  /** Returns whether the cache is not even called, because nothing could hold back its commands. */
  public boolean bypassesCache() {
    return bypassesCache;
  }
}
