/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.time.Duration;

/**
 * Thrown when a value was not loaded in time and the caller has no stale value or fallback. The
 * limit was {@link CacheBuilder#maxWait}, {@link CacheBuilder#hardLoadTimeout} or {@link
 * CacheBuilder#maxLoadTime}. The load may still finish and store its value.
 */
public class FillTimeoutException extends PaddockException {
  private static final long serialVersionUID = 1;

  private final Duration retryAfter;

  public FillTimeoutException(String message, Duration retryAfter) {
    super(message, null);
    this.retryAfter = retryAfter;
  }

  /** Returns a suggested retry delay of zero or more, as for a {@code Retry-After} header. */
  public Duration retryAfter() {
    return retryAfter;
  }
}
