/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.time.Duration;

/**
 * Thrown by {@link LeaseLock#runExclusively} and its variants when the lease is still taken after
 * {@code waitTime}. The work has not run.
 */
public class LeaseTimeoutException extends PaddockException {
  private static final long serialVersionUID = 1;

  private final Duration waited;

  /** Creates an exception that records how long the caller waited. */
  public LeaseTimeoutException(String message, Duration waited) {
    super(message, null);
    this.waited = waited;
  }

  /** Returns how long the caller waited. */
  public Duration waited() {
    return waited;
  }
}
