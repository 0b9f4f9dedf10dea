/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

/**
 * The delays of one retry loop, which double up to a limit. Not thread-safe: a loop makes one
 * attempt at a time, or guards its backoff with its own lock.
 */
public final class Backoff {
  private final long firstNanos;
  private final long maxNanos;
  private long delayNanos;

  public Backoff(long firstNanos, long maxNanos) {
    if (firstNanos < 2 || maxNanos < firstNanos) {
      throw new IllegalArgumentException(
          "a backoff cannot grow from " + firstNanos + " ns to " + maxNanos + " ns");
    }
    this.firstNanos = firstNanos;
    this.maxNanos = maxNanos;
    this.delayNanos = firstNanos;
  }

  /** Returns the next delay, and doubles the one after it. */
  public long nextNanos() {
    long delay = delayNanos;
    delayNanos = delay > maxNanos / 2 ? maxNanos : 2 * delay;
    return delay;
  }

  /** Like {@link #nextNanos}, but with {@linkplain #withJitter jitter}. */
  public long nextJitteredNanos(long randomBits) {
    return withJitter(nextNanos(), randomBits);
  }

  public void reset() {
    delayNanos = firstNanos;
  }

  /** Shortens a delay by up to half, so that processes do not all retry at the same moment. */
  public static long withJitter(long nanos, long randomBits) {
    return nanos / 2 + Math.floorMod(randomBits, nanos / 2);
  }
}
