/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread-local value that is set while a task runs. It carries a call's context past the
 * application's cache decorators, from the interceptor to the writer. The value is cleared after
 * the task, so a pooled thread cannot keep the class loader alive. Each package has its own
 * instances, because a single context class would have to depend on the packages that use it.
 */
public final class ScopedThreadLocal<V> {
  @SuppressWarnings("ThreadLocalUsage") // Every instance of this class is a constant.
  private final ThreadLocal<@Nullable V> current = new ThreadLocal<>();

  public @Nullable V get() {
    return current.get();
  }

  /**
   * Runs a task with the given value, and then restores the previous one. It also restores the
   * {@link WriteIntent}, because a transaction that ends inside the task resets the intent.
   */
  public <T extends @Nullable Object> T callWith(@Nullable V value, Supplier<T> task) {
    V outer = current.get();
    WriteIntent intent = WriteIntent.current();
    current.set(value);
    try {
      return task.get();
    } finally {
      current.set(outer);
      intent.makeCurrent();
    }
  }

  /**
   * Sets the value, and returns a task that restores the previous one. Unlike {@link #callWith},
   * this adds no stack frames around the work.
   */
  public Runnable setUntilRestored(@Nullable V value) {
    V outer = current.get();
    WriteIntent intent = WriteIntent.current();
    current.set(value);
    return () -> {
      current.set(outer);
      intent.makeCurrent();
    };
  }

  public void runWith(V value, Runnable task) {
    callWith(
        value,
        () -> {
          task.run();
          return true;
        });
  }
}
