/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.Capabilities;
import dev.paddock.spring.boot.internal.Logs;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.support.ContextPropagatingTaskDecorator;
import org.springframework.util.ClassUtils;

/**
 * A caller's context, captured by a {@link TaskDecorator} for a method that runs on another thread.
 */
public final class CallerContext {
  public static final CallerContext NONE = new CallerContext(null);

  private static final Log log = Logs.of(CallerContext.class);
  private static final ThreadLocal<@Nullable Runnable> TASK = new ThreadLocal<>();

  private final Thread caller = Thread.currentThread();
  private final @Nullable Runnable decorated;
  private volatile @Nullable Thread inside;

  private CallerContext(@Nullable Runnable decorated) {
    this.decorated = decorated;
  }

  /** Returns the application's decorator, or else Micrometer's context propagation if present. */
  public static @Nullable TaskDecorator decorator(ObjectProvider<TaskDecorator> beans) {
    TaskDecorator unique = beans.getIfUnique();
    if (unique != null) {
      return unique;
    }
    List<TaskDecorator> all = beans.orderedStream().toList();
    if (!all.isEmpty()) {
      // CompositeTaskDecorator is missing before Spring Framework 6.1.
      return task -> {
        Runnable decorated = task;
        for (TaskDecorator each : all) {
          decorated = each.decorate(decorated);
        }
        return decorated;
      };
    }
    return Capabilities.ASYNC_RESULTS
            && ClassUtils.isPresent(
                "io.micrometer.context.ContextSnapshotFactory",
                TaskDecorator.class.getClassLoader())
        ? new ContextPropagatingTaskDecorator()
        : null;
  }

  public static CallerContext capture(@Nullable TaskDecorator decorator) {
    try {
      return decorator == null
          ? NONE
          : new CallerContext(decorator.decorate(() -> requireNonNull(TASK.get()).run()));
    } catch (RuntimeException e) {
      log.debug("The TaskDecorator found no context to capture", e);
      return NONE;
    }
  }

  /** Decorators usually clear the context afterwards, so none runs on a thread that has it. */
  public <T extends @Nullable Object> T call(Supplier<T> task) {
    Thread thread = Thread.currentThread();
    if (decorated == null || thread.equals(caller) || thread.equals(inside)) {
      return task.get();
    }
    AtomicReference<Supplier<T>> result = new AtomicReference<>();
    TASK.set(
        () -> {
          try {
            T value = task.get();
            result.set(() -> value);
          } catch (RuntimeException e) {
            result.set(
                () -> {
                  throw e;
                });
          }
        });
    inside = thread;
    try {
      decorated.run();
    } finally {
      inside = null;
      TASK.remove();
    }
    return requireNonNull(result.get(), "the TaskDecorator did not run its task").get();
  }
}
