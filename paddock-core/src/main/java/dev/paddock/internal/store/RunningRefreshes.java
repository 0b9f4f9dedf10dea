/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.store;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The early refreshes of all adopted caches of an engine. Each holds up a request that had a hit,
 * so a source that hangs must not get more than a few. Thread-safe; races may admit one more.
 */
public final class RunningRefreshes {
  /** One refresh, from its request to its end. */
  public interface Refresh {
    /** Whether it may never end, and holds no thread. */
    boolean isForgotten();
  }

  private static final int MAX = 8;

  private final Set<Refresh> running = ConcurrentHashMap.newKeySet();

  public boolean hasRoom() {
    if (running.size() >= MAX) {
      running.removeIf(Refresh::isForgotten);
    }
    return running.size() < MAX;
  }

  public void add(Refresh refresh) {
    running.add(refresh);
  }

  public void remove(Refresh refresh) {
    running.remove(refresh);
  }
}
