/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import org.jspecify.annotations.Nullable;

/** Thrown by a loader whose result must reach its caller without being cached. */
public final class UnstoredResult extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient @Nullable Object result;

  public UnstoredResult(@Nullable Object result) {
    super("the result is not to be cached", null, false, false);
    this.result = result;
  }

  @Nullable Object result() {
    return result;
  }
}
