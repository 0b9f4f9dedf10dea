/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Thrown when an asynchronous call is rejected because its {@link Paddock} already has 250,000
 * pending calls. A bulk read runs in chunks, and counts as one call for each key of its current
 * chunk. Nothing was read, loaded or stored. If the call was a write, an invalidation is
 * {@linkplain Cache#queuedInvalidations queued for replay}.
 */
public final class TooManyCallsException extends PaddockException {
  private static final long serialVersionUID = 1L;

  public TooManyCallsException(String message) {
    super(message, null);
  }
}
