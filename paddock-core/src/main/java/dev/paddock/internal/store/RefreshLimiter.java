/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.store;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the concurrent early refreshes across all adopted caches of an engine. Each refresh delays
 * a request that had a hit, so a hanging source must not block more than a few. Thread-safe, but a
 * race may exceed the limit slightly.
 */
public final class RefreshLimiter {
  public interface Refresh {
    /** Returns whether to stop counting this refresh, which holds no thread and may never end. */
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
