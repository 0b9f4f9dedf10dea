/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.ChannelOption;
import java.util.concurrent.atomic.AtomicBoolean;

/** Gives connections buffers that run out of memory if they grow beyond a limit. */
final class ScarceMemory extends AbstractByteBufAllocator implements NettyCustomizer {
  static final int LIMIT_BYTES = 1 << 20;

  private final AtomicBoolean failsNext = new AtomicBoolean();

  void failNextAllocation() {
    failsNext.set(true);
  }

  @Override
  public void afterBootstrapInitialized(Bootstrap bootstrap) {
    bootstrap.option(ChannelOption.ALLOCATOR, this);
  }

  @Override
  protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
    return new UnpooledHeapByteBuf(this, initialCapacity, maxCapacity) {
      @Override
      protected byte[] allocateArray(int bytes) {
        return allocate(bytes);
      }
    };
  }

  private byte[] allocate(int bytes) {
    if (bytes > LIMIT_BYTES || failsNext.getAndSet(false)) {
      throw new OutOfMemoryError("Cannot reserve " + bytes + " bytes");
    }
    return new byte[bytes];
  }

  @Override
  protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
    return newHeapBuffer(initialCapacity, maxCapacity);
  }

  @Override
  public boolean isDirectBufferPooled() {
    return false;
  }
}
