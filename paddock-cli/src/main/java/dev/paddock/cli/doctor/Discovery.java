/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.PaddockException;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.RawCommands;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.redis.internal.InfoReply;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.lettuce.internal.client.LettuceServers;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.models.partitions.ClusterPartitionParser;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.models.role.RedisNodeDescription;
import io.lettuce.core.sentinel.api.StatefulRedisSentinelConnection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds and connects to the servers behind an address, and checks the topology.
 *
 * <p>It warns about a replica or seed node that is down, fewer than three Sentinels, and a cluster
 * master without a replica. It reports faults for more serious problems, such as an unreachable
 * primary or Sentinel, a cluster node without an address, or Sentinels that disagree. A server that
 * rejects the credentials counts as unreachable. A failed cluster master, unless it has no slots,
 * and a Sentinel that does not know the primary are also faults.
 */
final class Discovery {
  private static final int CLOCK_READINGS = 9;
  private static final List<String> CONFIG_PARAMETERS =
      List.of("save", "appendfsync", "min-replicas-to-write");

  private final Doctor.Settings settings;
  private final Terminal terminal;
  private final ServerChecks checks;
  private final LettuceServers servers;
  private final Map<RedisURI, ConnectedServer> connectedServers = new LinkedHashMap<>();

  /** A server's role, which determines the severity and the advice if it is unreachable. */
  private enum ServerRole {
    PRIMARY("check the address and that Redis is running"),
    REPLICA(
        "Paddock works without it. Managed services often hide replicas; otherwise"
            + " check that it is running"),
    CLUSTER_MASTER(
        "start it or check its log: its slots are unavailable until a replica takes over"),
    SEED("start it, or remove it from the URI"),
    REDLOCK_SERVER("start it, or check its log: leases are granted as long as a majority votes");

    private final String advice;

    ServerRole(String advice) {
      this.advice = advice;
    }

    Finding unreachableFinding(String address, String why, String help) {
      return new Finding(
          this == REPLICA || this == SEED ? Finding.Level.WARNING : Finding.Level.FAULT,
          "connection",
          address,
          why,
          help);
    }
  }

  record ConnectedServer(
      String address, StatefulRedisConnection<byte[], byte[]> connection, ServerInfo serverInfo) {}

  Discovery(
      Doctor.Settings settings, Terminal terminal, ServerChecks checks, LettuceServers servers) {
    this.settings = settings;
    this.terminal = terminal;
    this.checks = checks;
    this.servers = servers;
  }

  /** Returns the servers that answered. */
  List<ConnectedServer> run() {
    findServers();
    return List.copyOf(connectedServers.values());
  }

  private void findServers() {
    List<RedisURI> named = settings.address().redisUris();
    if (settings.address().isRedlock()) {
      for (RedisURI uri : named) {
        var _ = connect(uri, LettuceServers.address(uri), ServerRole.REDLOCK_SERVER);
      }
      return;
    }
    RedisURI first = named.get(0);
    if (!first.getSentinels().isEmpty()) {
      findBySentinels(first);
      return;
    }
    ConnectedServer entry = null;
    for (RedisURI uri : named) {
      entry =
          connect(
              uri,
              LettuceServers.address(uri),
              named.size() > 1 ? ServerRole.SEED : ServerRole.PRIMARY);
      if (entry != null) {
        break;
      }
    }
    if (entry == null) {
      if (named.size() > 1) {
        checks.fault(
            "connection", "", "no node of the cluster is usable", advice(ServerRole.PRIMARY));
      }
      return;
    }
    if (entry.serverInfo().isCluster()) {
      findCluster(entry, first);
    } else {
      findReplicas(entry, first);
    }
  }

  private String advice(ServerRole role) {
    return role == ServerRole.PRIMARY ? role.advice + checks.outageEffects() : role.advice;
  }

