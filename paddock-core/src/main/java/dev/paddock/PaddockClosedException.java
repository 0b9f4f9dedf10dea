/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/** Thrown when the {@link Paddock} or {@link LeaseLock} was closed before or during a call. */
public class PaddockClosedException extends PaddockException {
  private static final long serialVersionUID = 1;

  public PaddockClosedException(String message) {
    super(message, null);
  }
}
