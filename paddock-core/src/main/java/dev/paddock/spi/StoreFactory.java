/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import dev.paddock.internal.cache.protocol.FillStore;

/**
 * Opens the Redis of one {@link dev.paddock.Paddock}. Get a factory from a client module, as with
 * {@code LettuceRedis.using(client)}, and pass it to the builder. Only Paddock implements and calls
 * it.
 */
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
  @SuppressWarnings("exports") // Applications only pass the factory on.
  FillStore open(Environment environment, StoreOptions options);
}
