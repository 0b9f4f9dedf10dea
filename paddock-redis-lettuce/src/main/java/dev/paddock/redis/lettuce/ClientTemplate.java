/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.event.DefaultEventPublisherOptions;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import org.jspecify.annotations.Nullable;

/**
 * The resources and options from which an {@link OwnedClient} is built.
 *
 * @param shared the application's resources, or null if the client gets its own threads
 * @param options the base options, some of which the client overrides
 */
record ClientTemplate(@Nullable ClientResources shared, ClientOptions options) {
  static final ClientTemplate PLAIN = new ClientTemplate(null, ClientOptions.create());

  /** The size of each of Lettuce's thread pools, enough for a command and a pub/sub connection. */
  private static final int THREADS = 2;

  /** Returns a builder of resources that can be shut down without affecting the application. */
  ClientResources.Builder resources() {
    if (shared == null) {
      return ClientResources.builder()
          .ioThreadPoolSize(THREADS)
          .computationThreadPoolSize(THREADS)
          .commandLatencyRecorder(CommandLatencyRecorder.disabled());
    }
    // At shutdown, Lettuce spares only the resources that were set explicitly on the builder.
    return shared
        .mutate()
        .eventLoopGroupProvider(shared.eventLoopGroupProvider())
        .eventExecutorGroup(shared.eventExecutorGroup())
        .timer(shared.timer())
        .addressResolverGroup(shared.addressResolverGroup())
        .commandLatencyRecorder(shared.commandLatencyRecorder())
        .commandLatencyPublisherOptions(DefaultEventPublisherOptions.disabled());
  }

  NettyCustomizer customizer() {
    return shared == null ? new NettyCustomizer() {} : shared.nettyCustomizer();
  }
}
