/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Runs tasks one at a time, without a lock or a dedicated thread. If no task is running, the
 * submitting thread runs the new task. Otherwise the new task is queued for the busy thread.
 */
public final class SerialExecutor {
  private final ConcurrentLinkedQueue<Runnable> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger pendingTaskCount = new AtomicInteger();
  private final Consumer<Throwable> onFailure;

  public SerialExecutor(Consumer<Throwable> onFailure) {
    this.onFailure = onFailure;
  }

  public void execute(Runnable task) {
    queue.add(task);
    if (pendingTaskCount.getAndIncrement() != 0) {
      return;
    }
    do {
      Runnable next = queue.poll();
      // Each task is queued before it is counted, so the queue cannot be empty.
      assert next != null;
      try {
        next.run();
      } catch (Throwable e) {
        onFailure.accept(e);
      }
    } while (pendingTaskCount.decrementAndGet() != 0);
  }
}
