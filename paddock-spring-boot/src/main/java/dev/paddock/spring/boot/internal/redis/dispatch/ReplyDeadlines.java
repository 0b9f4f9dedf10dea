/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.QueryTimeoutException;

/**
 * Times out background commands, because a client may never complete their futures. The deadline is
 * just above the client's timeout, so a stall that the client tolerates fails no command. One check
 * per second covers all commands, which saves a timer for each.
 */
@SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
public final class ReplyDeadlines {
  /** The extra time allowed for a key scan, because all its commands share one deadline. */
  private static final long SCAN_GRACE_NANOS = Duration.ofMinutes(10).toNanos();

  private final Map<CompletableFuture<?>, Long> deadlineByPendingReply = new ConcurrentHashMap<>();

  private final long timeoutNanos;

  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  public ReplyDeadlines(Duration clientTimeout) {
    // Add a second, so that the client's more informative timeout exception comes first.
    this.timeoutNanos =
        (clientTimeout.isZero() ? Duration.ofMinutes(1) : clientTimeout.plusSeconds(1)).toNanos();
  }

  public <T extends @Nullable Object> CompletableFuture<T> withDeadline(
      CompletableFuture<T> reply, boolean isScan) {
    CompletableFuture<T> result = new CompletableFuture<>();
    deadlineByPendingReply.put(
        reply, System.nanoTime() + timeoutNanos + (isScan ? SCAN_GRACE_NANOS : 0));
    var _ =
        reply.whenComplete((value, failure) -> {
          deadlineByPendingReply.remove(reply);
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(
                reply.isCancelled()
                    ? new QueryTimeoutException("The Redis command got no reply in time")
                    : failure);
          }
        });
    scheduleOverdueCheck();
    return result;
  }

  private void scheduleOverdueCheck() {
    if (!checkScheduled.get()
        && !deadlineByPendingReply.isEmpty()
        && checkScheduled.compareAndSet(false, true)) {
      CompletableFuture.delayedExecutor(1, SECONDS, Runnable::run).execute(this::cancelOverdue);
    }
  }

  private void cancelOverdue() {
    long now = System.nanoTime();
    deadlineByPendingReply.forEach((reply, deadline) -> {
      if (now - deadline >= 0) {
        reply.cancel(false);
      }
    });
    checkScheduled.set(false);
    scheduleOverdueCheck();
  }
}
