/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.spi.Environment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Holds commands back after each connect, until ROLE confirms that the server is a primary.
 *
 * <p>A demoted primary still answers GET, possibly with stale values, so it gets no commands while
 * the Sentinels may yet report another server. If they report none within two seconds, the replica
 * serves reads and rejects writes.
 *
 * <p>The check passes if the ACL forbids ROLE or the reply times out. Thread-safe.
 */
final class PrimaryCheck {
  private static final long AGAIN_NANOS = 250_000_000;

  /** Enough retries for the two seconds in which Sentinels learn of a failover. */
  static final int REPLICAS_MAX = 8;

  private final Environment environment;
  private final Link link;
  private final long answerNanos;
  private final Supplier<CompletionStage<List<byte[]>>> role;

  /** Incremented by each connect, disconnect and result, which invalidates earlier checks. */
  private final AtomicLong era = new AtomicLong();

  /**
   * Creates the check.
   *
   * @param answerNanos the timeout for ROLE
   * @param role sends ROLE; may throw
   */
  PrimaryCheck(
      Environment environment,
      Link link,
      long answerNanos,
      Supplier<CompletionStage<List<byte[]>>> role) {
    this.environment = environment;
    this.link = link;
    this.answerNanos = answerNanos;
    this.role = role;
  }

  void connected() {
    ask(era.incrementAndGet(), 0);
  }

  void lost() {
    era.incrementAndGet();
    link.lost();
  }

  /** Skips the check for a new connection whose role has already been verified. */
  void confirmed() {
    era.incrementAndGet();
    link.up();
  }

  private void ask(long begun, int replicas) {
    if (era.get() != begun) {
      return;
    }
    Environment.Timer timer =
        environment.schedule(() -> verdict(begun, false, replicas), answerNanos);
    CompletionStage<List<byte[]>> reply;
    try {
      reply = role.get();
    } catch (RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    reply.whenComplete(
        (says, failed) -> {
          timer.cancel();
          verdict(begun, failed == null && isReplica(says), replicas);
        });
  }

  private void verdict(long begun, boolean replica, int replicas) {
    if (!era.compareAndSet(begun, begun + 1)) {
      return;
    }
    if (replica && replicas < REPLICAS_MAX) {
      environment.schedule(() -> ask(begun + 1, replicas + 1), AGAIN_NANOS);
    } else {
      link.up();
    }
  }

  /** Returns whether a reply to ROLE comes from a replica. */
  static boolean isReplica(List<byte[]> role) {
    return !role.isEmpty() && new String(role.get(0), US_ASCII).equals("slave");
  }
}
