/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Signals that an asynchronous call was rejected because its {@link Paddock} already has 250,000
 * pending calls. Each key in the current chunk of a bulk read counts as one call. Nothing was read,
 * loaded or stored. If the call was a write, an invalidation is {@linkplain
 * Cache#queuedInvalidations queued for replay}.
 */
public final class TooManyCallsException extends PaddockException {
  private static final long serialVersionUID = 1L;

  public TooManyCallsException(String message) {
    super(message, null);
  }
}
