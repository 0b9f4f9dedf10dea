/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import dev.paddock.internal.async.CallerContext;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringFeatures;
import java.util.List;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.support.ContextPropagatingTaskDecorator;
import org.springframework.util.ClassUtils;

/** Carries a caller's thread-local state to a cached method that runs on another thread. */
public final class TaskDecorators {
  private static final Log log = Logs.named("CallerContext");

  private TaskDecorators() {}

  public static @Nullable TaskDecorator find(ObjectProvider<TaskDecorator> beans) {
    TaskDecorator unique = beans.getIfUnique();
    if (unique != null) {
      return unique;
    }
    List<TaskDecorator> all = beans.orderedStream().toList();
    if (!all.isEmpty()) {
      // Chain the decorators by hand, because CompositeTaskDecorator needs Spring Framework 6.1.
      return task -> {
        Runnable decorated = task;
        for (TaskDecorator each : all) {
          decorated = each.decorate(decorated);
        }
        return decorated;
      };
    }
    return SpringFeatures.CACHES_ASYNC_RESULTS
            && ClassUtils.isPresent(
                "io.micrometer.context.ContextSnapshotFactory",
                TaskDecorator.class.getClassLoader())
        ? new ContextPropagatingTaskDecorator()
        : null;
  }

  public static CallerContext capture(@Nullable TaskDecorator decorator) {
    try {
      return CallerContext.capture(decorator == null ? null : decorator::decorate);
    } catch (RuntimeException e) {
      log.debug("The TaskDecorator found no context to capture", e);
      return CallerContext.NONE;
    }
  }
}
