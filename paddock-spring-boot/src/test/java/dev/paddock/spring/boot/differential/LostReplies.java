/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.VoidOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.DecoratedCommand;
import io.lettuce.core.protocol.RedisCommand;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Loses replies inside Lettuce, below the connection factory. Redis executes the command and the
 * connection stays healthy, but the command never completes. Reads and blocking commands are
 * spared, because plain Spring would wait for them until its timeout.
 */
final class LostReplies implements NettyCustomizer {
  private final AtomicInteger lost = new AtomicInteger();
  private volatile boolean losing;

  void begin() {
    losing = true;
  }

  /**
   * Stops losing replies, once at least one is lost. A background write may be sent after its call
   * has returned.
   */
  void end() {
    Waits.retry("a lost reply", () -> lost.get() > 0);
    losing = false;
  }

  @Override
  public void afterChannelInitialized(Channel channel) {
    channel
        .pipeline()
        .addLast(
            new ChannelOutboundHandlerAdapter() {
              @Override
              @SuppressWarnings("FutureReturnValueIgnored") // Returns the same promise.
              public void write(
                  ChannelHandlerContext context, Object message, ChannelPromise promise) {
                context.write(
                    message instanceof RedisCommand<?, ?, ?> command && loses(command)
                        ? detachedCopy(command)
                        : message,
                    promise);
              }
            });
  }

  private boolean loses(RedisCommand<?, ?, ?> command) {
    return losing && command.getType() != CommandType.GET && isReactive(command);
  }

  /** Looks through the wrappers that Lettuce adds on a Cluster and for metrics. */
  private static boolean isReactive(RedisCommand<?, ?, ?> command) {
    return command.getClass().getName().startsWith("io.lettuce.core.RedisPublisher")
        || (command instanceof DecoratedCommand<?, ?, ?> wrapper
            && isReactive(wrapper.getDelegate()));
  }

  @SuppressWarnings("unchecked") // The arguments are only encoded.
  private Object detachedCopy(RedisCommand<?, ?, ?> command) {
    lost.incrementAndGet();
    return new Command<>(
        command.getType(),
        new VoidOutput<>(ByteArrayCodec.INSTANCE),
        (CommandArgs<byte[], byte[]>) command.getArgs());
  }
}
