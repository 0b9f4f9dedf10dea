/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.jdbc.internal.DeliveryRoute;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import dev.paddock.spring.boot.internal.redis.SpareRoute;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;

/**
 * Gives the outbox relay a spare connection while the application's connection does not answer.
 * Evictions must still get through, because other instances may be reading from Redis. Normally the
 * relay uses the application's connection, which is sure to reach the right server.
 *
 * <p>The relay switches after one to two seconds. It cannot wait for Lettuce, which stays connected
 * to a frozen primary and waits up to 30 seconds between reconnects. The server's identity is read
 * on the connection that delivers a row, so a delivery to an old primary is noticed and repeated.
 * Cluster clients and custom cache writers have no spare connection.
 */
final class SpareDelivery implements DeliveryRoute {

  private static final Log log = Logs.of(SpareDelivery.class);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  private record SpareConnection(
      SpareRoute connection, Paddock engine, ChangeLogClient changeLog, ConnectionProbe probe) {}

  /** Checks whether a connection responds, with at most one command in flight. */
  private static final class ConnectionProbe {
    private final FactoryTransport transport;
    private CompletableFuture<?> reply = CompletableFuture.completedFuture(true);
    private long sentNanos = System.nanoTime() - PROBE_TIMEOUT.toNanos();
    private boolean lastProbeFailed;

    ConnectionProbe(FactoryRoute route) {
      this.transport = new FactoryTransport(route, false);
    }

    boolean checkUnresponsive() {
      boolean due = System.nanoTime() - sentNanos >= PROBE_TIMEOUT.toNanos();
      if (!reply.isDone()) {
        return due || lastProbeFailed;
      }
      lastProbeFailed = reply.isCompletedExceptionally();
      if (due) {
        sentNanos = System.nanoTime();
        reply =
            transport
                .timeMicros(new byte[0])
                .exceptionallyCompose(failure ->
                    RedisError.isEvalRefused(failure)
                        ? CompletableFuture.completedFuture(0L)
                        : CompletableFuture.failedFuture(failure))
                .toCompletableFuture();
      }
      return lastProbeFailed;
    }
  }

  private final AdoptedStore store;
  private final ReentrantLock lock = new ReentrantLock();
  private final ConnectionProbe applicationConnectionProbe;
  private volatile @Nullable SpareConnection spareConnection;
  private volatile boolean closed;
  private long lastConnectAttemptNanos = System.nanoTime() - PROBE_TIMEOUT.toNanos();

  SpareDelivery(AdoptedStore store) {
    this.store = store;
    this.applicationConnectionProbe = new ConnectionProbe(store.route());
  }

  /**
   * Opens, replaces or closes the spare connection as needed, and returns whether the relay should
   * use it. May block for a few seconds.
   */
  boolean activateIfNeeded() {
    if (lock.tryLock()) {
      try {
        // A custom writer always deletes through the application's connection. The relay must watch
        // that same connection for restarts and failovers, so it gets no spare.
        boolean needed =
            !closed
                && !WriterRegistry.of(store).hasCustomWriter()
                && applicationConnectionProbe.checkUnresponsive();
        SpareConnection open = spareConnection;
        if (open != null && (!needed || open.probe.checkUnresponsive())) {
          disconnect();
        }
        if (needed
            && spareConnection == null
            && System.nanoTime() - lastConnectAttemptNanos >= PROBE_TIMEOUT.toNanos()) {
          spareConnection = connect();
          lastConnectAttemptNanos = System.nanoTime();
        }
      } finally {
        lock.unlock();
      }
    }
    if (closed) {
      disconnect();
    }
    return spareConnection != null;
  }

  private @Nullable SpareConnection connect() {
    SpareRoute connection = SpareRoute.of(store.route());
    if (connection == null) {
      return null;
    }
    FactoryTransport transport = new FactoryTransport(connection.route(), false);
    try {
      Paddock engine =
          Paddock.newBuilder()
              .closeOnShutdown(false)
              .connectTimeout(CONNECT_TIMEOUT)
              .store((environment, options) -> AdoptedForm.open(transport, environment, options))
              .build();
      log.warn(
          "The application's Redis connection does not answer, so the outbox relay uses a new one.");
      return new SpareConnection(
          connection,
          engine,
          new ChangeLogClient(engine, new KeyDeleter(store, connection.route())),
          new ConnectionProbe(connection.route()));
    } catch (StoreException e) {
      // No need to log this, because the relay logs its failed deliveries.
      connection.close();
      return null;
    }
  }

  private void disconnect() {
    SpareConnection open = spareConnection;
    spareConnection = null;
    if (open != null) {
      open.engine.close();
      open.connection.close();
    }
  }

  void close() {
    closed = true;
    disconnect();
  }

  private SpareConnection requireSpareConnection() {
    SpareConnection open = spareConnection;
    if (open == null) {
      throw new IllegalStateException("the spare connection has been closed");
    }
    return open;
  }

  @Override
  public Invalidator invalidator() {
    return requireSpareConnection().changeLog.invalidator();
  }

  @Override
  public CompletionStage<?> logChange(
      Invalidation invalidation, byte @Nullable [] custom, long writer) {
    return requireSpareConnection().changeLog.logChange(invalidation, custom, writer);
  }

  @Override
  public CompletionStage<?> sendAfterLogging(Invalidation invalidation) {
    return requireSpareConnection()
        .changeLog
        .sendInvalidation(invalidation, () -> send(invalidation));
  }

  @Override
  public void deliver(String cache, byte[] payload) {
    AdoptedRow.fromPayload(payload)
        .deliver(WriterRegistry.of(store), requireSpareConnection().connection.route());
  }

  @Override
  public DeliveryRoute forRelay() {
    return this;
  }
}
