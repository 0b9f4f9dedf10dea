/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the concurrent early refreshes across all adopted caches of an engine. A refresh runs
 * within a request that had a hit. Without a limit, a hanging source could block many such
 * requests. Thread-safe, but a race may exceed the limit slightly.
 */
public final class RefreshLimiter {
  public interface Refresh {
    /** Returns whether this refresh is asynchronous and overdue, and so no longer counts. */
    boolean isAbandoned();
  }

  private static final int MAX_CONCURRENT_REFRESHES = 8;

  private final Set<Refresh> running = ConcurrentHashMap.newKeySet();

  public boolean hasRoom() {
    if (running.size() >= MAX_CONCURRENT_REFRESHES) {
      running.removeIf(Refresh::isAbandoned);
    }
    return running.size() < MAX_CONCURRENT_REFRESHES;
  }

  public void add(Refresh refresh) {
    running.add(refresh);
  }

  public void remove(Refresh refresh) {
    running.remove(refresh);
  }
}
