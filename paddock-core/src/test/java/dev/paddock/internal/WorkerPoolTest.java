/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class WorkerPoolTest {
  @Test
  @Timeout(60)
  void allWorkersBlocked_poolStaysBounded_andAReserveThreadUnblocksThem() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    BlockingQueue<Runnable> timers = new LinkedBlockingQueue<>();
    WorkerPool pool = new WorkerPool(threads, timers::add, 2);
    Semaphore started = new Semaphore(0);
    CompletableFuture<String> nested = new CompletableFuture<>();
    Runnable blocked =
        () -> {
          started.release();
          nested.join();
        };
    try {
      for (int i = 0; i < 2; i++) {
        pool.execute(blocked);
        started.acquire();
      }
      for (int i = 0; i < 100; i++) {
        pool.execute(blocked);
      }
      pool.execute(() -> nested.complete("done"));
      Runnable stallCheck = timers.take();
      assertThat(started.availablePermits()).isZero();
      stallCheck.run();
      started.acquire(100);
      assertThat(nested).isCompletedWithValue("done");
    } finally {
      threads.shutdown();
    }
  }
}
