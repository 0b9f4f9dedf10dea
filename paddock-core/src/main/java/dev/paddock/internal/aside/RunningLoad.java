/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.CacheAside.ValueLoader;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A loader that the current thread is inside. */
public final class RunningLoad<V> {
  private static final ThreadLocal<@Nullable RunningLoad<?>> CURRENT = new ThreadLocal<>();

  private final Object id;
  private final boolean refreshes;
  private final @Nullable RunningLoad<?> outer = CURRENT.get();
  private boolean changedItsKey;
  private @Nullable V value;
  private @Nullable Throwable failure;

  RunningLoad(Object id, boolean refreshes) {
    this.id = id;
    this.refreshes = refreshes;
  }

  /** Whether a read must miss, because a refresh would otherwise store the old value again. */
  public static boolean isRefreshing(Supplier<Object> id) {
    RunningLoad<?> load = CURRENT.get() == null ? null : find(id.get());
    return load != null && load.refreshes;
  }

  /** Whether waiting for the key would mean waiting for this thread. */
  public static boolean exists(Object id) {
    return find(id) != null;
  }

  static void onChange(Object id) {
    RunningLoad<?> load = find(id);
    if (load != null) {
      load.changedItsKey = true;
    }
  }

  /** Returns the outermost, which is the one that stores. */
  private static @Nullable RunningLoad<?> find(Object id) {
    RunningLoad<?> found = null;
    for (RunningLoad<?> load = CURRENT.get(); load != null; load = load.outer) {
      found = load.id.equals(id) ? load : found;
    }
    return found;
  }

  boolean changedItsKey() {
    return changedItsKey;
  }

  /** Runs the loader in the scope of a grant, which stays on this thread. */
  @SuppressWarnings("unchecked") // The loader can throw no other checked exception.
  <E extends Exception> @Nullable V run(Executor scope, ValueLoader<? extends V, E> loader)
      throws E {
    CURRENT.set(this);
    try {
      scope.execute(
          () -> {
            try {
              value = loader.load();
            } catch (Throwable e) {
              failure = e;
            }
          });
    } finally {
      CURRENT.set(outer);
    }
    if (failure instanceof Error error) {
      throw error;
    }
    if (failure != null) {
      throw (E) failure;
    }
    return value;
  }
}
