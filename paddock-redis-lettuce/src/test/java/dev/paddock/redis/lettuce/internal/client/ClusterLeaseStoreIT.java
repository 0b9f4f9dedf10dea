/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.LeaseStoreHarness;
import dev.paddock.testkit.LeaseStoreTck;
import dev.paddock.testkit.RealTimeLeaseHarness;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.internal.TransportTesting;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the lease store conformance suite on a real cluster, with leases spread over the shards. */
@Tag("ci")
final class ClusterLeaseStoreIT extends LeaseStoreTck {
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
  protected LeaseStoreHarness newHarness() {
    return new RealTimeLeaseHarness(
        Duration.ofMillis(300),
        environment ->
            LettuceRedis.leases(cluster.uri())
                .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
