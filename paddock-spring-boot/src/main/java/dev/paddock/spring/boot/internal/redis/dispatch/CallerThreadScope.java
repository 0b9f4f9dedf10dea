/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import dev.paddock.spring.boot.internal.redis.dispatch.Command.ConnectionKind;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.Pool;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a blocking caller send the engine's commands on its own thread. The engine must not block,
 * so this scope collects its commands, and the caller then runs {@link #sendUntil}. A custom
 * factory may choose its server by thread, so its commands always use the thread pool.
 */
public final class CallerThreadScope implements AutoCloseable {
  private static final ThreadLocal<@Nullable CallerThreadScope> CURRENT = new ThreadLocal<>();

  private final @Nullable CallerThreadScope enclosingScope = CURRENT.get();
  private final ArrayDeque<Command<?>> unsentCommands = new ArrayDeque<>(2);
  private final CommandDispatcher dispatcher;
  private @Nullable RuntimeException outageFailure;

  public CallerThreadScope(CommandDispatcher dispatcher, boolean isFactoryPlain) {
    this.dispatcher = dispatcher;
    CURRENT.set(isFactoryPlain ? this : null);
  }

  /** Adds a command to this thread's scope, and returns false if no scope may send it. */
  public static boolean collect(CommandDispatcher dispatcher, Command<?> command) {
    CallerThreadScope scope = CURRENT.get();
    return scope != null
        && scope.dispatcher == dispatcher
        && command.connectionKind == ConnectionKind.DEFAULT
        && command.pool != Pool.OFF_SHARD
        && scope.unsentCommands.add(command);
  }

  /**
   * Sends the collected commands one by one until {@code done} is true. Stops at an outage, so that
   * the caller waits for one timeout at most.
   */
  public void sendUntil(BooleanSupplier done) {
    while (!unsentCommands.isEmpty() && outageFailure == null && !done.getAsBoolean()) {
      RuntimeException failure = dispatcher.sendOnCallerThread(unsentCommands.remove());
      outageFailure = failure != null && Outages.isOutage(failure) ? failure : null;
    }
  }

  public @Nullable RuntimeException outageFailure() {
    return outageFailure;
  }

  /** Sends the remaining commands without waiting for replies. */
  @Override
  public void close() {
    CURRENT.set(enclosingScope);
    for (Command<?> command : unsentCommands) {
      // An interrupted thread could not open the connection.
      if (dispatcher.isReactive(command)
          && outageFailure == null
          && !Thread.currentThread().isInterrupted()) {
        dispatcher.sendReactive(command);
      } else {
        dispatcher.sendInBackground(command);
      }
    }
  }
}