  private void findReplicas(ConnectedServer primary, RedisURI template) {
    for (ServerInfo.Replica replica : primary.serverInfo().replicas()) {
      if (replica.port() > 0) {
        var _ =
            connect(
                serverUri(template, replica.host(), replica.port()),
                replica.host() + ":" + replica.port(),
                ServerRole.REPLICA);
      }
    }
  }

  private static RedisURI serverUri(RedisURI template, String host, int port) {
    return RedisURI.builder()
        .withHost(host)
        .withPort(port)
        .withDatabase(template.getDatabase())
        .withSsl(template)
        .withAuthentication(template)
        .build();
  }

  private void findBySentinels(RedisURI uri) {
    String name = String.valueOf(uri.getSentinelMasterId());
    Map<String, List<String>> primaries = new LinkedHashMap<>();
    RedisURI primary = null;
    for (RedisURI sentinel : uri.getSentinels()) {
      String address = LettuceServers.address(sentinel);
      terminal.showProgress("asking the Sentinel " + address);
      try (StatefulRedisSentinelConnection<byte[], byte[]> connection =
          servers.connectSentinel(sentinel)) {
        Map<String, String> known = decode(connection.sync().master(name.getBytes(UTF_8)));
        String host = known.getOrDefault("ip", "");
        int port = Integer.parseInt(known.getOrDefault("port", "0"));
        primaries.computeIfAbsent(host + ":" + port, _ -> new ArrayList<>()).add(address);
        if (primary == null) {
          primary = serverUri(uri, host, port);
          checkSentinel(address, known, connection, name);
        }
      } catch (PaddockException e) {
        String why = String.valueOf(e.getMessage());
        String advice = AddressOptions.loginAdvice(why);
        checks.fault(
            "sentinel",
            address,
            why,
            advice.isEmpty() ? "start it, or remove it from the URI" : advice);
      } catch (RedisCommandExecutionException e) {
        checks.fault(
            "sentinel",
            address,
            "it does not monitor a primary named \"" + name + "\"",
            "check the name after '#' in the URI, and the Sentinel's configuration");
      } catch (RedisException e) {
        checks.fault("sentinel", address, "it does not answer in time", "check its log");
      }
    }
    if (primaries.size() > 1) {
      checks.fault(
          "sentinel",
          "",
          "the Sentinels name different primaries: " + primaries,
          "a failover is in progress, or the Sentinels are partitioned: retry in a minute");
    }
    if (primary != null) {
      ConnectedServer entry = connect(primary, LettuceServers.address(primary), ServerRole.PRIMARY);
      if (entry != null) {
        if (entry.serverInfo().isReplica()) {
          checks.fault(
              "sentinel",
              entry.address(),
              "the Sentinels report it as the primary, but it is a replica",
              "a failover is in progress: retry in a minute");
        }
        findReplicas(entry, primary);
      }
    }
  }

  private void checkSentinel(
      String address,
      Map<String, String> known,
      StatefulRedisSentinelConnection<byte[], byte[]> connection,
      String name) {
    int all = 1 + Integer.parseInt(known.getOrDefault("num-other-sentinels", "0"));
    int quorum = Integer.parseInt(known.getOrDefault("quorum", "0"));
    int majority = all / 2 + 1;
    String text = all + " Sentinels monitor the primary, quorum " + quorum;
    if (known.getOrDefault("flags", "").contains("down")) {
      checks.fault(
          "sentinel", address, "it reports the primary as down", "check the primary's log");
    }
    if (all < 3) {
      checks.add(
          Finding.warning(
              "sentinel",
              address,
              text,
              "with fewer than three a failover needs all of them: run three, on three machines"));
    } else if (quorum < majority) {
      checks.add(Finding.ok("sentinel", address, text + " (a failover still needs a majority)"));
    } else {
      checks.add(Finding.ok("sentinel", address, text));
    }
    for (Map<byte[], byte[]> each : connection.sync().replicas(name.getBytes(UTF_8))) {
      Map<String, String> replica = decode(each);
      String flags = replica.getOrDefault("flags", "");
      if (flags.contains("down") || flags.contains("disconnected")) {
        checks.warn(
            "sentinel",
            address,
            "the replica " + replica.getOrDefault("name", "") + " is " + flags.replace(",", ", "),
            "repair it, or remove it with SENTINEL RESET");
      } else if (!"ok".equals(replica.get("master-link-status"))) {
        checks.fault(
            "sentinel",
            address,
            "the replica " + replica.getOrDefault("name", "") + " is disconnected from the primary",
            "check its log");
      }
    }
  }

