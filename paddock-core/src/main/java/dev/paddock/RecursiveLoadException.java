/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Thrown when a loader asks the cache for the key that it is loading, which would make it wait for
 * itself. Read from the source directly instead.
 */
public class RecursiveLoadException extends PaddockException {
  private static final long serialVersionUID = 1;

  public RecursiveLoadException(String message) {
    super(message, null);
  }
}
