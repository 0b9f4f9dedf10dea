/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.StoreException;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One node of a cluster, with its {@link CommandGate} and its connection. Thread-safe. */
final class ClusterNode {
  /*
   * The first command puts the gate into RECONNECTING, so that commands wait for the first
   * connection. After that, Lettuce reconnects by itself. But if the node leaves the cluster and
   * returns, Lettuce replaces the connection object. So while commands fail, this class
   * periodically asks Lettuce for the current object.
   */
  private static final long CONNECTION_REFETCH_INTERVAL_NANOS = 500_000_000;

  private final Environment environment;
  private final String name;
  private final String host;
  private final int port;
  private final Consumer<StatefulRedisConnection<byte[], byte[]>> reauthenticate;
  private final AtomicIntegerArray pendingCommandsBySlot =
      new AtomicIntegerArray(SlotHash.SLOT_COUNT);
  private volatile @Nullable StateListener stateListener;
  private final Redactor redactor;
  private final Supplier<CompletionStage<StatefulRedisConnection<byte[], byte[]>>> connect;
  private final Runnable refreshTopology;
  private final CommandGate gate;
  private final Object firstConnectLock = new Object();
  private volatile boolean firstConnectStarted;
  private final AtomicBoolean connecting = new AtomicBoolean();
  private final AtomicLong lastFetchAtNanos = new AtomicLong();
  private volatile @Nullable StatefulRedisConnection<byte[], byte[]> connection;

  /**
   * Creates a node without connecting.
   *
   * @param connect returns Lettuce's connection to the node; may block or throw
   * @param refreshTopology runs at any sign that the node's role has changed
   */
  ClusterNode(
      Environment environment,
      String host,
      int port,
      Redactor redactor,
      long graceNanos,
      Supplier<CompletionStage<StatefulRedisConnection<byte[], byte[]>>> connect,
      Runnable refreshTopology,
      Consumer<StatefulRedisConnection<byte[], byte[]>> reauthenticate) {
    this.environment = environment;
    this.name = RedisUriText.formatAddress(host, port);
    this.host = host;
    this.port = port;
    this.reauthenticate = reauthenticate;
    this.redactor = redactor;
    this.connect = connect;
    this.refreshTopology = refreshTopology;
    this.gate =
        new CommandGate(
            environment,
            name,
            redactor,
            graceNanos,
            ConnectionPolicy.MAX_PENDING_COMMANDS,
            this::dispatch,
            refreshTopology);
  }

  String name() {
    return name;
  }

  String host() {
    return host;
  }

  int port() {
    return port;
  }

  CommandGate gate() {
    return gate;
  }

  <T> CompletionStage<T> send(int slot, RedisCall<T> call) {
    if (!firstConnectStarted) {
      synchronized (firstConnectLock) {
        if (!firstConnectStarted) {
          gate.onDisconnected();
          fetchConnection();
          firstConnectStarted = true;
        }
      }
    }
    pendingCommandsBySlot.incrementAndGet(slot);
    CompletionStage<T> reply = gate.send(call);
    reply.whenComplete((value, error) -> {
      pendingCommandsBySlot.decrementAndGet(slot);
      StatefulRedisConnection<byte[], byte[]> current = connection;
      if (error instanceof StoreException) {
        refetchConnectionIfDue();
      } else if (error != null
          && current != null
          && ConnectionPolicy.isUnauthenticated(String.valueOf(error.getMessage()))) {
        reauthenticate.accept(current);
      }
    });
    return reply;
  }

  boolean hasPendingCommands(int slot) {
    return pendingCommandsBySlot.get(slot) > 0;
  }

  private void refetchConnectionIfDue() {
    long last = lastFetchAtNanos.get();
    if (!gate.isClosed() && environment.nanoTime() - last >= CONNECTION_REFETCH_INTERVAL_NANOS) {
      fetchConnection();
    }
  }

  private void fetchConnection() {
    if (!connecting.compareAndSet(false, true)) {
      return;
    }
    lastFetchAtNanos.set(environment.nanoTime());
    ConnectionUtils.connectInBackground(environment, connect, this::onConnectResult);
  }

  private void onConnectResult(
      @Nullable StatefulRedisConnection<byte[], byte[]> newConnection, @Nullable Throwable error) {
    if (newConnection == null) {
      connecting.set(false);
      gate.markUnreachable(
          error == null ? "no connection" : ConnectErrors.describeConnectFailure(error, redactor));
      return;
    }
    boolean isNew = !newConnection.equals(connection);
    if (isNew) {
      connection = newConnection;
      StateListener listener = new StateListener(newConnection);
      stateListener = listener;
      newConnection.addListener(listener);
    }
    connecting.set(false);
    // If the connection is not open yet, StateListener notifies the gate when it opens.
    if (isNew && newConnection.isOpen()) {
      gate.onConnected();
    }
  }

  private void dispatch(RedisCall<?> call) {
    StatefulRedisConnection<byte[], byte[]> current = connection;
    if (current == null) {
      throw new IllegalStateException("a command gate is up without a connection");
    }
    if (call.needsAsking()) {
      // Dispatch both together, because ASKING applies only to the very next command.
      current.dispatch(
          List.of(
              new AsyncCommand<>(
                  new Command<>(CommandType.ASKING, new StatusOutput<>(ByteArrayCodec.INSTANCE))),
              call));
    } else {
      current.dispatch(call);
    }
  }

  /** Fails the queued commands. Lettuce closes the connection. */
  void close() {
    gate.close();
    StateListener listener = stateListener;
    if (listener != null) {
      listener.observedConnection.removeListener(listener);
    }
  }

  private final class StateListener implements RedisConnectionStateListener {
    private final StatefulRedisConnection<byte[], byte[]> observedConnection;

    StateListener(StatefulRedisConnection<byte[], byte[]> observedConnection) {
      this.observedConnection = observedConnection;
    }

    @Override
    public void onRedisConnected(RedisChannelHandler<?, ?> source, SocketAddress socketAddress) {
      if (observedConnection.equals(connection)) {
        gate.onConnected();
      }
    }

    @Override
    public void onRedisDisconnected(RedisChannelHandler<?, ?> source) {
      if (observedConnection.equals(connection)) {
        gate.onDisconnected();
        refreshTopology.run();
      }
    }
  }
}
