/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the store is unreachable, times out or rejects an operation. Use {@link
 * #mayHaveHappened()} to find out whether the operation may still have taken effect.
 *
 * <p>Connecting, writing, invalidating and acquiring a lock can throw it. Among cache reads, only
 * {@link Cache#lookup} and its asynchronous variant do. Without the store, {@code get} loads in
 * each process independently, and {@code getIfPresent} returns null.
 */
public class StoreException extends PaddockException {
  private static final long serialVersionUID = 1;

  private final boolean mayHaveHappened;

  /**
   * Creates an exception.
   *
   * @param cause the client library's exception, or null
   * @param mayHaveHappened whether the operation may have taken effect despite the failure
   */
  public StoreException(String message, @Nullable Throwable cause, boolean mayHaveHappened) {
    super(message, cause);
    this.mayHaveHappened = mayHaveHappened;
  }

  /**
   * Returns true if the operation may have taken effect, as after a timeout, or false if it
   * certainly did not.
   */
  public boolean mayHaveHappened() {
    return mayHaveHappened;
  }
}
