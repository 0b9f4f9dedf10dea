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
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.protocol.ProtocolVersion;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/**
 * Runs the conformance suite over RESP2, with all stores sharing one application cluster client.
 */
@Tag("full")
final class ClusterSharedClientFillStoreIT extends FillStoreTck {
  private static RedisClusterProcess cluster;
  private static RedisClusterClient client;

  @BeforeAll
  static void start() {
    cluster = RedisClusterProcess.start();
    client = RedisClusterClient.create(cluster.nodes().get(0).uri());
    client.setOptions(
        ClusterClientOptions.builder().protocolVersion(ProtocolVersion.RESP2).build());
  }

  @AfterAll
  static void stop() {
    client.shutdown(0, 2, TimeUnit.SECONDS);
    cluster.close();
  }

  @Override
  protected FillStoreHarness newHarness() {
    return new RedisServerHarness(
        cluster,
        environment ->
            LettuceRedis.using(client).open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
