/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.internal.TransportTesting;

/** Opens the transport that underlies a store. */
final class LettuceTransports {
  private LettuceTransports() {}

  static LettuceTransport open(
      StoreFactory factory, Environment environment, StoreOptions options) {
    return ((LettuceStoreFactory) factory).openTransport(environment, options);
  }

  static LettuceTransport open(StoreFactory factory, Environment environment) {
    return open(factory, environment, TransportTesting.LONG_TIMEOUT_OPTIONS);
  }

  static LettuceTransport open(String uri, Environment environment) {
    return open(LettuceRedis.connect(uri), environment);
  }
}