  private static Map<String, String> decode(Map<byte[], byte[]> raw) {
    Map<String, String> all = new HashMap<>();
    raw.forEach((name, value) -> all.put(new String(name, UTF_8), new String(value, UTF_8)));
    return all;
  }

  private void findCluster(ConnectedServer entry, RedisURI template) {
    Map<String, String> state;
    List<RedisClusterNode> nodes;
    try {
      state =
          query(entry.address(), () -> InfoReply.parse(entry.connection().sync().clusterInfo()));
      nodes = List.copyOf(ClusterPartitionParser.parse(entry.connection().sync().clusterNodes()));
    } catch (RedisException e) {
      checks.fault(
          "cluster",
          entry.address(),
          "cannot read the cluster topology: " + e.getMessage(),
          "grant +cluster|nodes");
      return;
    }
    BitSet missing = new BitSet();
    missing.set(0, SlotHash.SLOT_COUNT);
    nodes.forEach(node -> node.getSlots().forEach(missing::clear));
    if (state.isEmpty()) {
      checks.warnSkipped("cluster", entry.address(), "CLUSTER INFO");
    } else {
      checks.checkSlots(
          entry.address(),
          missing,
          "ok".equals(state.get("cluster_state")),
          state.get("cluster_slots_ok"),
          state.get("cluster_size"));
    }
    for (RedisClusterNode node : nodes) {
      // The URI is null if the node has not joined the cluster yet, or its address was lost.
      RedisURI uri = node.getUri();
      boolean myself = node.is(RedisClusterNode.NodeFlag.MYSELF);
      String address =
          uri != null ? LettuceServers.address(uri) : myself ? entry.address() : node.getNodeId();
      boolean failed =
          node.is(RedisClusterNode.NodeFlag.FAIL)
              || node.is(RedisClusterNode.NodeFlag.EVENTUAL_FAIL);
      if (failed) {
        checks.add(
            new Finding(
                node.getSlots().isEmpty() ? Finding.Level.WARNING : Finding.Level.FAULT,
                "cluster",
                address,
                "the cluster reports it as failed",
                node.getSlots().isEmpty()
                    ? "start it, or remove it (CLUSTER FORGET)"
                    : "start it: no other node serves its slots"));
      } else if (uri == null && !myself) {
        checks.fault(
            "cluster",
            address,
            "the cluster has no address for this node",
            "add it again (CLUSTER MEET), or remove it (CLUSTER FORGET)");
      } else if (uri != null && !myself && !address.equals(entry.address())) {
        var _ =
            connect(
                serverUri(template, uri.getHost(), uri.getPort()),
                address,
                node.getSlots().isEmpty() ? ServerRole.REPLICA : ServerRole.CLUSTER_MASTER);
      }
      if (node.getRole() == RedisNodeDescription.Role.UPSTREAM
          && !node.getSlots().isEmpty()
          && nodes.stream().noneMatch(each -> node.getNodeId().equals(each.getSlaveOf()))) {
        checks.add(
            Finding.warning(
                "cluster",
                address,
                "this master has no replica",
                "add a replica, or its slots become unavailable when it fails"));
      }
    }
  }

