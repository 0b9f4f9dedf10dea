/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.FillStoreTck;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import dev.paddock.testkit.internal.TransportTesting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the conformance suite on a primary with replicas. */
@Tag("full")
final class LettuceReplicatedFillStoreIT extends FillStoreTck {
  private static PrimaryWithReplicas group;

  @BeforeAll
  static void start() {
    group = PrimaryWithReplicas.start(2);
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
            LettuceRedis.connect(group.primary().uri())
                .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
