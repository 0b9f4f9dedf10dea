/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.RedisAddress.HostPort;
import dev.paddock.redis.internal.SentinelWatch;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.spi.HintSubscription;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;

final class SentinelRoutes implements Routes {
  /*
   * After a failover, the Sentinels may still name the old primary, so each new connection checks
   * ROLE. If the Sentinels keep naming a replica, there is currently no primary. As in the Lettuce
   * transport, connections to the replica are then accepted, so that reads still work.
   *
   * After a failover, the old primary's connections are closed, to free threads blocked on them.
   */

  /** How long the Sentinels may take to learn of a failover. */
  private static final long MAX_SENTINEL_LAG_NANOS = 2_000_000_000L;

  /** Splits the connect timeout between asking the Sentinels and checking the primary. */
  private static final int STARTUP_STEP_COUNT = 2;

  private static final long NO_REPLICA_SEEN = Long.MIN_VALUE;

  private final AtomicLong replicaFirstSeenNanos = new AtomicLong(NO_REPLICA_SEEN);
  private final StoreContext context;
  private final RedisTarget target;
  private final Subscriptions subscriptions;
  private final SentinelWatch sentinelWatch;

  /** Threads for Sentinel polls and failovers, which must not queue behind cache commands. */
  private final JedisExecutor sentinelWorkers;

  private final Object lock = new Object();
  private volatile Node primary; // written under the lock
  private boolean closed; // guarded by lock

  /** Looks up the primary and checks it. Blocks. */
  SentinelRoutes(StoreContext context, RedisTarget target, ConnectErrors errors) {
    this.context = context;
    this.target = target;
    this.sentinelWorkers = new JedisExecutor(target.hosts().size() + 1);
    JedisClientConfig config =
        context.withStartupTimeouts(target.sentinelConfig(), STARTUP_STEP_COUNT);
    this.sentinelWatch =
        new SentinelWatch(
            context.environment(),
            requireNonNull(target.primaryName()),
            target.hosts().stream()
                .map(host -> new JedisSentinel(sentinelWorkers, host, config))
                .toList(),
            errors,
            context.redactor());
    try {
      this.primary = newNode(findPrimary(errors));
    } catch (RuntimeException | Error e) {
      sentinelWatch.close();
      sentinelWorkers.close();
      throw e;
    }
    this.subscriptions =
        context.newSubscriptions(
            false,
            target.description(),
            () ->
                new NonReconnectingConnection(
                    primary.address(), context.withTimeouts(target.clientConfig())));
    sentinelWatch.setPrimaryChangeCallback(
        host -> sentinelWorkers.supplyAsync(() -> switchPrimary(address(host))));
  }

  private HostAndPort findPrimary(ConnectErrors errors) {
    HostAndPort address;
    try {
      address = address(sentinelWatch.start().get());
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PaddockInterruptedException("interrupted while opening the store", e);
    }
    try (Connection probe =
        new NonReconnectingConnection(
            address, context.withStartupTimeouts(target.clientConfig(), STARTUP_STEP_COUNT))) {
      requirePrimary(probe);
      JedisStore.checkServer(probe, errors);
    }
    return address;
  }

  private static HostAndPort address(HostPort host) {
    return new HostAndPort(host.name(), host.port());
  }

  private Node newNode(HostAndPort address) {
    return new Node(
        context, new OwnedPool(context, address, target.clientConfig(), this::checkRole), this);
  }

  /** Rejects connections to a replica until the Sentinels have had time to notice a failover. */
  private void checkRole(Connection connection) {
    try {
      requirePrimary(connection);
      replicaFirstSeenNanos.set(NO_REPLICA_SEEN);
    } catch (StoreException replica) {
      long now = context.environment().nanoTime();
      long since = replicaFirstSeenNanos.compareAndExchange(NO_REPLICA_SEEN, now);
      if (since == NO_REPLICA_SEEN || now - since < MAX_SENTINEL_LAG_NANOS) {
        throw replica;
      }
    }
  }

  private static void requirePrimary(Connection connection) {
    Object reply;
    try {
      reply = connection.executeCommand(new CommandArguments(Command.ROLE));
    } catch (JedisDataException e) {
      // Trust the Sentinels if the server rejects ROLE, for example because of its ACL.
      return;
    }
    if (reply instanceof List<?> words
        && words.get(0) instanceof byte[] role
        && !new String(role, UTF_8).equals("master")) {
      throw StoreFailures.noEffect("the server that the Sentinels named is a replica");
    }
  }

  private Node switchPrimary(HostAndPort address) {
    try (Connection probe =
        new NonReconnectingConnection(address, context.withTimeouts(target.clientConfig()))) {
      requirePrimary(probe);
    }
    replicaFirstSeenNanos.set(NO_REPLICA_SEEN);
    Node next = newNode(address);
    Node former;
    synchronized (lock) {
      former = closed ? next : primary;
      if (!closed) {
        primary = next;
      }
    }
    former.close();
    subscriptions.reconnect();
    return next;
  }

  @Override
  public Node primary(int slot) {
    return primary;
  }

  @Override
  public Collection<Node> nodes() {
    return List.of(primary);
  }

  /** Does nothing, because the Sentinels are polled continuously. */
  @Override
  public void refreshTopology() {}

  @Override
  public void resubscribe(Node server) {
    subscriptions.reconnect();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribe(channel, onMessage::accept);
  }

  @Override
  public void close() {
    Node last;
    synchronized (lock) {
      closed = true;
      last = primary;
    }
    sentinelWatch.close();
    sentinelWorkers.close();
    subscriptions.close();
    last.close();
  }
}
