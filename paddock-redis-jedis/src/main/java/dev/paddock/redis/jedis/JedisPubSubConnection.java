/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.redis.internal.PubSubConnection;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/** A Jedis pub/sub connection. A dedicated thread reads it, and worker threads write to it. */
final class JedisPubSubConnection implements PubSubConnection {
  /**
   * The interval of pings, which keep a subscribed connection from reaching the socket timeout. A
   * connection therefore times out only if it has no subscriptions, or its server has vanished.
   */
  private static final long PING_INTERVAL_NANOS = 15_000_000_000L;

  private static final int SOCKET_TIMEOUT_MILLIS = 40_000;

  @SuppressWarnings("ArrayRecordComponent") // Requests are never compared.
  private record Request(boolean subscribe, byte[] channel) {}

  private final StoreContext context;
  private final Connection connection;
  private final boolean sharded;
  private final Listener listener;
  private final Queue<Request> unsentRequests = new ConcurrentLinkedQueue<>();

  /** An error reply names no channel, so it is matched to the oldest request in this queue. */
  private final Queue<Request> unansweredRequests = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean flushQueued = new AtomicBoolean();
  private final ReentrantLock writeLock = new ReentrantLock();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean hasSubscriptions;

  private JedisPubSubConnection(
      StoreContext context, Connection connection, boolean sharded, Listener listener) {
    this.context = context;
    this.connection = connection;
    this.sharded = sharded;
    this.listener = listener;
  }

  static Connector newConnector(
      StoreContext context, boolean sharded, Supplier<Connection> connect) {
    return events ->
        context
            .workers()
            .runOnNewThread(
                "paddock-jedis-hints",
                () -> {
                  try (Connection connection = connect.get()) {
                    new JedisPubSubConnection(context, connection, sharded, events)
                        .readUntilClosed();
                  } catch (RuntimeException e) {
                    events.onConnectionFailed(e);
                  }
                });
  }

  private void readUntilClosed() {
    try {
      connection.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
      listener.onOpened(this);
      pingLater();
      while (!closed.get()) {
        readAndDispatch();
      }
    } finally {
      // Abort the connection, because an orderly close could block on its output.
      closed.set(true);
      NonReconnectingConnection.abort(connection);
    }
  }

  private void readAndDispatch() {
    Object reply;
    try {
      reply = connection.getUnflushedObject();
    } catch (JedisDataException e) {
      Request request = unansweredRequests.poll();
      if (request != null) {
        listener.onCommandRejected(request.channel(), String.valueOf(e.getMessage()));
      }
      return;
    }
    if (reply instanceof List<?> words
        && words.size() == 3
        && words.get(0) instanceof byte[] type
        && words.get(1) instanceof byte[] channel) {
      if (words.get(2) instanceof byte[] message) {
        listener.onMessage(channel, message);
      } else if (words.get(2) instanceof Long count) {
        hasSubscriptions = count > 0;
        onConfirmation(channel, !new String(type, US_ASCII).endsWith("unsubscribe"));
      }
    }
  }

  private void onConfirmation(byte[] channel, boolean subscribe) {
    Request oldest = unansweredRequests.peek();
    if (oldest != null
        && oldest.subscribe() == subscribe
        && Arrays.equals(oldest.channel(), channel)) {
      unansweredRequests.poll();
    }
    listener.onSubscriptionChanged(channel, subscribe);
  }

  @Override
  public void send(boolean subscribe, byte[] channel) {
    unsentRequests.add(new Request(subscribe, channel));
    // Queue one write task at most, so that a burst of subscriptions cannot occupy all workers.
    if (flushQueued.compareAndSet(false, true)) {
      context.workers().trySubmit(() -> writeAndFlush(this::sendQueued));
    }
  }

  private void sendQueued() {
    flushQueued.set(false);
    for (Request request = unsentRequests.poll();
        request != null;
        request = unsentRequests.poll()) {
      Command command;
      if (sharded) {
        command = request.subscribe() ? Command.SSUBSCRIBE : Command.SUNSUBSCRIBE;
      } else {
        command = request.subscribe() ? Command.SUBSCRIBE : Command.UNSUBSCRIBE;
      }
      unansweredRequests.add(request);
      connection.sendCommand(new CommandArguments(command).add(request.channel()));
    }
  }

  private void pingLater() {
    context.workers().trySchedule(context.environment(), this::ping, PING_INTERVAL_NANOS);
  }

  private void ping() {
    if (hasSubscriptions) {
      writeAndFlush(() -> connection.sendCommand(Command.PING));
    }
    if (!closed.get()) {
      pingLater();
    }
  }

  private void writeAndFlush(Runnable commands) {
    writeLock.lock();
    try {
      if (!closed.get()) {
        commands.run();
        connection.getMany(0); // Reading zero replies flushes the output.
      }
    } catch (JedisException e) {
      listener.onConnectionFailed(e);
    } finally {
      if (closed.get()) {
        NonReconnectingConnection.abort(connection); // Jedis may have reconnected for this write.
      }
      writeLock.unlock();
    }
  }

  @Override
  public CompletionStage<?> close() {
    if (closed.compareAndSet(false, true)) {
      NonReconnectingConnection.abort(connection);
    }
    return CompletableFuture.completedFuture(null);
  }
}
