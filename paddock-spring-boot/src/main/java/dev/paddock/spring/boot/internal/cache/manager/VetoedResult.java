/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import org.jspecify.annotations.Nullable;

/** Thrown by a loader, so that neither the cache nor a decorator around it stores its result. */
final class VetoedResult extends RuntimeException {
  private static final long serialVersionUID = 1;

  final transient @Nullable Object result;

  VetoedResult(@Nullable Object result) {
    super("the result is not to be cached", null, false, false);
    this.result = result;
  }
}
