/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * The base class of Paddock's exceptions, all of which are unchecked. Exceptions from client
 * libraries appear only as causes, and messages never contain credentials.
 */
public class PaddockException extends RuntimeException {
  private static final long serialVersionUID = 1;

  protected PaddockException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
