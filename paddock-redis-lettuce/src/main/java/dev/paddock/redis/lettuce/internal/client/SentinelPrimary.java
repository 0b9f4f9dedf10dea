/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.RedisAddress.HostPort;
import dev.paddock.redis.internal.SentinelWatch;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Follows the primary that the Sentinels report. This class connects directly to the primary's
 * address, and opens a new connection after a failover. Lettuce's Sentinel lookup is not used. That
 * lookup trusts the first Sentinel that answers, waits for any Sentinel that hangs, and runs only
 * at a reconnect.
 */
final class SentinelPrimary implements PrimaryConnection {
  private static final System.Logger log = System.getLogger("dev.paddock.redis.lettuce");

  private final Environment environment;
  private final RedisClient client;
  private final RedisURI sentinelUri;
  private final long commandTimeoutNanos;
  private final SentinelWatch sentinelWatch;

  /** Serializes failovers and connection events, so that an old connection's events are ignored. */
  private final SerialExecutor eventExecutor =
      new SerialExecutor(
          thrown -> log.log(System.Logger.Level.DEBUG, "a change of primary failed", thrown));

  /** All open connections: to the current primary, to a possible successor and to former ones. */
  private final Set<StatefulRedisConnection<byte[], byte[]>> openConnections =
      ConcurrentHashMap.newKeySet();

  private volatile @Nullable FixedPrimary currentPrimary;
  private volatile boolean closed;

  SentinelPrimary(
      Environment environment,
      RedisClient client,
      RedisURI sentinelUri,
      long commandTimeoutNanos,
      ConnectErrors errors,
      Redactor redactor) {
    this.environment = environment;
    this.client = client;
    this.sentinelUri = sentinelUri;
    this.commandTimeoutNanos = commandTimeoutNanos;
    List<LettuceSentinel> sentinels = new ArrayList<>();
    for (RedisURI sentinel : sentinelUri.getSentinels()) {
      sentinels.add(new LettuceSentinel(environment, sentinel, this::connect));
    }
    this.sentinelWatch =
        new SentinelWatch(
            environment, sentinelUri.getSentinelMasterId(), sentinels, errors, redactor);
  }

  /** Asks the Sentinels, and connects to the primary. If the stage fails, call {@link #close}. */
  CompletionStage<?> open() {
    return sentinelWatch
        .start()
        .thenCompose(this::connectTo)
        .thenAccept(first -> currentPrimary = first);
  }

  private CompletionStage<FixedPrimary> connectTo(HostPort host) {
    RedisURI uri =
        RedisURI.builder(sentinelUri).withHost(host.name()).withPort(host.port()).build();
    return connect(uri)
        .thenApply(connection -> {
          openConnections.add(connection);
          if (closed) {
            closeConnection(connection);
          }
          return new FixedPrimary(uri, connection);
        });
  }

  /** Connects on Lettuce's reconnect threads, because resolving a host name may block. */
  private CompletionStage<StatefulRedisConnection<byte[], byte[]>> connect(RedisURI uri) {
    return CompletableFuture.completedFuture(uri)
        .thenComposeAsync(
            target -> {
              FixedPrimary now = currentPrimary;
              if (now != null) {
                ConnectionUtils.requireClientRunning(now.connection());
              }
              return client.connectAsync(ByteArrayCodec.INSTANCE, target);
            },
            client.getResources().eventExecutorGroup());
  }

  @Override
  public RedisURI uri() {
    return requireNonNull(currentPrimary).uri();
  }

  @Override
  public StatefulRedisConnection<byte[], byte[]> connection() {
    return requireNonNull(currentPrimary).connection();
  }

  @Override
  public void startReportingTo(CommandGate gate, Runnable onFailover) {
    PrimaryCheck check =
        new PrimaryCheck(
            environment, gate, commandTimeoutNanos, () -> sendRole(gate, connection()));
    eventExecutor.execute(() -> {
      forwardConnectionEvents(connection(), check);
      check.onDisconnected();
      check.onConnected();
    });
    sentinelWatch.setPrimaryChangeCallback(host ->
        CompletableFuture.completedFuture(host)
            .thenCompose(this::connectTo)
            .thenCompose(next -> requirePrimary(gate, next))
            .thenAcceptAsync(next -> switchPrimary(next, check), eventExecutor::execute)
            .thenRun(onFailover));
  }

  private static RedisCall<List<byte[]>> sendRole(
      CommandGate gate, StatefulRedisConnection<byte[], byte[]> to) {
    RedisCall<List<byte[]>> call = RedisCall.of(gate.newUntrackedOwner(), "ROLE");
    to.dispatch(call);
    return call;
  }

  private CompletionStage<FixedPrimary> requirePrimary(CommandGate gate, FixedPrimary next) {
    RedisCall<List<byte[]>> role = sendRole(gate, next.connection());
    runAfterCommandTimeout(
        () -> role.completeExceptionally(new TimeoutException("no answer in time")));
    return role.handle((reply, failure) -> {
      // If the server rejects ROLE, for example because of an ACL, trust the Sentinels.
      if (failure == null
          ? !PrimaryCheck.isReplica(reply)
          : failure instanceof RedisReplyException) {
        return next;
      }
      closeConnection(next.connection());
      throw new IllegalStateException("the server does not say that it is a primary", failure);
    });
  }

  private void switchPrimary(FixedPrimary next, PrimaryCheck check) {
    StatefulRedisConnection<byte[], byte[]> former = connection();
    forwardConnectionEvents(next.connection(), check);
    check.onDisconnected();
    currentPrimary = next;
    check.markVerified();
    if (former.isOpen()) {
      // Close the old connection later, so that commands in flight can get their replies.
      runAfterCommandTimeout(() -> closeConnection(former));
    } else {
      closeConnection(former);
    }
  }

  private void forwardConnectionEvents(
      StatefulRedisConnection<byte[], byte[]> source, PrimaryCheck check) {
    source.addListener(
        new RedisConnectionStateListener() {
          @Override
          public void onRedisConnected(RedisChannelHandler<?, ?> handler, SocketAddress address) {
            report(check::onConnected);
          }

          @Override
          public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
            report(check::onDisconnected);
          }

          private void report(Runnable event) {
            eventExecutor.execute(() -> {
              if (source.equals(connection())) {
                event.run();
              }
            });
          }
        });
  }

  private void runAfterCommandTimeout(Runnable task) {
    try {
      environment.schedule(task, commandTimeoutNanos);
    } catch (RejectedExecutionException closing) {
      task.run();
    }
  }

  private void closeConnection(StatefulRedisConnection<byte[], byte[]> connection) {
    if (openConnections.remove(connection)) {
      var _ = ConnectionUtils.close(connection);
    }
  }

  @Override
  public CompletableFuture<?> close() {
    closed = true;
    sentinelWatch.close();
    return CompletableFuture.allOf(
        List.copyOf(openConnections).stream()
            .filter(openConnections::remove)
            .map(ConnectionUtils::close)
            .toArray(CompletableFuture[]::new));
  }
}
