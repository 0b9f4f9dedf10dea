/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import org.jspecify.annotations.Nullable;

/** Holds at most one scheduled task. Not thread-safe. */
final class RestartableTimer {
  private final EngineContext engine;
  private Environment.@Nullable Timer timer;

  RestartableTimer(EngineContext engine) {
    this.engine = engine;
  }

  void start(long nanos, Runnable task) {
    cancel();
    timer = engine.schedule(task, nanos);
  }

  void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
