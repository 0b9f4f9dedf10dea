/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.protocol.RedisHandshakeHandler;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A connection that closes before the client has seen the reply to its handshake. */
@Tag("ci")
final class LostHandshakeIT {
  enum Client {
    STORE,
    CLUSTER,
    TOOL
  }

  @ParameterizedTest
  @EnumSource
  void connectionClosedDuringTheHandshake_isRetriedOnce(Client client) throws IOException {
    try (RedisServerProcess redis = RedisServerProcess.start("--requirepass", "right");
        CloudRedisProxy proxy = new CloudRedisProxy(redis.port())) {
      AtomicInteger hangUps = new AtomicInteger(1);
      proxy.commandRewriter =
          words -> hangUps.getAndDecrement() > 0 ? CloudRedisProxy.HANG_UP : words;
      String uri = "redis://:wrong@127.0.0.1:" + proxy.port();

      assertThatThrownBy(() -> connect(uri, client))
          .hasMessageContaining("it refuses the user or the password");

      hangUps.set(3);
      assertThatThrownBy(() -> connect(uri, client))
          .hasMessageContaining("it closed the connection before it answered");
      assertThat(hangUps).hasValue(1);
    }
  }

  /**
   * Simulates a server that closes the connection so early that Lettuce no longer finds its
   * handshake handler in the Netty pipeline.
   */
  @Test
  void connectionClosedBeforeTheHandshakeStarts_isRetriedOnce() {
    AtomicInteger losses = new AtomicInteger(1);
    NettyCustomizer losing =
        new NettyCustomizer() {
          @Override
          public void afterChannelInitialized(Channel channel) {
            if (losses.getAndDecrement() > 0) {
              channel.pipeline().remove(RedisHandshakeHandler.class);
            }
          }
        };
    ClientResources resources = ClientResources.builder().nettyCustomizer(losing).build();
    try (RedisServerProcess redis = RedisServerProcess.start("--requirepass", "right");
        RedisClient client = RedisClient.create(resources)) {
      RedisURI uri = RedisURI.create("redis://:wrong@127.0.0.1:" + redis.port());

      assertThatThrownBy(() -> open(LettuceRedis.using(client, uri)))
          .hasMessageContaining("it refuses the user or the password");

      losses.set(3);
      assertThatThrownBy(() -> open(LettuceRedis.using(client, uri)))
          .hasMessageContaining("it closed the connection before it answered");
      assertThat(losses).hasValue(1);
    } finally {
      resources.shutdown().syncUninterruptibly();
    }
  }

  private static void open(StoreFactory store) {
    Paddock.newBuilder().store(store).connectTimeout(Duration.ofMinutes(1)).build().close();
  }

  private static void connect(String uri, Client client) {
    if (client == Client.TOOL) {
      try (LettuceServers servers = LettuceServers.create(Duration.ofMinutes(1))) {
        servers.connect(RedisURI.create(uri)).close();
      }
    } else {
      open(
          client == Client.CLUSTER
              ? LettuceRedis.connect(List.of(RedisURI.create(uri)))
              : LettuceRedis.connect(uri));
    }
  }
}
