/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.FillStoreTck;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import dev.paddock.testkit.internal.TransportTesting;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the conformance suite on a primary that is discovered through Sentinel. */
@Tag("full")
final class JedisSentinelFillStoreIT extends FillStoreTck {
  private static SentinelGroup group;

  @BeforeAll
  static void start() {
    // The suite pauses the server, and the Sentinels must not fail over when it does.
    group = SentinelGroup.start(Duration.ofMinutes(1));
  }

  @AfterAll
  static void stop() {
    group.close();
  }

  @Override
  protected FillStoreHarness newHarness() {
    return new RedisServerHarness(
        group.primary(),
        environment ->
            JedisRedis.connect(group.uri())
                .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
