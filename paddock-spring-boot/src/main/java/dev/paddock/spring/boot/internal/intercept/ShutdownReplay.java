/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.intercept;

import dev.paddock.Paddock;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.writer.StoreWriters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Releases fill leases and replays queued evictions once more at shutdown. Doing so when beans are
 * destroyed is too late, because Spring has stopped the connection factories by then.
 */
public final class ShutdownReplay implements SmartLifecycle {
  /** How long each of the two steps may take. */
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private final ConfigurableListableBeanFactory beans;
  private volatile boolean running;

  public ShutdownReplay(ConfigurableListableBeanFactory beans) {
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
    Protection.adoptedStores(beans).forEach(store -> store.route().setPaused(false));
    Protection.adoptedStores(beans).forEach(AdoptedStore::awaitConnection);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public void stop() {
    running = false;
    Protection.adoptedStores(beans).forEach(store -> store.route().setPaused(true));
    CompletableFuture<?>[] replays =
        Protection.engines(beans).stream()
            .map(engine -> Workers.start(() -> flush(engine)))
            .toArray(CompletableFuture[]::new);
    // Other instances would wait for loads that die with this one.
    CompletableFuture<?>[] releases =
        Protection.engines(beans).stream()
            .flatMap(engine -> engine.caches().stream())
            .map(cache -> Coordinator.of(cache).releaseLeases())
            .toArray(CompletableFuture[]::new);
    // Fills and releases in the background would otherwise leave their leases behind.
    CompletableFuture<?>[] commands =
        Protection.adoptedStores(beans)
            .map(AdoptedStore::route)
            // Without a first reply there are no leases, and the wait would be for a hung Redis.
            .filter(FactoryRoute::hasReplied)
            .map(FactoryRoute::idle)
            .toArray(CompletableFuture[]::new);
    CompletableFuture<?> usual =
        CompletableFuture.allOf(
            CompletableFuture.allOf(replays),
            CompletableFuture.allOf(releases),
            CompletableFuture.allOf(commands));
    Workers.awaitQuietly(usual, LIMIT);

    // After an outage, the application's client may wait half a minute before it reconnects.
    List<Runnable> closers = new ArrayList<>();
    CompletableFuture<?>[] spares =
        Protection.adoptedStores(beans)
            .map(store -> StoreWriters.of(store).finishOnSpare(closers::add))
            .toArray(CompletableFuture[]::new);
    // Each queue logs what it still holds when it is closed.
    Workers.awaitQuietly(CompletableFuture.allOf(usual, CompletableFuture.allOf(spares)), LIMIT);
    closers.forEach(Runnable::run);
    Protection.adoptedStores(beans).forEach(store -> store.route().abandonConnecting());
  }

  private static CompletableFuture<@Nullable Object> flush(Paddock engine) {
    return engine.invalidator().flush().toCompletableFuture().thenApply(ended -> null);
  }
}
