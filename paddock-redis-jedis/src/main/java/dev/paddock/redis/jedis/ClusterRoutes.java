/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.StoreException;
import dev.paddock.redis.internal.OpenFailures;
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

/** Routes each key to the cluster primary that owns its slot. */
final class ClusterRoutes implements Routes {
  /*
   * The slot map is read with CLUSTER SLOTS at startup, and again at any sign of a change: MOVED,
   * READONLY, CLUSTERDOWN, a failed or lost connection, a timeout, or a subscription that the
   * server has ended. A node that has left the map is closed, which frees threads that hang on it.
   */
  private static final System.Logger log = System.getLogger(ClusterRoutes.class.getPackageName());
  private static final int SLOTS = 16384;

  private final Opening opening;
  private final Target target;
  private final String description;
  private final boolean sharded;
  private final TopologyRefresh renewal;
  private final ClusterHints hints;

  /** Subscriptions to unsharded channels, whose messages reach every node. */
  private final ClusterHints broadcasts;

  private final ConcurrentHashMap<HostAndPort, Node> nodes = new ConcurrentHashMap<>();
  private volatile @Nullable Node[] masters = new Node[SLOTS];

  /** The addresses of all primaries and replicas. */
  private volatile Set<HostAndPort> known = Set.of();

  private volatile boolean closed;

  /** Reads the slot map and the server version. Blocks. */
  ClusterRoutes(Opening opening, Target target, OpenFailures failures) {
    this.opening = opening;
    this.target = target;
    this.description = target.description();
    ServerCheck about = null;
    JedisException failed = null;
    for (HostAndPort seed : target.hosts()) {
      try (Connection connection =
          new OnceConnection(seed, opening.patient(target.config(), target.hosts().size()))) {
        about = JedisStore.check(connection, failures);
        if (about.version() != null && !about.cluster()) {
          throw failures.noCluster();
        }
        take(seed, connection);
        break;
      } catch (JedisException e) {
        failed = e;
        about = null;
      }
    }
    if (about == null) {
      throw failed == null ? failures.noCluster() : failed;
    }
    this.sharded = about.isVersion7();
    this.renewal =
        TopologyRefresh.blocking(opening.environment(), opening.workers()::run, this::renew);
    this.hints = new ClusterHints(opening, sharded, this);
    this.broadcasts = new ClusterHints(opening, false, this);
  }

  /** Reads the slot map from the first node that answers. */
  private void renew() {
    if (closed) {
      return;
    }
    Set<HostAndPort> asked = new LinkedHashSet<>(known);
    asked.addAll(target.hosts());
    for (HostAndPort each : asked) {
      try (Connection connection = connect(each)) {
        take(each, connection);
        hints.topologyChanged();
        broadcasts.topologyChanged();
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
                    + opening.secrets().summary(e));
      }
    }
  }

  private void take(HostAndPort asked, Connection connection) {
    Object reply = connection.executeCommand(new CommandArguments(Command.CLUSTER).add("SLOTS"));
    if (!(reply instanceof List<?> ranges) || ranges.isEmpty()) {
      throw new JedisException("CLUSTER SLOTS returned no slots");
    }
    @Nullable Node[] read = new Node[SLOTS];
    Set<HostAndPort> members = new LinkedHashSet<>();
    for (Object each : ranges) {
      List<?> range = (List<?>) each;
      for (int i = 2; i < range.size(); i++) {
        HostAndPort address = address(asked, (List<?>) range.get(i));
        if (address == null) {
          continue;
        }
        members.add(address);
        if (i == 2) {
          Node master = node(address);
          for (long slot = (Long) range.get(0); slot <= (Long) range.get(1); slot++) {
            read[(int) slot] = master;
          }
        }
      }
    }
    masters = read;
    known = members;
    nodes.forEach(
        (address, node) -> {
          if (!members.contains(address) && nodes.remove(address, node)) {
            node.close();
          }
        });
  }

  /** Parses a node's address. An empty host means the host that was queried. */
  private static @Nullable HostAndPort address(HostAndPort asked, List<?> node) {
    String host = node.get(0) instanceof byte[] name ? new String(name, UTF_8) : "";
    if (host.equals("?") || !(node.get(1) instanceof Long port)) {
      return null;
    }
    return new HostAndPort(host.isEmpty() ? asked.getHost() : host, port.intValue());
  }

  private Node node(HostAndPort address) {
    Node node =
        nodes.computeIfAbsent(
            address,
            absent ->
                new Node(
                    opening,
                    new OwnConnections(opening, address, target.config(), made -> {}),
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
    return masters[slot];
  }

  @Override
  public Node redirected(Node from, String host, int port) {
    return node(new HostAndPort(host.isEmpty() ? from.address().getHost() : host, port));
  }

  /** Connects to a node for subscriptions. A failure may be the only sign of a failover. */
  Connection connect(Node node) {
    try {
      return connect(node.address());
    } catch (JedisException e) {
      refresh();
      throw e;
    }
  }

  private Connection connect(HostAndPort address) {
    return new OnceConnection(address, opening.timed(target.config()));
  }

  /** Returns whether a node owns any slot in the current slot map. */
  boolean isMaster(Node node) {
    for (Node master : masters) {
      if (master == node) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void refresh() {
    renewal.request();
  }

  @Override
  public Collection<Node> nodes() {
    return nodes.values();
  }

  @Override
  public void resubscribe(Node node) {
    hints.reconnect(node);
    broadcasts.reconnect(node);
  }

  @Override
  public boolean isCluster() {
    return true;
  }

  @Override
  public boolean isVersion7() {
    return sharded;
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return hints.subscribe(channel, onMessage);
  }

  @Override
  public HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return broadcasts.subscribe(channel, onMessage);
  }

  @Override
  public void close() {
    closed = true;
    hints.close();
    broadcasts.close();
    new ArrayList<>(nodes.values()).forEach(Node::close);
  }
}
