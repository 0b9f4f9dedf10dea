/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import java.util.List;

/** Reads and removes many keys at a time. */
public interface BatchClient extends AutoCloseable {
  /** Reads the keys, and loads and stores those that are missing. Returns how many it loaded. */
  int getAll(List<String> keys);

  /** Removes keys that {@link #getAll} has stored. */
  void invalidateAll(List<String> keys);

  /** Deletes the application's own keys, through a {@code RedisTemplate}. */
  void deleteAll(List<String> keys);

  @Override
  void close();
}
