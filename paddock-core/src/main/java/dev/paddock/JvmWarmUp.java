/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import dev.paddock.internal.SystemEnvironment;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Exercises the code for loading and waiting in the background, on a private cache without Redis.
 *
 * <p>The JVM loads classes and links lambdas when the code first runs. Without a warm-up, all
 * callers of a new process's first stampede would wait for that.
 */
final class JvmWarmUp {
  private static final System.Logger log = System.getLogger("dev.paddock");
  private static final AtomicBoolean started = new AtomicBoolean();

  private JvmWarmUp() {}

  /** Starts the warm-up on threads of its own, so that closing a {@link Paddock} can't break it. */
  static void startOnce() {
    if (started.compareAndSet(false, true)) {
      Environment environment = SystemEnvironment.create();
      environment.executor().execute(() -> runQuietly(environment));
    }
  }

  private static void runQuietly(Environment environment) {
    try {
      run(environment, Paddock.newBuilder());
    } catch (RuntimeException | LinkageError e) {
      log.log(System.Logger.Level.DEBUG, "The warm-up failed", e);
    }
  }

  static void run(Environment environment, Paddock.Builder builder) {
    try (Paddock paddock =
        builder
            .environment(environment)
            .store((env, options) -> new WarmUpStore(env))
            .commandTimeout(Duration.ofHours(1)) // Avoids outage logs on a slow JVM.
            .closeOnShutdown(false)
            .build()) {
      Cache<String, String> cache =
          paddock.<String, String>cache("warm-up", Codecs.string()).build();
      cache.get("loaded", key -> key);
      cache.get("awaited", key -> key);
    }
  }
}
