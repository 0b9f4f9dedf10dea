/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import dev.paddock.internal.LruMap;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.Backoff;
import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Spaces the repetitions of a clear, each of which lists all of the store's keys. Thread-safe.
 *
 * <p>A repetition begins with a cheap check of the store. A failed check causes no backoff, so the
 * clear follows promptly when an outage ends, however long it lasted. Only a clear that passes the
 * check and still fails has to wait, twice as long each time.
 */
final class ClearBackoff {
  private static final long FIRST_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_DELAY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private record Pause(Backoff backoff, long untilNanos) {}

  private final Environment env;
  private final Object lock = new Object();
  private final LruMap<KeyRange, Pause> pauses = new LruMap<>(1_000);

  ClearBackoff(Environment env) {
    this.env = env;
  }

  /** Runs {@code clear}, unless the pattern is backing off or the store fails the check. */
  CompletableFuture<?> repeat(
      KeyRange pattern, Deleter deleter, Supplier<CompletableFuture<?>> clear) {
    Pause pause = pauses.get(pattern);
    if (pause != null && env.nanoTime() - pause.untilNanos < 0) {
      return CompletableFuture.failedFuture(
          StoreFailures.noEffect("the clear has failed, and will be repeated later"));
    }
    return WriteAttempt.startCommand(() -> deleter.checkBeforeClear(pattern))
        .thenCompose(passed ->
            WriteAttempt.startCommand(clear::get)
                .whenComplete((ignored, failure) -> {
                  if (failure != null) {
                    backOff(pattern);
                  }
                }));
  }

  private void backOff(KeyRange pattern) {
    synchronized (lock) {
      Pause last = pauses.get(pattern);
      Backoff backoff =
          last == null ? new Backoff(FIRST_DELAY_NANOS, MAX_DELAY_NANOS) : last.backoff;
      pauses.put(
          pattern,
          new Pause(backoff, env.nanoTime() + backoff.nextJitteredNanos(env.randomLong())));
    }
  }

  void reset(KeyRange pattern) {
    pauses.remove(pattern);
  }

  void resetAll() {
    pauses.clear();
  }
}
