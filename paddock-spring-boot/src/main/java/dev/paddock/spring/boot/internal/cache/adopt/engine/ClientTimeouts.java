/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.internal.async.FutureErrors;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.RedisSystemException;

/** Recognizes and imitates the timeouts of the application's Redis client. */
final class ClientTimeouts {
  private static final int MAX_CAUSE_DEPTH = 8;

  private static final String READ_NOT_SENT_MESSAGE =
      "The read was not sent: Paddock's circuit breaker is open after repeated Redis timeouts";

  private ClientTimeouts() {}

  static boolean isTimeout(Throwable failure) {
    Throwable thrown = FutureErrors.unwrap(failure);
    return thrown instanceof QueryTimeoutException
        || ((thrown instanceof RedisConnectionFailureException
                || thrown instanceof RedisSystemException)
            && hasTimeoutCause(thrown, MAX_CAUSE_DEPTH));
  }

  /**
   * Searches causes and, for Jedis, suppressed exceptions for a timeout. It compares class names,
   * because each client has its own exception types.
   */
  private static boolean hasTimeoutCause(@Nullable Throwable failure, int depth) {
    return failure != null
        && depth > 0
        && (failure.getClass().getName().endsWith("TimeoutException")
            || hasTimeoutCause(failure.getCause(), depth - 1)
            || Arrays.stream(failure.getSuppressed()).anyMatch(each -> hasTimeoutCause(each, 1)));
  }

  /**
   * Creates the exception for a read that the circuit breaker rejects. It copies the type and cause
   * of an earlier timeout instead of reusing it, because callers may modify what they catch.
   */
  static RuntimeException copyTimeoutException(Throwable timeout) {
    Throwable cause = Objects.requireNonNullElse(timeout.getCause(), timeout);
    if (timeout instanceof QueryTimeoutException) {
      return new QueryTimeoutException(READ_NOT_SENT_MESSAGE, cause);
    }
    return timeout instanceof RedisSystemException
        ? new RedisSystemException(READ_NOT_SENT_MESSAGE, cause)
        : new RedisConnectionFailureException(READ_NOT_SENT_MESSAGE, cause);
  }
}
