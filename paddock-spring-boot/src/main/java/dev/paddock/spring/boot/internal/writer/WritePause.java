/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Notices that Redis answers reads but holds writes back, as during a planned failover. An
 * application that writes in the background does not wait for that, so neither should its claims.
 */
final class WritePause {
  /** Each of the two waits is this part of the command timeout. */
  private static final int STEPS = 10;

  private WritePause() {}

  /**
   * Waits briefly for a claim's answer. Silence alone could be a slow network or a pause of this
   * JVM, and giving up then would cost a load in each process. So a later read must overtake it.
   */
  static boolean holdsUp(WriterKey read, CompletableFuture<?> answer) {
    FactoryRoute route = read.writer().route();
    long timeout = read.writer().store().commandTimeout().toNanos();
    long step = timeout / STEPS;
    long start = System.nanoTime();
    if (ends(answer, step) || !route.isSilentSince(start)) {
      return false;
    }
    CompletableFuture<?> reread =
        CompletableFuture.runAsync(read::readAgain, read.cache().coordinator().executor());
    boolean overtaken =
        ends(CompletableFuture.anyOf(answer, reread), timeout)
            && !reread.isCompletedExceptionally()
            && !ends(answer, step)
            && route.isSilentSince(start);
    if (overtaken && route.isSilenceNew()) {
      Logs.of(WritePause.class)
          .warn(
              "Redis answers reads but holds writes back, as during a planned failover. Until it answers again, this process loads missing keys without a lease.");
    }
    return overtaken;
  }

  /** An interrupt ends the wait too, and the thread keeps its flag. */
  private static boolean ends(CompletableFuture<?> task, long nanos) {
    try {
      task.get(nanos, NANOSECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException | CancellationException e) {
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }
}
