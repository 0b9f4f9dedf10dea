/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A write or lease revocation in progress. Callers stop waiting for it half a command timeout after
 * {@code startNanos}, but no caller times out in less than 50 ms.
 *
 * @param outcome completes with false if the command fails
 * @param trustValueOnTimeout whether a reader whose wait times out may trust the stored value
 */
record WriteAttempt(
    EngineContext engine,
    CompletableFuture<?> outcome,
    long startNanos,
    boolean trustValueOnTimeout)
    implements WriteSequencer.Pending {
  private static final long MIN_WAIT_NANOS = 50_000_000L;

  WriteAttempt(EngineContext engine, CompletableFuture<?> outcome) {
    this(engine, outcome, engine.env().nanoTime(), true);
  }

  static long maxWaitNanos(EngineContext engine) {
    return engine.gateway().timeoutMillis() * 500_000L;
  }

  static CompletableFuture<?> startCommand(Supplier<CompletionStage<?>> command) {
    try {
      return command.get().toCompletableFuture();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Waits for several commands in order, with a separate timeout for each. */
  record PendingCommands(EngineContext engine, List<CompletableFuture<?>> commands)
      implements WriteSequencer.Pending {
    @Override
    public boolean isDone() {
      return commands.stream().allMatch(CompletableFuture::isDone);
    }

    @Override
    public CompletableFuture<Boolean> whenSettled() {
      CompletableFuture<Boolean> settled = new CompletableFuture<>();
      awaitFrom(0, settled);
      return settled;
    }

    /** Loops over the commands that have ended, so that thousands of them need no deep stack. */
    private void awaitFrom(int first, CompletableFuture<Boolean> settled) {
      for (int i = first; i < commands.size(); i++) {
        CompletableFuture<?> next = commands.get(i);
        if (!next.isDone()) {
          int following = i + 1;
          var _ =
              new WriteAttempt(engine, next)
                  .whenSettled()
                  .whenComplete((ended, failure) -> {
                    if (next.isDone()) {
                      awaitFrom(following, settled);
                    } else {
                      settled.complete(true);
                    }
                  });
          return;
        }
      }
      settled.complete(true);
    }
  }

  WriteAttempt alsoWaitingFor(WriteAttempt other) {
    return new WriteAttempt(
        engine,
        outcome.thenCombine(other.outcome, (mine, ignored) -> mine),
        startNanos,
        trustValueOnTimeout);
  }

  @Override
  public boolean isDone() {
    return outcome.isDone();
  }

  @Override
  public CompletableFuture<Boolean> whenSettled() {
    CompletableFuture<Boolean> settled = outcome.thenApply(result -> !Boolean.FALSE.equals(result));
    if (engine.isClosed()) {
      // Also end the wait when the engine stops, because the timer below may never fire.
      var _ = engine.whenStopped().thenRun(() -> settled.complete(trustValueOnTimeout));
    }
    if (settled.isDone()) {
      return settled;
    }
    long left = maxWaitNanos(engine) - (engine.env().nanoTime() - startNanos);
    Environment.Timer timer =
        engine.schedule(
            () -> settled.complete(trustValueOnTimeout), Math.max(left, MIN_WAIT_NANOS));
    var _ = settled.thenRun(timer::cancel);
    return settled;
  }
}
