/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.loader;

import dev.paddock.Loader;

/**
 * A blocking call's loader that may find that it cannot work on the executor, because its caller's
 * thread-locals are missing there. It then throws {@link NeedsCallerThreadException}, and the
 * engine runs it again on the caller's thread. If the caller has left, the load is dropped.
 */
public interface ThreadBoundLoader<K, V> extends Loader<K, V> {
  /**
   * Returns whether loads and refreshes must run on the caller's thread, where no load timeout can
   * end them. It must be true once the loader has thrown {@link NeedsCallerThreadException}, and
   * never turn false again. The engine asks in its own tasks, so this must not block or run the
   * application's code.
   */
  boolean needsCallerThread();

  /** Ends a load that has not begun its work. It counts neither as a failure nor as a result. */
  final class NeedsCallerThreadException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public NeedsCallerThreadException() {
      super("the loader needs its caller's thread", null, false, false);
    }
  }
}
