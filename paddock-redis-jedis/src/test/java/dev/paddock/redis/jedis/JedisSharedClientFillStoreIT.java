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
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;

/** Runs the conformance suite over RESP3, with all stores sharing the application's client. */
@Tag("full")
final class JedisSharedClientFillStoreIT extends FillStoreTck {
  private static RedisServerProcess server;
  private static RedisClient client;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    client =
        RedisClient.builder()
            .hostAndPort(new HostAndPort("127.0.0.1", server.port()))
            .clientConfig(DefaultJedisClientConfig.builder().resp3().build())
            .build();
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  @Override
  protected FillStoreHarness newHarness() {
    return new RedisServerHarness(
        server,
        environment ->
            JedisRedis.using(client).open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
