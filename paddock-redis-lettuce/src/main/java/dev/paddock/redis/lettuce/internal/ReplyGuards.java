/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import java.lang.reflect.Field;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Puts a {@link ReplyGuard} on each connection of a client whose resources are not Paddock's. */
public final class ReplyGuards {
  /** A client's open connections, for which it has no getter. */
  private static final @Nullable Field CHANNELS = findChannelsField();

  /** Lettuce keeps its listeners in a set, so a client gets only one of these. */
  private record Installer(ChannelGroup channels) implements RedisConnectionStateListener {
    @Override
    public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress address) {
      // Lettuce does not say which channel has connected, but calls this on its thread.
      channels.stream().filter(each -> each.eventLoop().inEventLoop()).forEach(ReplyGuard::install);
    }

    @Override
    public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {}

    @Override
    public void onRedisExceptionCaught(RedisChannelHandler<?, ?> connection, Throwable cause) {}
  }

  private ReplyGuards() {}

  /** Guards the client's present and future connections. Calling it again changes nothing. */
  public static void install(AbstractRedisClient client) {
    ChannelGroup channels = channelsOf(client);
    if (channels != null) {
      client.addListener(new Installer(channels));
      for (Channel channel : channels) {
        channel.eventLoop().execute(() -> ReplyGuard.install(channel));
      }
    }
  }

  private static @Nullable ChannelGroup channelsOf(AbstractRedisClient client) {
    try {
      return CHANNELS != null && CHANNELS.get(client) instanceof ChannelGroup group ? group : null;
    } catch (IllegalAccessException e) {
      throw new LinkageError("the field was made accessible", e);
    }
  }

  private static @Nullable Field findChannelsField() {
    try {
      Field field = AbstractRedisClient.class.getDeclaredField("channels");
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException | RuntimeException e) {
      System.getLogger("dev.paddock")
          .log(
              System.Logger.Level.WARNING,
              "Paddock cannot find the connections of your Lettuce client, which can therefore mix"
                  + " up its replies if direct memory runs out: "
                  + e);
      return null;
    }
  }
}
