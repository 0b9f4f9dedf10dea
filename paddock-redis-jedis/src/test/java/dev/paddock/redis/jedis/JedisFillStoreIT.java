/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.FillStoreTck;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import dev.paddock.testkit.internal.TransportTesting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the conformance suite with a separate client for each store. */
@Tag("ci")
final class JedisFillStoreIT extends FillStoreTck {
  private static RedisServerProcess server;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Override
  protected FillStoreHarness newHarness() {
    return new RedisServerHarness(
        server,
        environment ->
            JedisRedis.connect(server.uri())
                .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
