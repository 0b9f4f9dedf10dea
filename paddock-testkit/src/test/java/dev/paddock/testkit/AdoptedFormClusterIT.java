/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("ci")
final class AdoptedFormClusterIT extends AdoptedFormContract {
  private static RedisClusterProcess redis;

  @BeforeAll
  static void start() {
    redis = RedisClusterProcess.start();
  }

  @AfterAll
  static void stop() {
    redis.close();
  }

  @Override
  FillStoreHarness newHarness() {
    return new RedisServerHarness(
        redis,
        environment ->
            RedisFillStore.open(new RoutingTransport(RealServers.of(redis)), environment, OPTIONS));
  }
}
