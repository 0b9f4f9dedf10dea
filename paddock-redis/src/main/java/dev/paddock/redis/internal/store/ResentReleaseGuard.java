/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.RedisTransport;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps a resent release from being reported as a lost lease. After a reconnect, clients resend
 * commands that had no reply, and the second copy of a release finds its lease gone.
 */
final class ResentReleaseGuard {
  private ResentReleaseGuard() {}

  /**
   * Sends a command that ends a lease. If the lease is reported missing after a reconnect, the
   * command may have run twice, so the stage fails with an unknown outcome.
   */
  static <T> CompletionStage<T> send(
      RedisTransport transport,
      byte[] key,
      String name,
      Supplier<CompletionStage<T>> command,
      Predicate<T> leaseFound) {
    Object connection = transport.nodeOf(key);
    return command
        .get()
        .thenApply(reply -> {
          if (!leaseFound.test(reply) && !connection.equals(transport.nodeOf(key))) {
            throw StoreFailures.unknownOutcome(
                "RELEASE of the lease "
                    + name
                    + ": the connection was lost, and the lease was gone after reconnecting");
          }
          return reply;
        });
  }
}
