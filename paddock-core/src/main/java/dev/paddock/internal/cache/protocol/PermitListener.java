/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

/** Receives notifications about a load limit, on any thread. Must not block or throw. */
@FunctionalInterface
public interface PermitListener {
  /**
   * Reports a change.
   *
   * @param processes how many processes use the limit; 0 if unknown
   * @param report whether this process should send a {@link PermitRequest} now
   */
  void changed(int processes, boolean report);
}
