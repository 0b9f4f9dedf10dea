/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the calling thread is interrupted while it waits or loads. The thread's interrupt
 * status remains set, and other callers are not affected. An interrupted write may still take
 * effect.
 */
public class PaddockInterruptedException extends PaddockException {
  private static final long serialVersionUID = 1;

  public PaddockInterruptedException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
