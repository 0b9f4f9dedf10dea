/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.RecursiveLoadException;
import dev.paddock.internal.cache.entry.KeySpace;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.loader.LoadDepth;
import dev.paddock.spi.StoreKey;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The loaders that the current thread is inside, for detecting nested and recursive calls. */
public final class LoadStack {
  private record Frame(
      @Nullable KeySpace space,
      Collection<StoreKey> keys,
      boolean reentrant,
      List<Permit> permits,
      @Nullable Frame outer) {}

  private static final ThreadLocal<@Nullable Frame> TOP_FRAME = new ThreadLocal<>();

  private LoadStack() {}

  /**
   * Runs a loader. {@code reentrant} is true only for the cache's own bulk loader, which may ask
   * the cache for keys of the batch that it is loading.
   */
  public static void run(
      @Nullable KeySpace space,
      Collection<StoreKey> keys,
      boolean reentrant,
      List<Permit> permits,
      Runnable loader) {
    Frame outer = TOP_FRAME.get();
    TOP_FRAME.set(new Frame(space, keys, reentrant, permits, outer));
    int loads = space == null ? 0 : 1;
    LoadDepth.add(loads);
    try {
      loader.run();
    } finally {
      LoadDepth.add(-loads);
      TOP_FRAME.set(outer);
    }
  }

  public static List<Permit> borrowablePermits() {
    Frame frame = TOP_FRAME.get();
    return frame == null ? List.of() : frame.permits;
  }

  /** Runs a task whose cache calls may borrow the given permits, unless they were released. */
  public static void runWithPermits(List<Permit> permits, Runnable task) {
    List<Permit> live = Permit.union(List.of(), permits);
    if (borrowablePermits().containsAll(live)) {
      task.run();
    } else {
      run(null, List.of(), false, Permit.union(borrowablePermits(), live), task);
    }
  }

  public static Executor capturePermits() {
    List<Permit> permits = borrowablePermits();
    return task -> runWithPermits(permits, task);
  }

  static boolean isLoading() {
    return TOP_FRAME.get() != null;
  }

  public static boolean holdsPermit(LoadLimiter limiter) {
    return Permit.union(List.of(), borrowablePermits()).stream()
        .anyMatch(permit -> permit.limiter == limiter);
  }

  /** Returns whether this thread is running the key's loader, and so must not wait for the key. */
  public static boolean isLoading(KeySpace space, StoreKey key) {
    for (Frame frame = TOP_FRAME.get(); frame != null; frame = frame.outer) {
      if (frame.space == space && frame.keys.contains(key)) {
        return true;
      }
    }
    return false;
  }

  /** Throws if a loader asks for its own key, or a reentrant bulk loader for its whole batch. */
  public static void rejectRecursiveLoad(KeySpace space, List<StoreKey> keys) {
    for (Frame frame = TOP_FRAME.get(); frame != null; frame = frame.outer) {
      if (frame.space == space
          && (frame.reentrant
              ? keys.containsAll(frame.keys)
              : keys.stream().anyMatch(frame.keys::contains))) {
        throw new RecursiveLoadException(
            "the loader of "
                + keys.stream().filter(frame.keys::contains).findFirst().orElseThrow()
                + " asked the cache for the key it was loading: call the source directly there");
      }
    }
  }

  public static boolean isInBulkLoader(KeySpace space) {
    Frame frame = TOP_FRAME.get();
    return frame != null && frame.space == space && frame.reentrant;
  }
}
