/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.imps.CuratorFrameworkState;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/** Tracks the current session, and sends a heartbeat eight times per session timeout. */
final class SessionTracker {
  private static final long DISCONNECTED_POLL_NANOS = 1_000_000_000L;
  private static final int HEARTBEATS_PER_TIMEOUT = 8;

  private final CuratorFramework client;
  private final Environment environment;
  private final Duration commandTimeout;
  private final String heartbeatPath;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable Session current;
  private boolean closed;
  private Environment.@Nullable Timer heartbeatTimer;

  /** The earliest time at which the newest session can have started, or null if unknown. */
  private @Nullable Long minSessionStartNanos;

  /** Tracks a client. {@code newClient} means that it was started after {@code startNanos}. */
  SessionTracker(
      CuratorFramework client,
      Environment environment,
      Duration commandTimeout,
      String heartbeatPath,
      boolean newClient,
      long startNanos) {
    this.client = client;
    this.environment = environment;
    this.commandTimeout = commandTimeout;
    this.heartbeatPath = heartbeatPath;
    this.minSessionStartNanos = newClient ? startNanos : null;
  }

  void startHeartbeat() {
    sendHeartbeat();
  }

  /** Returns the current session, or null if there is no connection. Never blocks. */
  @Nullable Session current() {
    ZooKeeper handle = connectedHandle();
    lock.lock();
    try {
      if (handle == null) {
        return null;
      }
      if (current == null || !current.usesHandle(handle)) {
        current = new Session(handle, environment, commandTimeout, minLeaderContactNanos(handle));
      }
      return current;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the earliest time at which the leader can have last heard from the session. Creating a
   * session contacts the leader, so {@link #minSessionStartNanos} is used if it is known. Otherwise
   * this method assumes the worst case: an idle client pings after 1/3 of the session timeout, and
   * a follower takes another 1/4 to report the ping. The last contact was then 7/12 of the timeout
   * ago.
   */
  private long minLeaderContactNanos(ZooKeeper handle) {
    long timeoutNanos = Duration.ofMillis(handle.getSessionTimeout()).toNanos();
    return minSessionStartNanos == null
        ? environment.nanoTime() - timeoutNanos / 12 * 7
        : minSessionStartNanos;
  }

  private @Nullable ZooKeeper connectedHandle() {
    // Check first, because getZooKeeper() can block while Curator replaces a disconnected client.
    if (client.getState() != CuratorFrameworkState.STARTED
        || !client.getZookeeperClient().isConnected()) {
      return null;
    }
    try {
      ZooKeeper handle = client.getZookeeperClient().getZooKeeper();
      // Treat a read-only connection as disconnected, because its session ID is only provisional.
      return handle.getState() == ZooKeeper.States.CONNECTED && handle.getSessionId() != 0
          ? handle
          : null;
    } catch (Exception e) {
      // The connection was lost after the check above.
      return null;
    }
  }

  void onSessionLost() {
    lock.lock();
    try {
      minSessionStartNanos = environment.nanoTime();
    } finally {
      lock.unlock();
    }
  }

  private void sendHeartbeat() {
    Session session = current();
    long nextNanos = DISCONNECTED_POLL_NANOS;
    if (session != null) {
      nextNanos = session.sessionTimeout().toNanos() / HEARTBEATS_PER_TIMEOUT;
      var _ = session.read("PING", heartbeatPath);
    }
    lock.lock();
    try {
      if (!closed) {
        heartbeatTimer = environment.schedule(this::sendHeartbeat, nextNanos);
      }
    } catch (RejectedExecutionException e) {
      closed = true;
    } finally {
      lock.unlock();
    }
  }

  void close() {
    lock.lock();
    try {
      closed = true;
      if (heartbeatTimer != null) {
        heartbeatTimer.cancel();
      }
    } finally {
      lock.unlock();
    }
  }
}
