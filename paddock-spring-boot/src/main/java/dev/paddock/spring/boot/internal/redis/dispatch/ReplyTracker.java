/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Tracks whether Redis answers a route's commands, so that nobody waits for a silent server. */
public final class ReplyTracker {
  final AtomicInteger blockedCallers = new AtomicInteger();
  private final Set<Thread> connectingThreads = ConcurrentHashMap.newKeySet();
  private volatile boolean connectsAborted;
  private volatile boolean hasRedisReplied;
  private volatile long lastReplyNanos = System.nanoTime();

  void onReply() {
    lastReplyNanos = System.nanoTime();
    hasRedisReplied = true;
  }

  public boolean hasRedisReplied() {
    return hasRedisReplied;
  }

  /**
   * Returns the time since the last reply. While a caller is blocked in a command, returns 0 so
   * that the client's timeout applies.
   */
  public long silentNanos() {
    return blockedCallers.get() > 0 ? 0 : System.nanoTime() - lastReplyNanos;
  }

  /** Completes when {@code work} ends, or when Redis has sent no reply for {@code silence}. */
  public CompletableFuture<?> whenDoneOrStalled(CompletableFuture<?> work, Duration silence) {
    long lastReply = lastReplyNanos;
    return work.handle((result, failure) -> true)
        .completeOnTimeout(false, silence.toNanos(), TimeUnit.NANOSECONDS)
        .thenCompose(ended ->
            ended || lastReplyNanos == lastReply
                ? completedFuture(true)
                : whenDoneOrStalled(work, silence).thenApply(later -> true));
  }

  /**
   * Interrupts connection attempts if Redis has never answered. A thread that is connecting holds
   * the factory's lock for the client's whole timeout, and the factory needs that lock to stop.
   */
  public void abortConnects() {
    if (!hasRedisReplied) {
      connectsAborted = true;
      connectingThreads.forEach(Thread::interrupt);
    }
  }

  public void allowConnects() {
    connectsAborted = false;
  }

  /** Returns a command's failure, or its reason if {@link #abortConnects} caused it. */
  Throwable explain(Throwable failure) {
    return connectsAborted && !hasRedisReplied ? newShutdownException() : failure;
  }

  static StoreException newShutdownException() {
    return StoreFailures.noEffect("the application is stopping");
  }

  /**
   * Sends a command on the current pool thread, which {@link #abortConnects} may interrupt. Returns
   * false if the command was not sent.
   */
  boolean sendUnlessAborted(Runnable send) {
    if (hasRedisReplied) {
      send.run();
      return true;
    }
    connectingThreads.add(Thread.currentThread());
    try {
      if (connectsAborted) {
        return false;
      }
      send.run();
      return true;
    } finally {
      connectingThreads.remove(Thread.currentThread());
    }
  }
}
