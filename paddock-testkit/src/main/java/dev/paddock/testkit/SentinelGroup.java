/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.testkit.internal.PrimaryWithReplicas;
import dev.paddock.testkit.internal.ReplicationInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Starts a real Redis Sentinel deployment for failover tests: a primary, two replicas and three
 * Sentinels, each a {@link RedisServerProcess}.
 *
 * <pre>{@code
 * try (SentinelGroup group = SentinelGroup.start();
 *     Paddock paddock = Paddock.connect(group.uri())) {
 *   group.awaitNewPrimary(group.killPrimary());
 * }
 * }</pre>
 *
 * <p>By default, a primary counts as down after one second without a reply. A failover then takes
 * two to four seconds on an idle machine. A former primary that restarts accepts writes until the
 * Sentinels demote it, which can take more than ten seconds, and those writes are lost.
 *
 * <p>This class is thread-safe. {@link #close()} stops all processes.
 *
 * @since 0.1.0
 */
public final class SentinelGroup implements AutoCloseable {
  /** The name under which the Sentinels know the primary. */
  public static final String NAME = "mymaster";

  private static final Duration DEFAULT_DOWN_AFTER = Duration.ofSeconds(1);
  private static final int SENTINEL_COUNT = 3;
  private static final int QUORUM = 2;
  private static final int REPLICA_COUNT = 2;

  private final List<RedisServerProcess> servers = new ArrayList<>();
  private final List<RedisServerProcess> sentinels = new ArrayList<>();
  private @Nullable PrimaryWithReplicas dataServers;

  private SentinelGroup() {}

  /**
   * Starts all processes, and waits until the replicas are in sync and the Sentinels have
   * discovered them and each other.
   *
   * @param settings additional command-line arguments for the primary and the replicas
   * @throws IllegalStateException if a process fails to start or discovery times out
   */
  public static SentinelGroup start(String... settings) {
    return start(
        DEFAULT_DOWN_AFTER, List.of(RedisServerProcess.resolveBinary().toString()), settings);
  }

  /**
   * Like {@link #start(String...)}, with a custom failure detection time.
   *
   * @param downAfter how long a primary may be unresponsive before it counts as down; at least 1
   *     ms. Use a minute to pause a primary without causing a failover.
   */
  public static SentinelGroup start(Duration downAfter, String... settings) {
    return start(downAfter, List.of(RedisServerProcess.resolveBinary().toString()), settings);
  }

  /**
   * Like {@link #start(Duration, String...)}, with a custom command.
   *
   * @param command as for {@link RedisServerProcess#start(List, String...)}; it must support {@code
   *     --sentinel}
   */
  public static SentinelGroup start(Duration downAfter, List<String> command, String... settings) {
    SentinelGroup group = new SentinelGroup();
    try {
      PrimaryWithReplicas data = PrimaryWithReplicas.start(command, REPLICA_COUNT, settings);
      group.dataServers = data;
      group.servers.add(data.primary());
      group.servers.addAll(data.replicas());
      String configuration =
          String.join(
              "\n",
              "sentinel monitor " + NAME + " 127.0.0.1 " + data.primary().port() + " " + QUORUM,
              "sentinel down-after-milliseconds " + NAME + " " + downAfter.toMillis(),
              "sentinel failover-timeout " + NAME + " 5000",
              "sentinel parallel-syncs " + NAME + " 1",
              "");
      for (int i = 0; i < SENTINEL_COUNT; i++) {
        group.sentinels.add(RedisServerProcess.startSentinel(command, configuration));
      }
      group.awaitSentinelDiscovery();
      return group;
    } catch (RuntimeException e) {
      group.close();
      throw e;
    }
  }

  private void awaitSentinelDiscovery() {
    for (RedisServerProcess sentinel : sentinels) {
      ReplicationInfo.awaitUntil(
          "a Sentinel to know all others",
          () ->
              sentinel.console().text("SENTINEL", "CKQUORUM", NAME).startsWith("OK 3 ")
                  && queryReplicaCount(sentinel) == REPLICA_COUNT);
    }
  }

  private static int queryReplicaCount(RedisServerProcess sentinel) {
    return ((List<?>)
            requireNonNull(sentinel.console().command("SENTINEL", "REPLICAS", NAME), "REPLICAS"))
        .size();
  }

  /**
   * Returns the URI of the group, in Lettuce's syntax.
   *
   * @return {@code redis-sentinel://127.0.0.1:port,127.0.0.1:port,127.0.0.1:port#mymaster}
   */
  public String uri() {
    return "redis-sentinel://" + addresses() + "#" + NAME;
  }

  /** Returns the three Sentinels' addresses ({@code 127.0.0.1:port}), separated by commas. */
  public String addresses() {
    return sentinels.stream()
        .map(each -> "127.0.0.1:" + each.port())
        .collect(Collectors.joining(","));
  }

  /** Returns the three Sentinels. */
  public List<RedisServerProcess> sentinels() {
    return List.copyOf(sentinels);
  }

  /** Returns the three data servers. After a failover, their order no longer shows their roles. */
  public List<RedisServerProcess> servers() {
    return List.copyOf(servers);
  }

  /**
   * Returns the current primary, waiting until all Sentinels agree on it. They must all be running.
   *
   * @return the primary, which may be down if the Sentinels have not noticed yet
   * @throws IllegalStateException if they do not agree within a minute
   */
  public RedisServerProcess primary() {
    List<RedisServerProcess> found = new ArrayList<>();
    ReplicationInfo.awaitUntil(
        "the Sentinels to agree",
        () -> {
          List<Integer> ports =
              sentinels.stream().map(SentinelGroup::queryPrimaryPort).distinct().toList();
          found.clear();
          servers.stream().filter(each -> ports.equals(List.of(each.port()))).forEach(found::add);
          return found.size() == 1;
        });
    return found.get(0);
  }

  private static int queryPrimaryPort(RedisServerProcess sentinel) {
    Object reply = sentinel.console().command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME);
    List<?> hostAndPort = (List<?>) requireNonNull(reply, "no such primary");
    return Integer.parseInt(new String((byte[]) requireNonNull(hostAndPort.get(1)), UTF_8));
  }

  /**
   * Kills the current primary (SIGKILL) without waiting for the failover.
   *
   * @return the server that was the primary, for {@link #awaitNewPrimary}
   */
  public RedisServerProcess killPrimary() {
    RedisServerProcess old = primary();
    old.kill();
    return old;
  }

  /**
   * Starts a manual failover (SENTINEL FAILOVER) without waiting for it to finish.
   *
   * @return the server that was the primary, for {@link #awaitNewPrimary}
   * @throws IllegalStateException if no replica can take over within a minute
   */
  public RedisServerProcess failover() {
    RedisServerProcess old = primary();
    ReplicationInfo.awaitUntil(
        "a failover to begin",
        () -> sentinels.get(0).console().text("SENTINEL", "FAILOVER", NAME).equals("OK"));
    return old;
  }

  /**
   * Waits until another server has been promoted and all Sentinels agree on it.
   *
   * @param old the former primary
   * @return the new primary
   * @throws IllegalStateException if that takes more than a minute
   */
  public RedisServerProcess awaitNewPrimary(RedisServerProcess old) {
    ReplicationInfo.awaitUntil(
        "a new primary",
        () -> {
          int port = queryPrimaryPort(sentinels.get(0));
          return port != old.port() && ReplicationInfo.of(serverOnPort(port)).primary();
        });
    return primary();
  }

  private RedisServerProcess serverOnPort(int port) {
    return servers.stream().filter(each -> each.port() == port).findFirst().orElseThrow();
  }

  /**
   * Waits until all other servers are in-sync replicas of the primary. Call it after a failover,
   * once the former primary has been restarted.
   *
   * @throws IllegalStateException if that takes more than a minute
   */
  public void awaitSync() {
    // Look up the primary on every poll, because a stalled machine can cause another failover.
    ReplicationInfo.awaitUntil(
        "the replicas to be in sync",
        () -> {
          RedisServerProcess primary = primary();
          long offset = ReplicationInfo.of(primary).offset();
          return servers.stream()
              .filter(each -> each.port() != primary.port())
              .map(ReplicationInfo::of)
              .allMatch(info -> !info.primary() && info.replicaInSync() && info.offset() >= offset);
        });
  }

  /** Stops all processes. Calling it again has no effect. */
  @Override
  public void close() {
    sentinels.forEach(RedisServerProcess::close);
    if (dataServers != null) {
      dataServers.close();
    }
  }
}
