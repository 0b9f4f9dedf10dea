/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides which queued commands of a lock store are no longer worth sending. The lock engine gives
 * up on a command after its timeout, and repeats the command if it still needs it. If every copy
 * were sent, the copies that queue up in an outage would keep Redis from answering new ones in
 * time. Thread-safe.
 */
public final class StaleCommands {
  private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final long timeoutNanos;
  private final LongSupplier nanoTime;
  private volatile long backlogUntilNanos;

  public StaleCommands(Duration commandTimeout, LongSupplier nanoTime) {
    this.timeoutNanos = commandTimeout.toNanos();
    this.nanoTime = nanoTime;
    this.backlogUntilNanos = nanoTime.getAsLong();
  }

  /**
   * Returns whether to drop a command that a thread is about to send. While commands time out in
   * the queue, the limit is halved. Otherwise every reply would come just too late, and cause
   * another retry.
   */
  public boolean shouldDrop(long queuedNanos) {
    long now = nanoTime.getAsLong();
    long age = now - queuedNanos;
    if (age > timeoutNanos) {
      backlogUntilNanos = now + timeoutNanos;
      return true;
    }
    return age > timeoutNanos / 2 && backlogUntilNanos - now > 0;
  }

  /** Returns whether waiting for an unanswered command would only hold up the retries. */
  public boolean isStuck(long queuedNanos) {
    return nanoTime.getAsLong() - queuedNanos >= STUCK_NANOS;
  }
}
