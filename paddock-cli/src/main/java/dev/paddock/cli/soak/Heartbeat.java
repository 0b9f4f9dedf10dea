/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Detects when this process is paused or starved of CPU, so that the delay is not blamed on
 * Paddock.
 */
final class Heartbeat implements Runnable {
  /** A heartbeat may be this late before it counts as a stall. */
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  private final Consumer<Said> said;

  Heartbeat(Consumer<Said> said) {
    this.said = said;
  }

  @Override
  public void run() {
    long last = System.nanoTime();
    try {
      while (true) {
        TimeUnit.MILLISECONDS.sleep(Terms.HEARTBEAT.toMillis());
        long now = System.nanoTime();
        if (now - last > Terms.HEARTBEAT.toNanos() + LATE_NANOS) {
          said.accept(new Said.Stalled(last, now));
        }
        last = now;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
