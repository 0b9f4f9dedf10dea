/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Starts a real Redis primary with replicas for a test, each a {@link RedisServerProcess}. There is
 * no automatic failover; for that, use {@link SentinelGroup}.
 *
 * <p>This class is thread-safe. {@link #close()} stops all servers.
 *
 * @since 0.1.0
 */
public final class PrimaryWithReplicas implements AutoCloseable {
  private final List<RedisServerProcess> servers = new ArrayList<>();

  private PrimaryWithReplicas() {}

  /**
   * Starts the servers, and waits until the replicas are in sync.
   *
   * @param replicas the number of replicas; at least 1
   * @param settings additional command-line arguments for each server
   * @throws IllegalStateException if a server fails to start or to synchronize
   */
  public static PrimaryWithReplicas start(int replicas, String... settings) {
    return start(List.of(RedisServerProcess.resolveBinary().toString()), replicas, settings);
  }

  /**
   * Like {@link #start(int, String...)}, with a custom command line to launch each server.
   *
   * @param command as for {@link RedisServerProcess#start(List, String...)}
   */
  public static PrimaryWithReplicas start(List<String> command, int replicas, String... settings) {
    if (replicas < 1) {
      throw new IllegalArgumentException("replicas must be at least 1, is " + replicas);
    }
    PrimaryWithReplicas all = new PrimaryWithReplicas();
    try {
      List<String> own = new ArrayList<>(Arrays.asList(settings));
      // Start syncing immediately. By default, a primary waits five seconds for more replicas.
      own.addAll(List.of("--repl-diskless-sync-delay", "0"));
      all.servers.add(RedisServerProcess.start(command, own.toArray(new String[0])));
      own.addAll(List.of("--replicaof", "127.0.0.1 " + all.primary().port()));
      for (int i = 0; i < replicas; i++) {
        all.servers.add(RedisServerProcess.start(command, own.toArray(new String[0])));
      }
      all.awaitSync();
      return all;
    } catch (RuntimeException e) {
      all.close();
      throw e;
    }
  }

  /** Returns the server that was started as the primary, regardless of its current role. */
  public RedisServerProcess primary() {
    return servers.get(0);
  }

  /** Returns the servers that were started as replicas, regardless of their current roles. */
  public List<RedisServerProcess> replicas() {
    return List.copyOf(servers.subList(1, servers.size()));
  }

  /**
   * Waits until every replica has caught up with the primary's current data, and the primary
   * reports it as online.
   *
   * @throws IllegalStateException if that takes more than a minute
   */
  public void awaitSync() {
    // After a full sync, a replica can be online for a second before it receives writes. To prove
    // that writes arrive, wait until a PUBLISH has been replicated. PUBLISH leaves no key behind.
    try (RedisCommands commands = primary().connect()) {
      commands.command("PUBLISH", "paddock-testkit", "sync");
    }
    long offset = ReplicationInfo.of(primary()).offset();
    for (RedisServerProcess replica : replicas()) {
      ReplicationInfo.awaitUntil(
          "a replica to be in sync",
          () -> {
            ReplicationInfo info = ReplicationInfo.of(replica);
            return info.replicaInSync() && info.offset() >= offset;
          });
    }
    ReplicationInfo.awaitUntil(
        "the primary to know that its replicas are in sync",
        () -> ReplicationInfo.of(primary()).replicasOnline() >= replicas().size());
  }

  /** Stops all servers. Calling it again has no effect. */
  @Override
  public void close() {
    servers.forEach(RedisServerProcess::close);
  }
}
