/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.redis.lettuce.internal.SmallBuffers;
import dev.paddock.redis.lettuce.internal.ThreadEndGuard;
import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.event.DefaultEventPublisherOptions;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultEventLoopGroupProvider;
import io.lettuce.core.resource.Transports;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A copy of the application's Lettuce client for one extra connection, with its own I/O thread.
 * That connection has {@link SmallBuffers}, so it must carry no large values.
 *
 * <p>Netty assigns its threads in turn, and has only two on a small machine. If Paddock connected
 * or reconnected between the factory's blocking and reactive connections, those would share a
 * thread. A blocking command after a reactive reply, such as Spring's lookup for a suspend
 * function, would then wait for its own thread.
 */
record SideClient(RedisClient client, ThreadEndGuard guard) {
  static SideClient copyOf(RedisClient original) {
    RedisURI uri = SpringInternals.lettuceUri(original, RedisURI.class);
    if (uri == null) {
      throw new IllegalStateException("Lettuce's client does not reveal its address");
    }
    ClientResources shared = original.getResources();
    ThreadEndGuard guard = new ThreadEndGuard(new SmallBuffers(shared.nettyCustomizer()));
    DefaultEventLoopGroupProvider ownThread = new DefaultEventLoopGroupProvider(1);
    // Set the shared resources explicitly, so that Lettuce does not shut them down with the copy.
    ClientResources resources =
        shared
            .mutate()
            .eventLoopGroupProvider(ownThread)
            .nettyCustomizer(guard)
            // Closing needs this executor, and the application's may have ended with its factory.
            .eventExecutorGroup(ownThread.allocate(Transports.eventLoopGroupClass()))
            .timer(shared.timer())
            .commandLatencyRecorder(shared.commandLatencyRecorder())
            .commandLatencyPublisherOptions(DefaultEventPublisherOptions.disabled())
            .build();
    RedisClient copy = RedisClient.create(resources, uri);
    copy.setOptions(original.getOptions());
    return new SideClient(copy, guard);
  }

  /** Closes the connection, even if it is still being opened, and ends the thread. Call it once. */
  CompletableFuture<?> shutDown() {
    CompletableFuture<?> closed = guard.shutDown(client);
    // Give up the executor's share of the thread only now that the guard has taken its own.
    ClientResources resources = client.getResources();
    long timeout = ThreadEndGuard.SHUTDOWN_TIMEOUT.toSeconds();
    var _ =
        resources
            .eventLoopGroupProvider()
            .release(resources.eventExecutorGroup(), 0, timeout, TimeUnit.SECONDS);
    return closed;
  }
}
