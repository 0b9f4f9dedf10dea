/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.AnyShardReader;
import dev.paddock.redis.internal.CommandRouter;
import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.redis.internal.KeyScanner;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The transport for a Redis Cluster. Each primary in use has its own connections. */
final class ClusterTransport
    implements RedisTransport, KeyScanner, CommandRouter.ServerLookup<ClusterNode> {
  /*
   * Lettuce connects to the nodes and reads the topology, but CommandRouter routes and retries
   * commands. Lettuce's own routing does not handle TRYAGAIN. It hides which server replied, which
   * Paddock must know to track each server's clock. Unlike CommandGate, it cannot tell "not sent"
   * from "outcome unknown", and does not drop unsent commands after a grace period.
   *
   * If a primary dies, Lettuce keeps the commands that were in flight, and resends them when the
   * node is back. After a failover, the node answers them with MOVED.
   */

  private final Environment environment;
  private final StatefulRedisClusterConnection<byte[], byte[]> connection;
  private final @Nullable OwnedClient ownedClient;
  private final String description;
  private final Redactor redactor;
  private final long commandTimeoutNanos;
  private final ClusterTopology topology;
  private final ConcurrentHashMap<String, ClusterNode> nodes = new ConcurrentHashMap<>();
  private final CommandRouter<ClusterNode> router;
  private final AnyShardReader anyShardReader;
  private final ConnectionPolicy connectionPolicy;
  private final int database;
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Void> closeCompletion = new CompletableFuture<>();
  private final ClusterSubscriptions subscriptions;

  /**
   * Creates a transport that owns the connection, which {@code client} must have opened.
   *
   * @param ownedClient the same client, if it is to be shut down with the transport
   * @param description names the cluster in messages
   */
  ClusterTransport(
      RedisClusterClient client,
      @Nullable OwnedClient ownedClient,
      String description,
      int database,
      Redactor redactor,
      StatefulRedisClusterConnection<byte[], byte[]> connection,
      Environment environment,
      StoreOptions options) {
    this.environment = environment;
    this.connection = connection;
    this.ownedClient = ownedClient;
    this.description = description;
    this.redactor = redactor;
    this.commandTimeoutNanos = options.commandTimeout().toNanos();
    this.topology = new ClusterTopology(environment, client, redactor, this::onTopologyRefreshed);
    this.subscriptions =
        new ClusterSubscriptions(
            environment, redactor, commandTimeoutNanos, client, connection, topology, this);
    this.router = new CommandRouter<>(environment, this, commandTimeoutNanos);
    this.anyShardReader = new AnyShardReader(AnyShardReader.ROUTING_KEYS, environment::schedule);
    this.connectionPolicy = new ConnectionPolicy(environment);
    this.database = database;
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return send(key, (owner, firstKeyOnly) -> LettuceTransport.newGetCall(owner, key));
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    return router.getAll(
        keys,
        this,
        names ->
            toRouterCommand((owner, firstKeyOnly) -> LettuceTransport.newMgetCall(owner, names)));
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return sendScript(CommandType.EVALSHA, () -> RedisCall.newArgs().add(sha1), keys, args);
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return sendScript(CommandType.EVAL, () -> RedisCall.newArgs().add(script), keys, args);
  }

  private CompletionStage<List<byte[]>> sendScript(
      ProtocolKeyword type,
      Supplier<CommandArgs<byte[], byte[]>> command,
      byte[][] keys,
      byte[][] args) {
    return send(
        keys[0],
        (owner, firstKeyOnly) -> {
          CommandArgs<byte[], byte[]> words = command.get();
          if (firstKeyOnly && keys.length == 2) {
            words.add(1).addKey(keys[0]).addValues(args).addValue(keys[1]);
          } else {
            words.add(keys.length).addKeys(keys).addValues(args);
          }
          return new RedisCall<>(owner, type, new FlatListOutput(), words);
        });
  }

  @Override
  public CompletionStage<List<byte[]>> scan(byte[] key, byte[][] args) {
    return router.sendKeyless(
        key,
        toRouterCommand((owner, firstKeyOnly) -> LettuceTransport.newGetCall(owner, key)),
        toRouterCommand((owner, firstKeyOnly) -> LettuceTransport.newScanCall(owner, args)));
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return send(
        key,
        (owner, firstKeyOnly) ->
            new RedisCall<>(owner, CommandType.TIME, new ServerTimeOutput(), RedisCall.newArgs()));
  }

  /**
   * Sends a command to any primary that answers. Each attempt is routed by one of the {@link
   * AnyShardReader#ROUTING_KEYS}. If the command contains a routing key, that key is replaced with
   * the attempt's key.
   */
  CompletionStage<List<byte[]>> sendToAnyPrimary(String... words) {
    return anyShardReader.send(key -> {
      String[] own =
          Arrays.stream(words)
              .map(word ->
                  AnyShardReader.ROUTING_KEYS.contains(word) ? new String(key, US_ASCII) : word)
              .toArray(String[]::new);
      return send(key, (owner, firstKeyOnly) -> RedisCall.of(owner, own));
    });
  }

  /** Creates a new {@link RedisCall} for each attempt to send a command. */
  private interface CallFactory<T> {
    /** With {@code firstKeyOnly}, a two-key script passes its second key as a plain argument. */
    RedisCall<T> newCall(RedisCall.Owner owner, boolean firstKeyOnly);
  }

  private <T> CompletionStage<T> send(byte[] key, CallFactory<T> command) {
    return router.send(key, toRouterCommand(command));
  }

  private <T> CommandRouter.Command<ClusterNode, T> toRouterCommand(CallFactory<T> command) {
    return (node, slot, mode) -> {
      RedisCall<T> call =
          command.newCall(node.gate(), mode == CommandRouter.SendMode.ASKING_ONE_KEY);
      if (mode != CommandRouter.SendMode.PLAIN) {
        call.prependAsking();
      }
      return node.send(slot, call);
    };
  }

  @Override
  public int slotOf(byte[] key) {
    return SlotHash.getSlot(key);
  }

  @Override
  public @Nullable ClusterNode primary(int slot) {
    RedisClusterNode master = topology.primaryOf(slot);
    return master == null ? null : node(master.getUri().getHost(), master.getUri().getPort());
  }

  @Override
  public ClusterNode redirectTarget(ClusterNode from, String host, int port) {
    return node(host.isEmpty() ? from.host() : host, port);
  }

  @Override
  public void refreshTopology() {
    topology.requestRefresh();
  }

  @Override
  public boolean isCluster() {
    return true;
  }

  @Override
  public boolean isAtLeastVersion7() {
    return subscriptions.sharded();
  }

  /**
   * Returns the longest silence among the nodes with pending commands for the key's slot. After a
   * redirect or failover, several nodes can have such commands. If no node has any, returns the
   * silence of the slot's primary.
   */
  @Override
  public long silentNanos(byte[] key) {
    int slot = slotOf(key);
    ClusterNode primary = primary(slot);
    return nodes.values().stream()
        .filter(node -> node.hasPendingCommands(slot))
        .mapToLong(node -> node.gate().silentNanos())
        .max()
        .orElse(primary == null ? Long.MAX_VALUE : primary.gate().silentNanos());
  }

  /**
   * Connects to a node. Lettuce's cluster client ignores a URI's database, so this method sends
   * SELECT for any database other than 0. Lettuce repeats that SELECT after a reconnect.
   */
  private CompletionStage<StatefulRedisConnection<byte[], byte[]>> connect(String host, int port) {
    var connecting = connection.getConnectionAsync(topology.resolveToKnownHost(host, port), port);
    return database == 0
        ? connecting
        : connecting.thenCompose(made -> made.async().select(database).thenApply(ok -> made));
  }

  private void reconnectToAuthenticate(StatefulRedisConnection<byte[], byte[]> nodeConnection) {
    if (connectionPolicy.tryAcquireReconnectPermit()) {
      if (ownedClient != null) {
        ownedClient.reconnect();
      } else {
        var _ = nodeConnection.async().quit();
      }
    }
  }

  @Override
  public Object nodeOf(byte[] key) {
    RedisClusterNode master = topology.primaryOf(SlotHash.getSlot(key));
    if (master == null) {
      return description;
    }
    String name = RedisUris.address(master.getUri());
    ClusterNode node = nodes.get(name);
    return node == null ? name : node.gate().connectionId();
  }

  @Override
  public boolean shardedChannels() {
    return subscriptions.sharded();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribe(channel, onMessage);
  }

  @Override
  public HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribeUnsharded(channel, onMessage);
  }

  ClusterSubscriptions subscriptions() {
    return subscriptions;
  }

  int pendingRetryCount() {
    return router.awaitingRetryCount();
  }

  /** Returns the node with this address, or null if it was never used or has left the cluster. */
  @Nullable ClusterNode node(String name) {
    return nodes.get(name);
  }

  private ClusterNode node(String host, int port) {
    String name = RedisUriText.formatAddress(host, port);
    ClusterNode known = nodes.get(name);
    if (known != null) {
      return known;
    }
    ClusterNode node =
        nodes.computeIfAbsent(
            name,
            absent ->
                new ClusterNode(
                    environment,
                    host,
                    port,
                    redactor,
                    commandTimeoutNanos,
                    () -> connect(host, port),
                    topology::requestRefresh,
                    this::reconnectToAuthenticate));
    if (closing.get()) {
      node.close();
    }
    return node;
  }

  /** Closes removed nodes, and moves queued commands and subscriptions to new primaries. */
  private void onTopologyRefreshed() {
    Set<String> members = topology.nodeAddresses();
    nodes.forEach((name, node) -> {
      if (!members.contains(name) && nodes.remove(name, node)) {
        node.close();
      }
    });
    Set<String> masters = topology.primaryAddresses();
    nodes.forEach((name, node) -> {
      if (!masters.contains(name)) {
        // Fail commands that await this node's reconnect, so that the router reroutes them.
        node.gate().markUnreachable("the node is no longer a primary");
      } else if (node.gate().isReconnecting()) {
        // Keep refreshing while a primary is disconnected, because a failover may follow.
        topology.requestRefresh();
      }
    });
    subscriptions.onTopologyChanged();
  }

  @Override
  public void close() {
    if (closing.compareAndSet(false, true)) {
      CompletionStage<Void> read = topology.close();
      router.close();
      nodes.values().forEach(ClusterNode::close);
      CompletionStage<Void> ended =
          CompletableFuture.allOf(
                  ConnectionUtils.close(connection),
                  subscriptions.close().toCompletableFuture(),
                  read.toCompletableFuture())
              .handle((nothing, failed) -> ownedClient)
              .thenCompose(client ->
                  client == null ? CompletableFuture.completedFuture(null) : client.shutdown());
      ended.whenComplete((nothing, failed) -> closeCompletion.complete(null));
    }
    // Do not block a Netty thread, because the shutdown has to run tasks on it.
    if (!(Thread.currentThread() instanceof FastThreadLocalThread)) {
      LettuceTransport.awaitShutdown(closeCompletion);
    }
  }
}