  /** Connects to a server and reads its state, or records a finding and returns null. */
  private @Nullable ConnectedServer connect(RedisURI uri, String address, ServerRole role) {
    terminal.showProgress("asking " + address);
    try {
      StatefulRedisConnection<byte[], byte[]> connection = servers.connect(uri);
      Map<String, String> info = query(address, () -> InfoReply.parse(connection.sync().info()));
      if ("sentinel".equals(ServerInfo.mode(info))) {
        reportUnexpectedSentinel(address, info);
        return null;
      }
      Map<String, String> config = new HashMap<>();
      for (String setting : CONFIG_PARAMETERS) {
        config.putAll(query(address, () -> connection.sync().configGet(setting)));
      }
      ClockReading clock = readClock(connection);
      ConnectedServer one =
          new ConnectedServer(
              address,
              connection,
              new ServerInfo(
                  address, info, config, clock, null, List.of(), countCachedScripts(connection)));
      ConnectedServer before = connectedServers.putIfAbsent(uri, one);
      if (before != null) {
        checks.fault("redlock", address, "it is listed twice", "list each server only once");
      }
      return one;
    } catch (PaddockException e) {
      String why = String.valueOf(e.getMessage());
      String login = AddressOptions.loginAdvice(why);
      checks.add(role.unreachableFinding(address, why, login.isEmpty() ? advice(role) : login));
      return null;
    } catch (RedisException e) {
      checks.add(
          role.unreachableFinding(
              address,
              "it does not answer within " + settings.timeout().toMillis() + " ms",
              "check its log and load, or raise --timeout"));
      return null;
    }
  }

  /**
   * Runs a query. Returns an empty map on an error reply, and records a fault unless the command is
   * merely denied or unsupported.
   */
  private Map<String, String> query(String address, Supplier<Map<String, String>> command) {
    try {
      return command.get();
    } catch (RedisCommandExecutionException e) {
      String answer = String.valueOf(e.getMessage());
      if (!answer.startsWith("NOPERM") && !answer.contains("unknown command")) {
        checks.fault("connection", address, answer, "check its log");
      }
      return Map.of();
    }
  }

  private void reportUnexpectedSentinel(String address, Map<String, String> info) {
    List<String> names = new ArrayList<>();
    for (int i = 0; info.containsKey("master" + i); i++) {
      names.add(info.getOrDefault("master" + i, "").replaceFirst("^name=([^,]*).*", "$1"));
    }
    checks.fault(
        "role",
        address,
        "it is a Sentinel, which stores no data"
            + (names.isEmpty() ? "" : "; it watches " + String.join(", ", names)),
        "connect with redis-sentinel://"
            + address
            + "/0#"
            + (names.isEmpty() ? "name-of-the-primary" : names.get(0)));
  }

  private static @Nullable Long countCachedScripts(
      StatefulRedisConnection<byte[], byte[]> connection) {
    try {
      return connection
          .sync()
          .scriptExists(StoredForm.scripts().values().toArray(new String[0]))
          .stream()
          .filter(exists -> exists)
          .count();
    } catch (RedisCommandExecutionException e) {
      // Report the count as unknown if SCRIPT EXISTS is denied.
      return null;
    }
  }

  /** Reads the server's clock several times and keeps the reading with the shortest round trip. */
  static @Nullable ClockReading readClock(StatefulRedisConnection<byte[], byte[]> connection) {
    ClockReading best = null;
    try {
      for (int i = 0; i < CLOCK_READINGS; i++) {
        Instant wall = Instant.now();
        long sent = System.nanoTime();
        long server = RawCommands.timeMicros(connection);
        long half = (System.nanoTime() - sent) / 2;

        long host = wall.getEpochSecond() * 1_000_000 + wall.getNano() / 1_000 + half / 1_000;
        ClockReading reading =
            new ClockReading(
                server - host, half / 1_000 + 1, server - (sent + half) / 1_000, sent + half);
        if (best == null || reading.errorMicros() < best.errorMicros()) {
          best = reading;
        }
      }
    } catch (RedisCommandExecutionException e) {
      // Ignore a denied TIME command here, because the permission check reports it.
      return best;
    }
    return best;
  }
}
