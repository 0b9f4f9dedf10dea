/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.event.DefaultEventPublisherOptions;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.EventLoopGroupProvider;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutorGroup;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What an {@link OwnedClient} starts from.
 *
 * @param shared the application's resources, or null for threads of the client's own
 * @param options in force where the client has no choice of its own
 */
record ClientTemplate(@Nullable ClientResources shared, ClientOptions options) {
  static final ClientTemplate PLAIN = new ClientTemplate(null, ClientOptions.create());

  /** Two connections are never busier than two threads. */
  private static final int THREADS = 2;

  /** Begins resources whose shutdown ends nothing of the application's. */
  ClientResources.Builder resources() {
    if (shared == null) {
      return ClientResources.builder()
          .ioThreadPoolSize(THREADS)
          .computationThreadPoolSize(THREADS)
          .commandLatencyRecorder(CommandLatencyRecorder.disabled());
    }
    // Lettuce leaves running only what is set anew.
    return shared
        .mutate()
        .eventLoopGroupProvider(new Borrowed(shared.eventLoopGroupProvider()))
        .eventExecutorGroup(shared.eventExecutorGroup())
        .timer(shared.timer())
        .addressResolverGroup(shared.addressResolverGroup())
        .commandLatencyRecorder(shared.commandLatencyRecorder())
        .commandLatencyPublisherOptions(DefaultEventPublisherOptions.disabled());
  }

  NettyCustomizer customizer() {
    return shared == null ? new NettyCustomizer() {} : shared.nettyCustomizer();
  }

  /**
   * Leaves event loops running until the application shuts its resources down. Lettuce ends them
   * with their last client, which each failed attempt to open a store may be, while the application
   * is just about to use them.
   */
  private record Borrowed(EventLoopGroupProvider lender) implements EventLoopGroupProvider {
    @Override
    public <T extends EventLoopGroup> T allocate(Class<T> type) {
      return lender.allocate(type);
    }

    @Override
    public int threadPoolSize() {
      return lender.threadPoolSize();
    }

    @Override
    public Future<Boolean> release(
        EventExecutorGroup group, long quietPeriod, long timeout, TimeUnit unit) {
      return ImmediateEventExecutor.INSTANCE.newSucceededFuture(true);
    }

    @Override
    public Future<Boolean> shutdown(long quietPeriod, long timeout, TimeUnit unit) {
      return ImmediateEventExecutor.INSTANCE.newSucceededFuture(true);
    }
  }
}
