/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import dev.paddock.redis.internal.Router;
import dev.paddock.redis.internal.Secrets;
import dev.paddock.redis.internal.SlotSubscriptions;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.ShortLock;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.pubsub.StatefulRedisClusterPubSubConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves all subscriptions of a process to channels of a cluster. Thread-safe; callbacks run on
 * Lettuce's threads and on the timer's.
 */
final class ClusterHints {
  /*
   * From version 7 on a channel belongs to the slot of its name, as a key does, and only its shard
   * carries the messages: one HintChannels, and so one connection, for each master on whose slots
   * somebody waits. Before, any node broadcasts to all: one HintChannels in all.
   */

  private final Environment environment;
  private final Secrets secrets;
  private final long readyNanos;
  private final RedisClusterClient client;
  private final Topology topology;
  private final HintChannels broadcast;
  private final ConcurrentHashMap<String, HintChannels> shards = new ConcurrentHashMap<>();
  private final SlotSubscriptions<ClusterNode> waits;
  private final ShortLock lock = new ShortLock();

  private @Nullable CompletableFuture<StatefulRedisClusterPubSubConnection<byte[], byte[]>>
      shared; // guarded by lock

  private volatile boolean sharded;
  private volatile boolean closed;

  ClusterHints(
      Environment environment,
      Secrets secrets,
      long readyNanos,
      RedisClusterClient client,
      Topology topology,
      Router.Servers<ClusterNode> servers) {
    this.waits =
        new SlotSubscriptions<>(
            environment,
            readyNanos,
            servers,
            (node, channel, listener) -> channels(node).listen(channel, listener));
    this.environment = environment;
    this.secrets = secrets;
    this.readyNanos = readyNanos;
    this.client = client;
    this.topology = topology;
    this.broadcast =
        new HintChannels(
            HintChannels.Kind.PLAIN,
            environment,
            "any node of the cluster",
            secrets,
            readyNanos,
            () -> client.connectPubSubAsync(ByteArrayCodec.INSTANCE).thenApply(any -> any));
  }

  /** Says which channels the servers have. Called before the first subscription. */
  void sharded(boolean known) {
    sharded = known;
  }

  boolean sharded() {
    return sharded;
  }

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    if (!sharded) {
      return broadcast.subscribe(channel, onMessage);
    }
    return waits.subscribe(channel, onMessage);
  }

  /** Subscribes to what any node broadcasts to all. */
  HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return broadcast.subscribe(channel, onMessage);
  }

  /** Moves subscriptions to where their slots are now. */
  void topologyChanged() {
    Set<String> members = topology.names();
    shards.forEach(
        (name, channels) -> {
          if (!members.contains(name) && shards.remove(name, channels)) {
            channels.close();
          }
        });
    waits.topologyChanged();
  }

  /** How many subscriptions are open. */
  int size() {
    return waits.size() + broadcast.size();
  }

  /** How many masters have been asked for hints. */
  int shards() {
    return shards.size();
  }

  private HintChannels channels(ClusterNode master) {
    return shards.computeIfAbsent(
        master.name(),
        name ->
            new HintChannels(
                HintChannels.Kind.SHARDED,
                environment,
                name,
                secrets,
                readyNanos,
                () -> connect(master.host(), master.port())));
  }

  /** Lettuce makes connections to certain nodes only through one to any of them. */
  private CompletionStage<StatefulRedisPubSubConnection<byte[], byte[]>> connect(
      String host, int port) {
    CompletableFuture<StatefulRedisClusterPubSubConnection<byte[], byte[]>> any;
    lock.lock();
    try {
      any = shared;
      if (any == null || any.isCompletedExceptionally()) {
        any = client.connectPubSubAsync(ByteArrayCodec.INSTANCE);
        shared = any;
      }
    } finally {
      lock.unlock();
    }
    return any.thenCompose(
        connected -> {
          if (closed) {
            CompletableFuture<?> unused = connected.closeAsync();
          }
          return connected.getConnectionAsync(host, port);
        });
  }

  /** Ends all subscriptions, without blocking. */
  CompletionStage<Void> close() {
    closed = true;
    List<CompletableFuture<?>> ends = new ArrayList<>();
    waits.close();
    ends.add(broadcast.close().toCompletableFuture());
    for (HintChannels channels : shards.values()) {
      ends.add(channels.close().toCompletableFuture());
    }
    CompletableFuture<StatefulRedisClusterPubSubConnection<byte[], byte[]>> any;
    lock.lock();
    try {
      any = shared;
    } finally {
      lock.unlock();
    }
    if (any != null && any.isDone() && !any.isCompletedExceptionally()) {
      ends.add(any.join().closeAsync());
    }
    return CompletableFuture.allOf(ends.toArray(new CompletableFuture<?>[0]));
  }
}
