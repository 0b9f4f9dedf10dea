/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.lettuce.internal.ThreadEndGuard;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** This test is here because it needs Netty 4.2. */
final class ThreadEndGuardTest extends ChannelOutboundHandlerAdapter implements NettyCustomizer {
  private final CompletableFuture<Channel> connecting = new CompletableFuture<>();

  @Override
  public void afterChannelInitialized(Channel channel) {
    channel.pipeline().addFirst(this);
  }

  /** Imitates a server whose packets are lost. */
  @Override
  public void connect(
      ChannelHandlerContext context, SocketAddress to, SocketAddress from, ChannelPromise result) {
    connecting.complete(context.channel());
  }

  @Test
  void shutDown_whileTheThreadIsBusy_closesASocketThatIsStillConnecting() throws Exception {
    ThreadEndGuard guard = new ThreadEndGuard(this);
    RedisClient client =
        RedisClient.create(ClientResources.builder().nettyCustomizer(guard).build());
    var _ = client.connectAsync(StringCodec.UTF8, RedisURI.create("127.0.0.1", 1));
    Channel channel = connecting.get(1, MINUTES);

    CompletableFuture.completedFuture(client)
        .thenComposeAsync(guard::shutDown, channel.eventLoop())
        .get(1, MINUTES);

    assertThat(channel.isOpen()).isFalse();
  }
}
