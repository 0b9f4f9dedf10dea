/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.CommandRouter;
import dev.paddock.redis.internal.PubSubConnection;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.SlotSubscriptions;
import dev.paddock.redis.internal.SubscriptionLog;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.redis.lettuce.internal.ReplyGuards;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.codec.ByteArrayCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Manages a store's pub/sub subscriptions on a cluster. Thread-safe. Callbacks run on Lettuce's
 * threads or the timer thread.
 */
final class ClusterSubscriptions {
  /*
   * Since Redis 7, a sharded channel belongs to a slot, and only that slot's shard carries its
   * messages. So each primary with subscribers needs its own connection. Older versions broadcast
   * every message, so one connection is enough.
   */

  private final Environment environment;
  private final Redactor redactor;
  private final long subscribeTimeoutNanos;
  private final RedisClusterClient client;
  private final StatefulConnection<?, ?> commandConnection;
  private final ClusterTopology topology;
  private final Subscriptions unshardedSubscriptions;
  private final ConcurrentHashMap<String, Subscriptions> subscriptionsByNode =
      new ConcurrentHashMap<>();
  private final SlotSubscriptions<ClusterNode> slotSubscriptions;
  private volatile boolean sharded;
  private volatile boolean closed;

  ClusterSubscriptions(
      Environment environment,
      Redactor redactor,
      long subscribeTimeoutNanos,
      RedisClusterClient client,
      StatefulConnection<?, ?> commandConnection,
      ClusterTopology topology,
      CommandRouter.ServerLookup<ClusterNode> servers) {
    this.slotSubscriptions =
        new SlotSubscriptions<>(
            environment,
            subscribeTimeoutNanos,
            servers,
            (node, channel, listener) ->
                getOrCreateSubscriptions(node).subscribe(channel, listener));
    this.environment = environment;
    this.redactor = redactor;
    this.subscribeTimeoutNanos = subscribeTimeoutNanos;
    this.client = client;
    this.commandConnection = commandConnection;
    this.topology = topology;
    this.unshardedSubscriptions = newSubscriptions("Redis Cluster", this::connectToAnyNode);
  }

  /** Sets whether the servers have sharded pub/sub. Call it before the first subscription. */
  void sharded(boolean supported) {
    sharded = supported;
  }

  boolean sharded() {
    return sharded;
  }

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    if (!sharded) {
      return unshardedSubscriptions.subscribe(channel, onMessage::accept);
    }
    return slotSubscriptions.subscribe(channel, onMessage);
  }

  HintSubscription subscribeUnsharded(byte[] channel, Consumer<byte[]> onMessage) {
    return unshardedSubscriptions.subscribe(channel, onMessage::accept);
  }

  /** Moves subscriptions to the current primaries of their slots. */
  void onTopologyChanged() {
    Set<String> members = topology.nodeAddresses();
    subscriptionsByNode.forEach((name, channels) -> {
      if (!members.contains(name) && subscriptionsByNode.remove(name, channels)) {
        channels.close();
      }
    });
    slotSubscriptions.resubscribeMovedSlots();
  }

  int size() {
    return slotSubscriptions.size() + unshardedSubscriptions.channelCount();
  }

  int usedNodeCount() {
    return subscriptionsByNode.size();
  }

  private Subscriptions getOrCreateSubscriptions(ClusterNode primary) {
    Subscriptions subscriptions =
        subscriptionsByNode.computeIfAbsent(
            primary.name(),
            name -> newSubscriptions("Redis at " + name, events -> connect(primary, events)));
    if (closed) {
      subscriptions.close();
    }
    return subscriptions;
  }

  private Subscriptions newSubscriptions(String server, PubSubConnection.Connector connector) {
    return new Subscriptions(
        environment,
        subscribeTimeoutNanos,
        new SubscriptionLog(environment, server, redactor, LettuceErrors.INSTANCE),
        events -> {
          ConnectionUtils.requireClientRunning(commandConnection);
          connector.connect(events);
        });
  }

  private void connectToAnyNode(PubSubConnection.Listener listener) {
    LettucePubSub.open(
        environment,
        false,
        listener,
        () -> client.connectPubSubAsync(ByteArrayCodec.INSTANCE).thenApply(any -> any),
        () -> {});
  }

  /**
   * Opens a pub/sub connection to one primary. Uses a new standalone client, because the cluster
   * client caches its node connections and would not replace a lost one.
   */
  private void connect(ClusterNode primary, PubSubConnection.Listener listener) {
    RedisClusterNode node = client.getPartitions().getPartition(primary.host(), primary.port());
    if (node == null) {
      throw new IllegalStateException("the node has left the cluster");
    }
    RedisClient single = RedisClient.create(client.getResources());
    single.setOptions(client.getOptions());
    ReplyGuards.install(single);
    LettucePubSub.open(
        environment,
        true,
        listener,
        () -> single.connectPubSubAsync(ByteArrayCodec.INSTANCE, node.getUri()),
        () -> {
          var _ = single.shutdownAsync(0, 2, TimeUnit.SECONDS);
          // Refresh the topology, because a lost connection may be the only sign of a failover.
          topology.requestRefresh();
        });
  }

  CompletionStage<Void> close() {
    closed = true;
    List<CompletableFuture<?>> ends = new ArrayList<>();
    slotSubscriptions.close();
    ends.add(unshardedSubscriptions.close().toCompletableFuture());
    for (Subscriptions subscriptions : subscriptionsByNode.values()) {
      ends.add(subscriptions.close().toCompletableFuture());
    }
    return CompletableFuture.allOf(ends.toArray(new CompletableFuture<?>[0]));
  }
}
