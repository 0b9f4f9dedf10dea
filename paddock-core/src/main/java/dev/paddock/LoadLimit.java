/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.load.call.LoadStack;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * A limit on the loads that run concurrently in all processes that share a store. Caches whose
 * limits have the same name share the permits. See {@link CacheBuilder#loadLimit(LoadLimit)}.
 *
 * <p>Nested loads borrow the outer load's permit, one at a time. A deadlock is still possible if a
 * permit holder waits for a cache without this limit, whose loader in turn needs a permit. If that
 * wait lasts over a second and no queued load starts, each process may run one extra nested load.
 *
 * <p>A Spring application may reserve one permit for calls that hold a database connection.
 * Processes that reserve no permit, as in plain Java, then see a limit that is one smaller than
 * their own, and warn of conflicting sizes. Until their running loads end, the limit can be
 * exceeded by one.
 *
 * <p>If Redis loses the limit's state, it waits up to 1.5 seconds for all processes to report the
 * permits they hold, and grants none meanwhile. After a restart or failover, the limit can be
 * exceeded briefly.
 *
 * @param name 1 to 100 ASCII letters, digits, dots, colons, underscores or hyphens
 * @param permits 1 to 1,000,000; if loading processes disagree, the smallest number applies
 * @param leaseTime how long the permits of a dead process stay taken; 100 ms to 1 minute
 */
public record LoadLimit(String name, int permits, Duration leaseTime) {
  /**
   * The default lease time of permits: three seconds. A dead process's permits therefore expire
   * before waiters reach the default {@code maxWait}.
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
   * Captures the permits, if any, of the loader that is running on this thread. The returned
   * executor runs each task on the thread that submits it. Cache calls made by the task can borrow
   * the captured permits.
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
