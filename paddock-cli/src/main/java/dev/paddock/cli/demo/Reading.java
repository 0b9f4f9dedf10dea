/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import org.jspecify.annotations.Nullable;

/** The implementation of a read {@link Strategy}. Thread-safe. */
interface Reading {
  /** Reads the value, loading it if necessary. Returns null if the caller gave up. */
  @Nullable Leaderboard read(Cell cell, Terms terms) throws Exception;

  interface Terms {
    /** Returns false once the caller has timed out or the round has ended. */
    boolean goesOn();
  }

  /** Stores a value and waits for it to expire. */
  void seedExpired(Cell cell, Leaderboard value) throws InterruptedException;

  void invalidate(Cell cell);
}
