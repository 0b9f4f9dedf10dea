/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Thrown when a load limit rejects a load and the caller has no stale value or fallback. The loader
 * has not run.
 *
 * <p>This happens when the limit and its {@linkplain CacheBuilder#maxQueuedLoads queue} are both
 * full, or when a {@link LoadLimit} grants no permit within {@code maxWait}. See {@link
 * CacheBuilder#maxConcurrentLoads} and {@link Paddock.Builder#maxConcurrentLoads}.
 */
public final class TooManyLoadsException extends PaddockException {
  private static final long serialVersionUID = 1L;

  public TooManyLoadsException(String message) {
    super(message, null);
  }
}
