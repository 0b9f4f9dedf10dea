/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.spi.Environment;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long one server has been silent. Thread-safe.
 *
 * <p>Redis sends nothing until it has built the replies to all commands that it has read. While
 * very large replies are expected, this class therefore allows up to three extra timeouts.
 */
public final class SilenceTracker {
  private static final long BYTES_PER_EXTRA_TIMEOUT = 128L << 20;
  private static final int MAX_EXTRA_TIMEOUTS = 3;

  /** The assumed size of each MGET value, since the real size is not known in advance. */
  private static final long ASSUMED_VALUE_BYTES = 1L << 20;

  private final Environment environment;
  private final long timeoutNanos;
  private final IntSupplier pendingCommands;
  private final AtomicLong expectedMgetBytes = new AtomicLong();
  private volatile long lastProgressNanos;
  private volatile int lastValueSize;

  public SilenceTracker(Environment environment, long timeoutNanos, IntSupplier pendingCommands) {
    this.environment = environment;
    this.timeoutNanos = timeoutNanos;
    this.pendingCommands = pendingCommands;
    this.lastProgressNanos = environment.nanoTime();
  }

  public void recordProgress() {
    lastProgressNanos = environment.nanoTime();
  }

  /** Records the size of a single-value reply, as an estimate for the replies still pending. */
  public void recordReplySize(@Nullable Object reply) {
    if (reply instanceof byte[] value) {
      lastValueSize = value.length;
    }
  }

  public void allowTimeForMget(int keys, CompletionStage<?> reply) {
    long bytes = keys * ASSUMED_VALUE_BYTES;
    if (bytes < BYTES_PER_EXTRA_TIMEOUT) {
      return;
    }
    // Restart the silence timer, so that idle time before this MGET does not count.
    if (expectedMgetBytes.getAndAdd(bytes) == 0) {
      recordProgress();
    }
    reply.whenComplete((values, error) -> expectedMgetBytes.addAndGet(-bytes));
  }

  public int extraTimeoutsAllowed() {
    long bytes = expectedMgetBytes.get() + (long) pendingCommands.getAsInt() * lastValueSize;
    return (int) Math.min(MAX_EXTRA_TIMEOUTS, bytes / BYTES_PER_EXTRA_TIMEOUT);
  }

  /** Returns how long the server has been silent, minus the time allowed for large replies. */
  public long silentNanos() {
    long excused = extraTimeoutsAllowed() * timeoutNanos;
    long now = environment.nanoTime();
    return Math.max(0, now - lastProgressNanos - excused);
  }
}
