/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Thrown by {@link Cache#getAll} when some keys failed. The other keys have finished, and their
 * values are in {@link #result}. The first failure is the cause, and up to eight more are
 * suppressed exceptions.
 */
public final class BulkLoadException extends PaddockException {
  private static final long serialVersionUID = 1;

  private static final int MAX_SUPPRESSED_EXCEPTIONS = 8;

  @SuppressWarnings("serial") // Keys and values need not be serializable.
  private final transient BulkResult<?, ?> result;

  /** Creates an exception for a result that has at least one failure. */
  public BulkLoadException(String message, BulkResult<?, ?> result) {
    super(message, result.failures().values().iterator().next());
    this.result = result;
    result.failures().values().stream()
        .skip(1)
        .limit(MAX_SUPPRESSED_EXCEPTIONS)
        .forEach(this::addSuppressed);
  }

  /**
   * Returns the outcome of each key, or null if this exception was deserialized. Use {@link
   * Cache#tryGetAll} for a typed result.
   */
  public BulkResult<?, ?> result() {
    return result;
  }
}
