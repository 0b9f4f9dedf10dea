/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Replays queued evictions once more at shutdown. Doing so when beans are destroyed is too late,
 * because Spring has stopped the connection factories by then.
 */
final class ShutdownReplay implements SmartLifecycle {
  private static final Duration LIMIT = Duration.ofSeconds(4);

  private final ConfigurableListableBeanFactory beans;
  private volatile boolean running;

  ShutdownReplay(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  /** After the web server has drained, and just before the connection factories in phase 0. */
  @Override
  public int getPhase() {
    return 1;
  }

  @Override
  public void start() {
    running = true;
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public void stop() {
    running = false;
    Stream<CompletableFuture<?>> adopted =
        Protection.adoptedStores(beans)
            .flatMap(store -> store.caches().stream())
            .map(cache -> cache.replay().flush());
    Stream<CompletableFuture<?>> engines =
        Protection.engines(beans).stream()
            .map(
                engine ->
                    Workers.start(
                        () ->
                            engine
                                .invalidator()
                                .flush()
                                .toCompletableFuture()
                                .thenApply(ended -> null)));
    // Each queue logs what it still holds when it is closed.
    Workers.awaitQuietly(
        CompletableFuture.allOf(Stream.concat(adopted, engines).toArray(CompletableFuture[]::new)),
        LIMIT);
  }
}
