/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.internal.async.DaemonThreads;
import dev.paddock.spi.Environment;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A bounded thread pool for blocking Jedis calls. Idle threads end. Thread-safe. */
final class JedisExecutor {
  private static final long THREAD_KEEP_ALIVE_SECONDS = 10;
  private static final ThreadLocal<Boolean> IS_WORKER = ThreadLocal.withInitial(() -> false);

  private final ThreadPoolExecutor threadPool;
  private final Set<Thread> dedicatedThreads = ConcurrentHashMap.newKeySet();

  JedisExecutor(int threadsMax) {
    ThreadFactory threads = DaemonThreads.numbered("paddock-jedis-");
    threadPool =
        new ThreadPoolExecutor(
            threadsMax,
            threadsMax,
            THREAD_KEEP_ALIVE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> threads.newThread(asWorker(task)));
    threadPool.allowCoreThreadTimeOut(true);
  }

  private static Runnable asWorker(Runnable task) {
    return () -> {
      IS_WORKER.set(true);
      task.run();
    };
  }

  static boolean isOnWorkerThread() {
    return IS_WORKER.get();
  }

  /** Submits a task, or returns false if closed. Callers must bound the number of tasks. */
  boolean trySubmit(Runnable task) {
    try {
      threadPool.execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  <T> CompletionStage<T> supplyAsync(Supplier<T> task) {
    try {
      return CompletableFuture.supplyAsync(task, threadPool);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  boolean trySchedule(Environment environment, Runnable task, long nanos) {
    try {
      environment.schedule(() -> trySubmit(task), nanos);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /** Runs a long task on a dedicated thread, which {@link #close} does not interrupt. */
  void runOnNewThread(String name, Runnable task) {
    Thread thread =
        DaemonThreads.named(name)
            .newThread(
                asWorker(() -> {
                  try {
                    task.run();
                  } finally {
                    dedicatedThreads.remove(Thread.currentThread());
                  }
                }));
    dedicatedThreads.add(thread);
    thread.start();
  }

  boolean hasBacklog() {
    return !threadPool.getQueue().isEmpty();
  }

  void close() {
    threadPool.shutdownNow();
  }

  /** Waits up to the given time in all for the pool and the dedicated threads to end. */
  void awaitTermination(Environment environment, long millis) throws InterruptedException {
    long deadline = environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    threadPool.awaitTermination(millis, TimeUnit.MILLISECONDS);
    for (Thread thread : dedicatedThreads) {
      TimeUnit.NANOSECONDS.timedJoin(thread, deadline - environment.nanoTime());
    }
  }
}
