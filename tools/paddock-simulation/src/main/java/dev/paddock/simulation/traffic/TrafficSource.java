/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import dev.paddock.simulation.world.Scheduler;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A database that runs a limited number of queries, and queues the others. The timeout includes the
 * wait in the queue, so under overload the source spends its capacity on queries that time out.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The caller gets the failure.
final class TrafficSource {
  private record Query(long workNanos, Runnable read, CompletableFuture<Boolean> done) {}

  private final Scheduler scheduler;
  private final long timeoutNanos;
  private final Queue<Query> queue = new ArrayDeque<>();
  private int freeSlots;
  private int queries;
  long stalledFrom;
  long stalledUntil;
  long downUntil;

  TrafficSource(Scheduler scheduler, TrafficShape shape) {
    this.scheduler = scheduler;
    this.timeoutNanos = shape.timeoutMillis * 1_000_000L;
    this.freeSlots = shape.sourceCapacity;
  }

  /** Returns whether both are the failure of one query, whose number is their error code. */
  static boolean isSameFailure(@Nullable Object first, @Nullable Object second) {
    return first instanceof SQLException one
        && second instanceof SQLException other
        && one.getClass() == other.getClass()
        && one.getErrorCode() == other.getErrorCode();
  }

  void stall(long nanos) {
    stalledFrom = scheduler.now();
    stalledUntil = stalledFrom + nanos;
  }

  /**
   * Starts a query, which the caller can stop by completing the returned future.
   *
   * @param read reads the row when the query starts to run
   */
  CompletableFuture<Boolean> query(long workNanos, Runnable read) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    int id = ++queries;
    if (scheduler.now() < downUntil) {
      scheduler.after(
          TrafficShape.SHORTEST_LOAD_NANOS,
          () -> done.completeExceptionally(new SQLTransientConnectionException(null, null, id)));
    } else {
      scheduler.after(
          timeoutNanos, () -> done.completeExceptionally(new SQLTimeoutException(null, null, id)));
      queue.add(new Query(workNanos, read, done));
      runQueued();
    }
    return done;
  }

  private void runQueued() {
    while (freeSlots > 0 && !queue.isEmpty()) {
      Query query = queue.remove();
      if (!query.done.isDone()) {
        freeSlots--;
        query.read.run();
        long stall = Math.max(0, stalledUntil - scheduler.now());
        scheduler.after(stall + query.workNanos, () -> query.done.complete(true));
        query.done.whenComplete((done, failure) -> {
          freeSlots++;
          runQueued();
        });
      }
    }
  }
}
