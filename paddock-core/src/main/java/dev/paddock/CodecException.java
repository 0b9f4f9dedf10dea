/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a value cannot be encoded or decoded.
 *
 * <p>{@link Cache#put} throws it directly, and {@code get} wraps it in a {@link
 * LoadFailedException}. In a {@code Cache}, decoding failures do not reach callers: they count as a
 * miss and emit {@link CacheEvent.Unreadable}.
 */
public class CodecException extends PaddockException {
  private static final long serialVersionUID = 1;

  /** Creates an exception. The message must not contain the value, which may be sensitive. */
  public CodecException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
