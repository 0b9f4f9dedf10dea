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
