/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.RedisError;
import dev.paddock.spi.Environment;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Decides when the connections to a server are replaced. Thread-safe. */
public final class ConnectionPolicy {
  public static final int MAX_PENDING_COMMANDS = 500_000;

  private static final long RECONNECT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long MIN_SILENCE_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int SILENCE_LIMIT_IN_TIMEOUTS = 5;

  private final Environment environment;
  private final AtomicLong lastReconnectNanos;

  public ConnectionPolicy(Environment environment) {
    this.environment = environment;
    this.lastReconnectNanos = new AtomicLong(environment.nanoTime() - RECONNECT_INTERVAL_NANOS);
  }

  /**
   * Returns whether reconnecting may fix this error. After a failover, the same address may lead to
   * the new primary. After an authentication error, a new connection fetches fresh credentials.
   */
  public static boolean requiresReconnect(String error) {
    RedisError kind = RedisError.of(error);
    return kind == RedisError.READ_ONLY || kind == RedisError.PRIMARY_DOWN || kind.isLoginFailure();
  }

  public static boolean isUnauthenticated(String error) {
    return RedisError.of(error).isLoginFailure();
  }

  /** Returns how long a connection with pending commands may be silent before it is closed. */
  public static long silenceLimitNanos(long commandNanos) {
    return Math.max(MIN_SILENCE_LIMIT_NANOS, SILENCE_LIMIT_IN_TIMEOUTS * commandNanos);
  }

  /**
   * Allows at most one reconnect every two seconds, because a new connection may reach the same
   * server and fail in the same way.
   */
  public boolean tryAcquireReconnectPermit() {
    long before = lastReconnectNanos.get();
    long now = environment.nanoTime();
    return now - before >= RECONNECT_INTERVAL_NANOS
        && lastReconnectNanos.compareAndSet(before, now);
  }
}
