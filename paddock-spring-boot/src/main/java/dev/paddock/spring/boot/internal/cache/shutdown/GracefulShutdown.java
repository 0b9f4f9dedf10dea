/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.shutdown;

import dev.paddock.Paddock;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Releases the leases of running loads and retries unconfirmed writes at shutdown. Doing so when
 * beans are destroyed is too late, because Spring has stopped the connection factories by then.
 */
public final class GracefulShutdown implements SmartLifecycle {
  private static final Duration MIN_REPLY_TIMEOUT = Duration.ofSeconds(1);

  private final ConfigurableListableBeanFactory beans;

  /**
   * The time limit for each step: retrying on the usual connection, then on a spare one, and
   * closing connections.
   */
  private final Duration stepTimeout;

  private volatile boolean running;
  private volatile @Nullable Paddock autoConfiguredEngine;

  public GracefulShutdown(ConfigurableListableBeanFactory beans) {
    this(beans, Duration.ofSeconds(2));
  }

  public GracefulShutdown(ConfigurableListableBeanFactory beans, Duration stepTimeout) {
    this.stepTimeout = stepTimeout;
    this.beans = beans;
  }

  /**
   * Names the engine that was built from the application's connection factory. One that the
   * application has built keeps its connections, and may outlive the context.
   */
  public void setAutoConfiguredEngine(Paddock engine) {
    autoConfiguredEngine = engine;
  }

  /** Stops this bean after the web server drains, but before the connection factories (phase 0). */
  @Override
  public int getPhase() {
    return 1;
  }

  @Override
  public void start() {
    running = true;
    setConnectionsStopped(false);
    ProtectionContext.adoptedStores(beans).forEach(store -> store.setPaused(false));
    ProtectionContext.adoptedStores(beans).forEach(AdoptedStore::awaitConnection);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public void stop() {
    running = false;
    ProtectionContext.adoptedStores(beans).forEach(store -> store.setPaused(true));
    CompletableFuture<?>[] replays =
        ProtectionContext.engines(beans).stream()
            .map(engine -> ThreadUtils.callOrFailedFuture(() -> flushQueuedWrites(engine)))
            .toArray(CompletableFuture[]::new);
    CompletableFuture<?>[] loads =
        Stream.concat(
                Beans.existingSingletons(beans, Paddock.class).stream()
                    .map(GracefulShutdown::releaseLeases),
                ProtectionContext.adoptedStores(beans).map(GracefulShutdown::finishLoads))
            .toArray(CompletableFuture[]::new);
    CompletableFuture<?> usual =
        CompletableFuture.allOf(CompletableFuture.allOf(replays), CompletableFuture.allOf(loads));
    ThreadUtils.awaitQuietly(usual, stepTimeout);

    // Resend on new connections, as the client may take 30 seconds to reconnect after an outage.
    List<Runnable> closers = new ArrayList<>();
    CompletableFuture<?>[] resends =
        ProtectionContext.adoptedStores(beans)
            .map(store -> WriterRegistry.of(store).resendOnSpareConnection(closers::add))
            .toArray(CompletableFuture[]::new);
    // Do not warn of a timeout, because each replay queue logs its unsent writes when it closes.
    ThreadUtils.awaitQuietly(
        CompletableFuture.allOf(usual, CompletableFuture.allOf(resends)), stepTimeout);
    closers.forEach(Runnable::run);
    ProtectionContext.adoptedStores(beans).forEach(store -> store.route().abortConnects());
    CompletableFuture<?>[] closing =
        ProtectionContext.adoptedStores(beans)
            .map(store -> store.route().closingConnections().whenClosed())
            .toArray(CompletableFuture[]::new);
    ThreadUtils.awaitQuietly(CompletableFuture.allOf(closing), stepTimeout);
    // Spring stops the connection factories next, so calls will fail although Redis is healthy.
    setConnectionsStopped(true);
  }

  private void setConnectionsStopped(boolean stopped) {
    Stream.concat(
            Stream.ofNullable(autoConfiguredEngine),
            ProtectionContext.adoptedStores(beans).map(AdoptedStore::paddock))
        .flatMap(engine -> engine.caches().stream())
        .forEach(cache -> Protector.of(cache).setConnectionsStopped(stopped));
  }

  /**
   * Releases leases and waits for pending fills, but only while Redis responds. Leases expire
   * anyway, and a lost fill costs only a miss.
   */
  private static CompletableFuture<?> finishLoads(AdoptedStore store) {
    FactoryRoute route = store.route();
    CompletableFuture<?> released = releaseLeases(store.paddock());
    // Do not wait if Redis has never replied, because no load can have obtained a lease.
    if (!route.dispatcher.replies.hasRedisReplied()) {
      return CompletableFuture.completedFuture(true);
    }
    // Also wait for background fills and releases, which would otherwise leave their leases behind.
    return route.dispatcher.replies.whenDoneOrStalled(
        CompletableFuture.allOf(released, route.whenCommandsFinish()),
        Collections.max(List.of(store.commandTimeout(), MIN_REPLY_TIMEOUT)));
  }

  /** Releases the leases of running loads, so that other instances need not wait for them. */
  private static CompletableFuture<?> releaseLeases(Paddock engine) {
    return CompletableFuture.allOf(
        engine.caches().stream()
            .map(cache -> Protector.of(cache).releaseLeases())
            .toArray(CompletableFuture[]::new));
  }

  private static CompletableFuture<@Nullable Object> flushQueuedWrites(Paddock engine) {
    return Invalidators.of(engine).flush().toCompletableFuture().thenApply(ended -> null);
  }
}
