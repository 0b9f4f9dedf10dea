/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.internal.ThreadEndGuard;
import dev.paddock.spi.Environment;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Tracks a client's connection attempts until they have a Netty channel. All channels must be
 * closed before their event loop ends, or Netty logs stack traces. Thread-safe.
 */
final class ChannelTracker {
  private static final AttributeKey<CompletableFuture<Void>> CHANNEL_CREATED =
      AttributeKey.valueOf(ChannelTracker.class, "started");
  private static final long CHANNEL_WAIT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Environment environment;
  private final ThreadEndGuard guard;
  private final Map<Bootstrap, CompletableFuture<Void>> attemptsWithoutChannel =
      new ConcurrentHashMap<>();
  private final Set<EventExecutorGroup> eventLoops = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  ChannelTracker(Environment environment, ThreadEndGuard guard) {
    this.environment = environment;
    this.guard = guard;
  }

  /** Registers a connection attempt that has no channel yet. Throws if the client is closing. */
  void registerAttempt(Bootstrap bootstrap) {
    CompletableFuture<Void> started = new CompletableFuture<>();
    attemptsWithoutChannel.put(bootstrap, started);
    // Use a timeout, so that an attempt that never gets a channel is removed too.
    withTimeout(started).thenRun(() -> attemptsWithoutChannel.remove(bootstrap));
    if (closing) {
      started.complete(null);
      throw new IllegalStateException("the store is closed");
    }
    eventLoops.add(bootstrap.config().group());
    bootstrap.attr(CHANNEL_CREATED, started);
  }

  void onChannelCreated(Channel channel) {
    CompletableFuture<Void> started = channel.attr(CHANNEL_CREATED).get();
    if (started != null) {
      started.complete(null);
    }
  }

  /**
   * Waits until all connection attempts have a channel, and then closes all channels. Close
   * Lettuce's connections first, so that no further reconnect begins.
   *
   * @param reconnectWorkers the threads on which Lettuce may be starting a reconnect right now
   */
  CompletionStage<Void> closeAll(EventExecutorGroup reconnectWorkers) {
    closing = true;
    return withTimeout(
        CompletableFuture.allOf(
                attemptsWithoutChannel.values().toArray(new CompletableFuture<?>[0]))
            .thenCompose(done -> whenQueuedTasksEnd(List.of(reconnectWorkers)))
            .thenCompose(done -> whenQueuedTasksEnd(eventLoops))
            .thenRun(() -> guard.closeChannels(channel -> true))
            .thenCompose(done -> whenQueuedTasksEnd(eventLoops))
            // Wait again, because closing a channel queues its handlers' work as another task.
            .thenCompose(done -> whenQueuedTasksEnd(eventLoops)));
  }

  private CompletionStage<Void> withTimeout(CompletableFuture<Void> step) {
    try {
      Environment.Timer timer =
          environment.schedule(() -> step.complete(null), CHANNEL_WAIT_TIMEOUT_NANOS);
      return step.whenComplete((nothing, failure) -> timer.cancel());
    } catch (RejectedExecutionException e) {
      return step;
    }
  }

  /** Completes when each thread has finished the tasks that it has now. */
  private static CompletableFuture<Void> whenQueuedTasksEnd(Collection<EventExecutorGroup> groups) {
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (EventExecutorGroup group : groups) {
      for (EventExecutor thread : group) {
        try {
          all.add(CompletableFuture.runAsync(() -> {}, thread));
        } catch (RejectedExecutionException e) {
          // Skip a thread that the application has already shut down.
        }
      }
    }
    return CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]));
  }
}
