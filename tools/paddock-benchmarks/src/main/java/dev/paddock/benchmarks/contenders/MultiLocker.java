/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import java.util.List;

/** An implementation that holds the locks of several keys at once. */
public interface MultiLocker extends AutoCloseable {
  /** Takes the lock of each key, runs the work, and releases the locks. */
  void runLocked(List<Integer> keys, Runnable work) throws InterruptedException;

  /** Returns a pattern for {@code KEYS} that matches this implementation's locks. */
  String lockPattern();

  @Override
  void close();
}
