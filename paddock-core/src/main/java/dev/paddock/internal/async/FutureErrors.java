/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

public final class FutureErrors {
  private FutureErrors() {}

  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? unwrap(cause) : failure;
  }

  public static Throwable unwrapAll(Throwable failure) {
    Throwable inner = unwrap(failure);
    Throwable cause = inner.getCause();
    return inner instanceof ExecutionException && cause != null ? unwrapAll(cause) : inner;
  }
}
