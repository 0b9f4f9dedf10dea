/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.internal.SmallBuffers;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.event.DefaultEventPublisherOptions;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import org.jspecify.annotations.Nullable;

/**
 * The resources and options from which an {@link OwnedClient} is built. The client overrides some
 * of the options.
 *
 * <p>The client always has its own I/O threads. Otherwise, a blocking call that the application
 * makes on one of its own could wait for itself.
 *
 * @param locksOnly whether the client never carries a cached value, so that {@link SmallBuffers}
 *     are enough
 */
public record ClientTemplate(
    @Nullable ClientResources sharedResources, ClientOptions options, boolean locksOnly) {
  public static final ClientTemplate DEFAULT = new ClientTemplate(null, ClientOptions.create());

  /** The size of each of Lettuce's thread pools, enough for a command and a pub/sub connection. */
  private static final int THREADS_PER_POOL = 2;

  public ClientTemplate(@Nullable ClientResources sharedResources, ClientOptions options) {
    this(sharedResources, options, false);
  }

  public ClientTemplate forLocks() {
    return new ClientTemplate(sharedResources, options, true);
  }

  /** Returns a builder of resources that can be shut down without affecting the application. */
  ClientResources.Builder newResourcesBuilder(boolean cluster) {
    if (sharedResources == null) {
      return ClientResources.builder()
          .ioThreadPoolSize(THREADS_PER_POOL)
          .computationThreadPoolSize(THREADS_PER_POOL)
          .commandLatencyRecorder(CommandLatencyRecorder.disabled());
    }
    // Set the shared resources explicitly, so that Lettuce does not shut them down with the store.
    return sharedResources
        .mutate()
        .ioThreadPoolSize(cluster ? sharedResources.ioThreadPoolSize() : THREADS_PER_POOL)
        .eventExecutorGroup(sharedResources.eventExecutorGroup())
        .timer(sharedResources.timer())
        .addressResolverGroup(sharedResources.addressResolverGroup())
        .commandLatencyRecorder(sharedResources.commandLatencyRecorder())
        .commandLatencyPublisherOptions(DefaultEventPublisherOptions.disabled());
  }

  NettyCustomizer customizer() {
    NettyCustomizer shared =
        sharedResources == null ? new NettyCustomizer() {} : sharedResources.nettyCustomizer();
    return locksOnly ? new SmallBuffers(shared) : shared;
  }
}
