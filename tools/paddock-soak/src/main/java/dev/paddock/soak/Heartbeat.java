/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Detects when this process is paused or starved of CPU, so that the delay is not blamed on
 * Paddock.
 */
final class Heartbeat implements Runnable {
  /** A heartbeat may be this late before it counts as a stall. */
  private static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  private final Consumer<WorkerMessage> messages;

  Heartbeat(Consumer<WorkerMessage> messages) {
    this.messages = messages;
  }

  @Override
  public void run() {
    long last = System.nanoTime();
    try {
      while (true) {
        TimeUnit.MILLISECONDS.sleep(Parameters.HEARTBEAT_INTERVAL.toMillis());
        long now = System.nanoTime();
        if (now - last > Parameters.HEARTBEAT_INTERVAL.toNanos() + TOLERANCE_NANOS) {
          messages.accept(new WorkerMessage.Stalled(last, now));
        }
        last = now;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
