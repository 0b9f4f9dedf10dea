/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

public final class ServerPolling {
  private static final long POLL_MILLIS = 20;

  private ServerPolling() {}

  /**
   * Polls a condition until it holds. If a command in the condition fails, polling continues,
   * because the server may just have been killed or may still be loading its data.
   *
   * @param what describes the condition in the failure message
   * @throws IllegalStateException on timeout, or if the thread is interrupted
   */
  public static void await(Duration limit, String what, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!isConditionMet(condition)) {
      if (System.nanoTime() - start > limit.toNanos()) {
        throw new IllegalStateException(
            "timed out after " + limit.toSeconds() + " seconds waiting for " + what);
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for " + what, e);
      }
    }
  }

  private static boolean isConditionMet(BooleanSupplier condition) {
    try {
      return condition.getAsBoolean();
    } catch (StoreException | RedisReplyException e) {
      return false;
    }
  }
}
