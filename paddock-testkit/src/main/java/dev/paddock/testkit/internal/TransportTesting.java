/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import dev.paddock.spi.StoreOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

public final class TransportTesting {
  public static final Duration TEST_TIMEOUT = Duration.ofSeconds(30);

  /** Timeouts that are long enough even for a slow machine. */
  public static final StoreOptions LONG_TIMEOUT_OPTIONS =
      new StoreOptions(TEST_TIMEOUT, TEST_TIMEOUT);

  public static final StoreOptions SHORT_TIMEOUT_OPTIONS =
      new StoreOptions(TEST_TIMEOUT, Duration.ofSeconds(1));

  private TransportTesting() {}

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  public static <T extends @Nullable Object> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(TEST_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  public static Throwable awaitFailure(CompletionStage<?> stage) throws Exception {
    CompletableFuture<Throwable> failed = new CompletableFuture<>();
    stage.whenComplete((value, thrown) ->
        failed.complete(thrown == null ? new AssertionError("expected a failure") : thrown));
    return get(failed);
  }

  public static void waitUntil(Callable<Boolean> condition) {
    long deadline = System.nanoTime() + TEST_TIMEOUT.toNanos();
    try {
      while (!condition.call()) {
        if (System.nanoTime() - deadline > 0) {
          throw new AssertionError("the condition was not met within " + TEST_TIMEOUT);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
    } catch (Exception e) {
      throw new AssertionError("the condition could not be checked", e);
    }
  }
}
