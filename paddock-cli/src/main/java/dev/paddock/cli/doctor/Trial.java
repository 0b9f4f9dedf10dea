/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.Durations;
import dev.paddock.internal.StoreFailures;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs real operations and turns their outcomes into findings, because INFO cannot show whether the
 * ACL allows Paddock's scripts, keys and channels.
 */
final class Trial {
  /** The name used in the doctor's temporary cache keys and leases. */
  static final String NAME = "paddock-doctor";

  static final Duration TTL = Duration.ofSeconds(30);

  interface Step {
    void run() throws ExecutionException, InterruptedException, TimeoutException;
  }

  private final ServerChecks checks;
  private final Duration timeout;

  Trial(ServerChecks checks, Duration timeout) {
    this.checks = checks;
    this.timeout = timeout;
  }

  /** Runs a step and returns whether it worked. A failure is reported at the given level. */
  boolean attempt(String check, String success, Finding.Level level, Step step)
      throws InterruptedException {
    String why;
    try {
      step.run();
      checks.add(Finding.ok(check, "", success));
      return true;
    } catch (PaddockException e) {
      why = e.getMessage();
    } catch (ExecutionException e) {
      why = Objects.requireNonNullElse(e.getCause(), e).getMessage();
    } catch (TimeoutException e) {
      why = "nothing arrived within " + Durations.format(timeout);
    }
    reportFailure(check, level, why);
    return false;
  }

  void reportFailure(String check, Finding.Level level, @Nullable String why) {
    checks.add(
        new Finding(
            level,
            check,
            "",
            String.valueOf(why),
            "fix any finding above first; docs/operations/redis.md#acl lists what the server must allow"));
  }

  <T> T await(CompletionStage<T> stage)
      throws ExecutionException, InterruptedException, TimeoutException {
    return stage.toCompletableFuture().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  static void expect(boolean condition, String otherwise) {
    if (!condition) {
      throw StoreFailures.noEffect(otherwise);
    }
  }
}
