/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends admin commands to a server, retrying if a fault breaks the connection. */
final class AdminCommands {
  private static final int MAX_ATTEMPTS = 5;

  private AdminCommands() {}

  /**
   * Runs a command, which must be safe to repeat. Retries are needed because Sentinel closes all of
   * a server's connections when it changes the server's role.
   */
  static @Nullable Object command(RedisServerProcess server, Object... words) {
    return retry(server, console -> console.command(words));
  }

  static String commandAsText(RedisServerProcess server, Object... words) {
    return requireNonNull(retry(server, console -> console.text(words)));
  }

  private static <T> @Nullable T retry(
      RedisServerProcess server, Function<RedisCommands, @Nullable T> command) {
    StoreException last = null;
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      try {
        return command.apply(server.console());
      } catch (StoreException e) {
        last = e;
      }
    }
    throw StoreFailures.unknownOutcome("no answer on " + MAX_ATTEMPTS + " connections", last);
  }
}
