/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import dev.paddock.StoreException;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Redis servers that the demo started itself. Only these may have faults injected. */
public interface LocalServers extends AutoCloseable {
  interface WithFailover extends LocalServers {
    /** Kills the key's primary with SIGKILL and returns its host and port. */
    String killMaster(String key);

    void awaitFailover();

    /** Restarts the killed servers and waits until the topology is stable. */
    void restartKilledServers();
  }

  interface WithSlots extends LocalServers {
    /** Migrates the key's slot to another master. Returns the milliseconds spent moving keys. */
    long moveSlot(String key);

    /** Returns whether the key exists on the target of the last migration. */
    boolean isMigrated(String key);
  }

  interface WithClock extends LocalServers {
    /** Sets how far the server's wall clock is ahead of the real time. */
    void setClock(Duration ahead);
  }

  /** Starts a server with an adjustable clock. Throws if this machine does not support that. */
  static LocalServers startWithClock() {
    return wrapFailures(AdjustableClockServer::start);
  }

  /** Starts the servers and waits until they are ready. */
  static LocalServers start(Topology topology) {
    return switch (topology) {
      case STANDALONE -> new Standalone(wrapFailures(() -> RedisServerProcess.start()));
      case REPLICAS -> new Replicas(wrapFailures(() -> PrimaryWithReplicas.start(2)));
      case SENTINEL -> SentinelServers.start();
      case CLUSTER -> ClusterServers.start();
    };
  }

  /** Runs an action on the servers, and wraps its failures in a {@link DemoException}. */
  static <T> T wrapFailures(Supplier<T> action) {
    try {
      return action.get();
    } catch (IllegalStateException
        | UncheckedIOException
        | StoreException
        | RedisReplyException e) {
      throw new DemoException(messageWithCause(e), e);
    }
  }

  private static String messageWithCause(Exception e) {
    String message = String.valueOf(e.getMessage());
    Throwable cause = e.getCause();
    return cause == null || message.contains(String.valueOf(cause.getMessage()))
        ? message
        : message + ": " + cause.getMessage();
  }

  static String address(RedisServerProcess server) {
    return "127.0.0.1:" + server.port();
  }

  String uri();

  /** Returns all server processes, including killed ones. */
  List<RedisServerProcess> processes();

  default List<Long> pids() {
    return processes().stream().map(RedisServerProcess::pid).toList();
  }

  @Override
  void close();

  record Standalone(RedisServerProcess server) implements LocalServers {
    @Override
    public String uri() {
      return server.uri();
    }

    @Override
    public List<RedisServerProcess> processes() {
      return List.of(server);
    }

    @Override
    public void close() {
      server.close();
    }
  }

  record Replicas(PrimaryWithReplicas servers) implements LocalServers {
    @Override
    public String uri() {
      return servers.primary().uri();
    }

    @Override
    public List<RedisServerProcess> processes() {
      List<RedisServerProcess> processes = new ArrayList<>(servers.replicas());
      processes.add(servers.primary());
      return processes;
    }

    @Override
    public void close() {
      servers.close();
    }
  }
}
