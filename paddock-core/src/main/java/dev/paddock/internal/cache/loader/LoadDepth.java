/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.loader;

/** Counts the nested loads on the current thread, whether the engine or a caller runs them. */
public final class LoadDepth {
  /** Holds a plain Integer, so that pooled threads do not pin the application's class loader. */
  private static final ThreadLocal<Integer> DEPTH = ThreadLocal.withInitial(() -> 0);

  private LoadDepth() {}

  public static int get() {
    return DEPTH.get();
  }

  public static void add(int loads) {
    DEPTH.set(DEPTH.get() + loads);
  }
}
