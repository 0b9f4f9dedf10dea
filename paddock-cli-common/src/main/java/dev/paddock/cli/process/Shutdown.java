/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.process;

import java.util.concurrent.TimeUnit;

/**
 * Detects whether this JVM is shutting down. Ctrl-C reaches the workers and Redis too, and they may
 * exit first. Check here before reporting their failures as errors.
 */
public final class Shutdown {
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long POLL_MILLIS = 20;

  private Shutdown() {}

  /** Waits up to two seconds for a shutdown to begin, and returns whether one has. */
  public static boolean isImminent() {
    long start = System.nanoTime();
    try {
      while (!isInProgress()) {
        if (System.nanoTime() - start > GRACE_NANOS) {
          return false;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return isInProgress();
    }
  }

  public static boolean isInProgress() {
    Thread probe = new Thread(() -> {}, "paddock-demo-probe");
    try {
      Runtime.getRuntime().addShutdownHook(probe);
      Runtime.getRuntime().removeShutdownHook(probe);
      return false;
    } catch (IllegalStateException e) {
      // The JVM rejects changes to its hooks once shutdown has begun.
      return true;
    }
  }
}
