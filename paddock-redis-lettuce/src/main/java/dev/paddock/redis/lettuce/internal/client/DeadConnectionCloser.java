/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.spi.Environment;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.function.Consumer;

/**
 * Closes dead connections, so that Lettuce reconnects. Runs on the channel's event loop.
 *
 * <p><b>Silence.</b> If a request has had no response for too long, the connection is closed.
 * Without this check, a pulled cable or a dropped NAT entry would go unnoticed until the kernel
 * stops retransmitting, which takes 15 minutes on Linux. Socket options are not enough:
 * TCP_USER_TIMEOUT needs a native Netty transport, and keep-alive probes are not sent while data is
 * unacknowledged. The check runs only on writes, so it needs no timer or extra traffic, and leaves
 * idle connections alone.
 *
 * <p><b>Resets.</b> An I/O error is turned into an orderly close. Lettuce then resends all pending
 * commands after the reconnect, instead of failing the oldest.
 */
final class DeadConnectionCloser extends ChannelDuplexHandler {
  private final Environment environment;
  private final long silenceLimitNanos;
  private final Consumer<SocketAddress> onServerSilent;

  private boolean awaitingReply;
  private long awaitingSinceNanos;

  DeadConnectionCloser(
      Environment environment, long silenceLimitNanos, Consumer<SocketAddress> onServerSilent) {
    this.onServerSilent = onServerSilent;
    this.environment = environment;
    this.silenceLimitNanos = silenceLimitNanos;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    if (!awaitingReply) {
      awaitingReply = true;
      awaitingSinceNanos = environment.nanoTime();
    } else if (environment.nanoTime() - awaitingSinceNanos > silenceLimitNanos
        && context.channel().isActive()) {
      onServerSilent.accept(context.channel().remoteAddress());
      var _ = context.close();
    }
    super.write(context, message, promise);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    awaitingReply = false;
    super.channelRead(context, message);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
    if (cause instanceof IOException) {
      var _ = context.close();
    } else {
      super.exceptionCaught(context, cause);
    }
  }
}
