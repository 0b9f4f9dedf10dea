/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.load.LoadStack;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * A limit on the loads that run concurrently in all processes that share a store. Caches that use
 * the same name share its permits. See {@link CacheBuilder#loadLimit(LoadLimit)}.
 *
 * <p>Nested loads borrow the outer load's permit, one at a time. A load may also wait for a cache
 * outside the limit, whose own load needs a permit. If that lasts over a second and the queue does
 * not move, each process may run one extra nested load to break the deadlock.
 *
 * <p>A Spring application may reserve one permit for calls that hold a database connection.
 * Processes that reserve none, such as plain Java ones, then see its limit as one smaller, and warn
 * of conflicting sizes. Until their running loads end, the limit can be exceeded by one.
 *
 * <p>If Redis loses the limit's state, it grants no permit until all processes have reported the
 * permits they hold, for up to 1.5 seconds. After a restart or failover, the limit can be exceeded
 * briefly.
 *
 * @param name 1 to 100 ASCII letters, digits, dots, colons, underscores or hyphens
 * @param permits 1 to 1,000,000; if loading processes disagree, the smallest number applies
 * @param leaseTime how long the permits of a dead process stay taken; 100 ms to 1 minute
 */
public record LoadLimit(String name, int permits, Duration leaseTime) {
  /**
   * The default lease time of permits. At three seconds, it is shorter than the default {@code
   * maxWait}, so waiters outlast a dead process's permits.
   */
  public static final Duration DEFAULT_LEASE_TIME = Duration.ofSeconds(3);

  /** Throws {@link IllegalArgumentException} if a value is out of range. */
  public LoadLimit {
    if (!requireNonNull(name, "name").matches("[A-Za-z0-9._:-]{1,100}")) {
      throw new IllegalArgumentException(
          "the name of a loadLimit must be 1 to 100 characters of A-Z a-z 0-9 . _ : -, is \""
              + name
              + "\"");
    }
    if (permits < 1 || permits > 1_000_000) {
      throw new IllegalArgumentException(
          "the permits of a loadLimit must be between 1 and 1000000, are " + permits);
    }
    if (requireNonNull(leaseTime, "leaseTime").compareTo(Duration.ofMillis(100)) < 0
        || leaseTime.compareTo(Duration.ofMinutes(1)) > 0) {
      throw new IllegalArgumentException(
          "the leaseTime of a loadLimit must be between 100 ms and 1 minute, is " + leaseTime);
    }
  }

  /** Creates a limit with the {@link #DEFAULT_LEASE_TIME}. */
  public LoadLimit(String name, int permits) {
    this(name, permits, DEFAULT_LEASE_TIME);
  }

  /**
   * Captures the permits of the loader that is running on this thread. The returned executor runs
   * each task directly, on any thread, and cache calls made by the task can borrow those permits.
   * Without permits it just runs the task.
   */
  public static Executor currentScope() {
    return LoadStack.capturePermits();
  }

  /**
   * Wraps a task in the {@link #currentScope}. Use it as the task decorator of an executor on which
   * loaders make cache calls. Otherwise those calls need a permit of their own, and can time out.
   */
  public static Runnable propagate(Runnable task) {
    requireNonNull(task, "task");
    Executor scope = currentScope();
    return () -> scope.execute(task);
  }
}
