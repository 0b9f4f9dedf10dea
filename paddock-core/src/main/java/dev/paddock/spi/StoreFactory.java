/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

/** Opens the store for one {@link dev.paddock.Paddock}. */
@FunctionalInterface
public interface StoreFactory {
  /**
   * Connects to the store and checks that it is usable. It may block for up to {@link
   * StoreOptions#connectTimeout()}.
   *
   * @param environment the clocks, timers, executor and randomness that the store should use
   * @throws dev.paddock.StoreException if the store is unreachable, rejects the credentials or is
   *     not supported
   */
  FillStore open(Environment environment, StoreOptions options);
}
