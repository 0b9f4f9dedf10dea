/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.FillStoreTck;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import dev.paddock.testkit.internal.TransportTesting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the conformance suite on a real cluster over RESP3, with one client per store. */
@Tag("ci")
final class ClusterFillStoreIT extends FillStoreTck {
  private static RedisClusterProcess cluster;

  @BeforeAll
  static void start() {
    cluster = RedisClusterProcess.start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Override
  protected FillStoreHarness newHarness() {
    return new RedisServerHarness(
        cluster,
        environment ->
            LettuceRedis.connect(cluster.uri())
                .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
