/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import dev.paddock.internal.async.FutureErrors;
import java.util.NoSuchElementException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.QueryTimeoutException;

/** Tells an unreachable Redis from one that has refused a command. */
public final class Outages {
  private Outages() {}

  public static boolean isOutage(Throwable failure) {
    Throwable cause = FutureErrors.unwrap(failure);
    return cause instanceof QueryTimeoutException
        || cause instanceof DataAccessResourceFailureException
        || cause instanceof IllegalStateException // Thrown by a stopped factory.
        || isFailureToBorrow(cause);
  }

  /**
   * Since Spring Data Redis 4.1, an exhausted Jedis pool and a refused login are not reported as
   * connection failures.
   */
  private static boolean isFailureToBorrow(Throwable failure) {
    Throwable root = NestedExceptionUtils.getRootCause(failure);
    return root instanceof NoSuchElementException
        || (root != null && String.valueOf(root.getMessage()).startsWith("WRONGPASS"));
  }
}
