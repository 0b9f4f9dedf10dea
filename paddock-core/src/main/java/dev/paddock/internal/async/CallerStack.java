/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;

/** Makes the exception that ends a wait show the waiting code, instead of a timer or I/O thread. */
public final class CallerStack {
  private CallerStack() {}

  /**
   * Gives a failure the current thread's stack trace if it is one of the types that the engine
   * creates for each caller. Other failures may be shared, and stay as they are.
   */
  public static RuntimeException applyTo(RuntimeException failure) {
    if (failure instanceof FillTimeoutException
        || failure instanceof TooManyLoadsException
        || failure instanceof LoadFailedException) {
      failure.fillInStackTrace();
    }
    return failure;
  }
}
