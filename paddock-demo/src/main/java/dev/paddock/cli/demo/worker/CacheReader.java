/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.cli.demo.setup.CacheSpec;
import org.jspecify.annotations.Nullable;

/** The implementation of a read {@code Strategy}. Thread-safe. */
interface CacheReader {
  /** Reads the value, loading it if necessary. Returns null if the caller gave up. */
  @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception;

  interface Deadline {
    /** Returns false once the caller has timed out or the round has been stopped. */
    boolean hasTimeLeft();
  }

  /** Leaves the key expired or missing, as if the value had been stored and its TTL had run out. */
  void seedExpired(CacheSpec spec, Leaderboard value) throws InterruptedException;

  void invalidate(CacheSpec spec);
}
