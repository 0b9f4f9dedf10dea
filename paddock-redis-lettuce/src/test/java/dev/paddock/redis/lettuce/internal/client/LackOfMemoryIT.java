/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.redis.lettuce.LettuceClients;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.resource.ClientResources;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the connections of stores have the guard that {@link ReplyGuardIT} tests. */
@Tag("ci")
final class LackOfMemoryIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @AutoClose private final RealTimeEnvironment environment = RealTimeEnvironment.create();

  @AutoClose("shutdown")
  private final ClientResources resources =
      ClientResources.builder().nettyCustomizer(new ScarceMemory()).build();

  private final LettuceClients clients = LettuceClients.with(resources, ClientOptions.create());

  private void assertRecovers(StoreFactory factory, RedisConsole console) {
    console.command("SETRANGE", "{slot}huge", 2 * ScarceMemory.LIMIT_BYTES, "x");
    FillStore store = factory.open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS);
    try {
      assertThat(store.read(StoreKey.of("{slot}huge")))
          .failsWithin(TIMEOUT)
          .withThrowableThat()
          .withRootCauseInstanceOf(OutOfMemoryError.class);
      assertThat(store.read(StoreKey.of("{slot}missing")))
          .succeedsWithin(TIMEOUT)
          .isEqualTo(ReadReply.MISSING);
    } finally {
      store.close();
    }
  }

  @Test
  void readAfterALostReply_getsItsOwn_onAServer() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        RedisClient client = RedisClient.create(resources)) {
      RedisURI uri = RedisURI.create(redis.uri());

      assertRecovers(clients.connect(uri, ReadFrom.UPSTREAM), redis.console());
      assertRecovers(LettuceRedis.using(client, uri), redis.console());
    }
  }

  @Test
  void readAfterALostReply_getsItsOwn_onACluster() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      RedisURI node = RedisURI.create(cluster.masters().get(0).uri());

      assertRecovers(clients.connect(List.of(node)), cluster.console());
      try (RedisClusterClient client = RedisClusterClient.create(resources, node)) {
        assertRecovers(LettuceRedis.using(client), cluster.console());
      }
    }
  }
}
