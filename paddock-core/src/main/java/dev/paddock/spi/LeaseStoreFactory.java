/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

/** Opens the {@link LeaseStore} of a {@link dev.paddock.LeaseLock}. */
@FunctionalInterface
public interface LeaseStoreFactory {
  /**
   * Connects to the store and checks that it is usable. It may block until the connect timeout.
   *
   * @param environment clocks, timers, executor and randomness
   * @param options the timeouts
   * @return a store that is ready for use
   * @throws dev.paddock.StoreException if the store is unreachable, rejects the credentials, or is
   *     unsuitable for locks
   */
  LeaseStore open(Environment environment, StoreOptions options);
}
