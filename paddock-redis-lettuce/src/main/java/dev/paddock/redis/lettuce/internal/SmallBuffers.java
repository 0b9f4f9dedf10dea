/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal;

import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;

/**
 * Makes connections with short messages share one buffer pool, which grows in steps of 256 kB.
 * Netty's default takes 1 to 4 MB of direct memory for each I/O thread, and a buildpack image
 * allows 10 MB in all. These connections ignore {@code io.netty.allocator.type}.
 *
 * <p>Do not use it for a connection that carries large values. Its read buffer would grow on the
 * heap and never shrink, and each large write would allocate direct memory again.
 *
 * @param customizer the application's, which can still choose another allocator
 */
public record SmallBuffers(NettyCustomizer customizer) implements NettyCustomizer {
  private static final ByteBufAllocator POOL =
      new PooledByteBufAllocator(
          /* preferDirect= */ false,
          /* nHeapArena= */ 1,
          /* nDirectArena= */ 1,
          /* pageSize= */ 8192,
          /* maxOrder= */ 5,
          /* smallCacheSize= */ 32,
          /* normalCacheSize= */ 0,
          /* useCacheForAllThreads= */ false);

  @Override
  public void afterBootstrapInitialized(Bootstrap bootstrap) {
    bootstrap.option(ChannelOption.ALLOCATOR, POOL);
    customizer.afterBootstrapInitialized(bootstrap);
  }

  @Override
  public void afterChannelInitialized(Channel channel) {
    customizer.afterChannelInitialized(channel);
  }
}
