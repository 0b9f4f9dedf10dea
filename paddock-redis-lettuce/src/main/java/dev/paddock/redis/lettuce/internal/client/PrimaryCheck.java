/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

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
 * <p>A demoted primary still answers GET, possibly with stale values. So it gets no commands for
 * two seconds, which gives the Sentinels time to report a new primary. If no new primary is
 * reported, commands go to the demoted server after all. That server serves reads and rejects
 * writes.
 *
 * <p>If ROLE times out or fails (for example, because of the ACL), the check passes. Thread-safe.
 */
final class PrimaryCheck {
  private static final long RETRY_DELAY_NANOS = 250_000_000;

  /** Retries ROLE for two seconds, which gives the Sentinels time to learn of a failover. */
  static final int MAX_RETRIES = 8;

  private final Environment environment;
  private final CommandGate gate;
  private final long roleTimeoutNanos;
  private final Supplier<CompletionStage<List<byte[]>>> sendRole;

  /** Incremented at each connect, disconnect and ROLE result, to cancel any earlier check. */
  private final AtomicLong checkGeneration = new AtomicLong();

  PrimaryCheck(
      Environment environment,
      CommandGate gate,
      long roleTimeoutNanos,
      Supplier<CompletionStage<List<byte[]>>> sendRole) {
    this.environment = environment;
    this.gate = gate;
    this.roleTimeoutNanos = roleTimeoutNanos;
    this.sendRole = sendRole;
  }

  void onConnected() {
    checkRole(checkGeneration.incrementAndGet(), 0);
  }

  void onDisconnected() {
    checkGeneration.incrementAndGet();
    gate.onDisconnected();
  }

  /** Lets commands through without sending ROLE, because the caller has checked the role. */
  void markVerified() {
    checkGeneration.incrementAndGet();
    gate.onConnected();
  }

  private void checkRole(long startGeneration, int retries) {
    if (checkGeneration.get() != startGeneration) {
      return;
    }
    Environment.Timer timer =
        environment.schedule(() -> onRoleResult(startGeneration, false, retries), roleTimeoutNanos);
    CompletionStage<List<byte[]>> reply;
    try {
      reply = sendRole.get();
    } catch (RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    reply.whenComplete((result, failed) -> {
      timer.cancel();
      onRoleResult(startGeneration, failed == null && isReplica(result), retries);
    });
  }

  private void onRoleResult(long startGeneration, boolean replica, int retries) {
    if (!checkGeneration.compareAndSet(startGeneration, startGeneration + 1)) {
      return;
    }
    if (replica && retries < MAX_RETRIES) {
      environment.schedule(() -> checkRole(startGeneration + 1, retries + 1), RETRY_DELAY_NANOS);
    } else {
      gate.onConnected();
    }
  }

  static boolean isReplica(List<byte[]> role) {
    return !role.isEmpty() && new String(role.get(0), US_ASCII).equals("slave");
  }
}
