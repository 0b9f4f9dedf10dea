/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.StoreException;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.ServerCheck;
import dev.paddock.redis.internal.TopologyRefresh;
import dev.paddock.spi.HintSubscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.JedisClusterCRC16;

final class ClusterRoutes implements Routes {
  /*
   * The slot map is read with CLUSTER SLOTS at startup, and again at any sign of a change: MOVED,
   * READONLY, CLUSTERDOWN, a failed or lost connection, a timeout, or a subscription that the
   * server has ended. A node that has left the map is closed, which frees threads that hang on it.
   */
  private static final System.Logger log = System.getLogger(ClusterRoutes.class.getPackageName());
  private static final int SLOT_COUNT = 16384;

  private final StoreContext context;
  private final RedisTarget target;
  private final String description;
  private final boolean shardedPubSub;
  private final TopologyRefresh topologyRefresh;
  private final ClusterSubscriptions subscriptions;

  /** Subscriptions to unsharded channels, whose messages reach every node. */
  private final ClusterSubscriptions unshardedSubscriptions;

  private final ConcurrentHashMap<HostAndPort, Node> nodes = new ConcurrentHashMap<>();
  private volatile @Nullable Node[] primaryBySlot = new Node[SLOT_COUNT];

  /** The addresses of all primaries and replicas. */
  private volatile Set<HostAndPort> knownAddresses = Set.of();

  private volatile boolean closed;

  /** Blocks while it reads the slot map and the server version. */
  ClusterRoutes(StoreContext context, RedisTarget target, ConnectErrors errors) {
    this.context = context;
    this.target = target;
    this.description = target.description();
    ServerCheck check = null;
    JedisException failure = null;
    for (HostAndPort seed : target.hosts()) {
      try (Connection connection =
          new NonReconnectingConnection(
              seed, context.withStartupTimeouts(target.clientConfig(), target.hosts().size()))) {
        check = JedisStore.checkServer(connection, errors);
        if (check.version() != null && !check.isCluster()) {
          throw errors.notACluster();
        }
        readSlots(seed, connection);
        break;
      } catch (JedisException e) {
        failure = e;
        check = null;
      }
    }
    if (check == null) {
      throw failure == null ? errors.notACluster() : failure;
    }
    this.shardedPubSub = check.isAtLeastVersion7();
    this.topologyRefresh =
        TopologyRefresh.withBlockingReader(
            context.environment(), context.workers()::trySubmit, this::refreshSlots);
    this.subscriptions = new ClusterSubscriptions(context, shardedPubSub, this);
    this.unshardedSubscriptions = new ClusterSubscriptions(context, false, this);
  }

  private void refreshSlots() {
    if (closed) {
      return;
    }
    Set<HostAndPort> asked = new LinkedHashSet<>(knownAddresses);
    asked.addAll(target.hosts());
    for (HostAndPort each : asked) {
      try (Connection connection = connect(each)) {
        readSlots(each, connection);
        subscriptions.moveToCurrentPrimaries();
        unshardedSubscriptions.moveToCurrentPrimaries();
        return;
      } catch (JedisException | StoreException e) {
        log.log(
            System.Logger.Level.DEBUG,
            () ->
                "the slots of "
                    + description
                    + " can't be read from "
                    + each
                    + ": "
                    + context.redactor().redactedSummary(e));
      }
    }
  }

  private void readSlots(HostAndPort source, Connection connection) {
    Object reply = connection.executeCommand(new CommandArguments(Command.CLUSTER).add("SLOTS"));
    if (!(reply instanceof List<?> ranges) || ranges.isEmpty()) {
      throw new JedisException("CLUSTER SLOTS returned no slots");
    }
    @Nullable Node[] read = new Node[SLOT_COUNT];
    Set<HostAndPort> members = new LinkedHashSet<>();
    for (Object each : ranges) {
      List<?> range = (List<?>) each;
      for (int i = 2; i < range.size(); i++) {
        HostAndPort address = parseAddress(source, (List<?>) range.get(i));
        if (address == null) {
          continue;
        }
        members.add(address);
        if (i == 2) {
          Node primary = getOrCreateNode(address);
          for (long slot = (Long) range.get(0); slot <= (Long) range.get(1); slot++) {
            read[(int) slot] = primary;
          }
        }
      }
    }
    primaryBySlot = read;
    knownAddresses = members;
    nodes.forEach((address, node) -> {
      if (!members.contains(address) && nodes.remove(address, node)) {
        node.close();
      }
    });
  }

  private static @Nullable HostAndPort parseAddress(HostAndPort source, List<?> node) {
    String host = node.get(0) instanceof byte[] name ? new String(name, UTF_8) : "";
    if (host.equals("?") || !(node.get(1) instanceof Long port)) {
      return null;
    }
    return new HostAndPort(host.isEmpty() ? source.getHost() : host, port.intValue());
  }

  private Node getOrCreateNode(HostAndPort address) {
    Node node =
        nodes.computeIfAbsent(
            address,
            absent ->
                new Node(
                    context,
                    new OwnedPool(context, address, target.clientConfig(), made -> {}),
                    this));
    if (closed) {
      node.close();
    }
    return node;
  }

  @Override
  public int slotOf(byte[] key) {
    return JedisClusterCRC16.getSlot(key);
  }

  @Override
  public @Nullable Node primary(int slot) {
    return primaryBySlot[slot];
  }

  @Override
  public Node redirectTarget(Node from, String host, int port) {
    return getOrCreateNode(new HostAndPort(host.isEmpty() ? from.address().getHost() : host, port));
  }

  /** Connects for pub/sub. A failure refreshes the slot map, since it may mean a failover. */
  Connection connect(Node node) {
    try {
      return connect(node.address());
    } catch (JedisException e) {
      refreshTopology();
      throw e;
    }
  }

  private Connection connect(HostAndPort address) {
    return new NonReconnectingConnection(address, context.withTimeouts(target.clientConfig()));
  }

  boolean ownsSlots(Node node) {
    for (Node primary : primaryBySlot) {
      if (primary == node) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void refreshTopology() {
    topologyRefresh.request();
  }

  @Override
  public Collection<Node> nodes() {
    return nodes.values();
  }

  @Override
  public void resubscribe(Node node) {
    subscriptions.reconnect(node);
    unshardedSubscriptions.reconnect(node);
  }

  @Override
  public boolean isCluster() {
    return true;
  }

  @Override
  public boolean isAtLeastVersion7() {
    return shardedPubSub;
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribe(channel, onMessage);
  }

  @Override
  public HintSubscription subscribeUnsharded(byte[] channel, Consumer<byte[]> onMessage) {
    return unshardedSubscriptions.subscribe(channel, onMessage);
  }

  @Override
  public void close() {
    closed = true;
    subscriptions.close();
    unshardedSubscriptions.close();
    new ArrayList<>(nodes.values()).forEach(Node::close);
  }
}
