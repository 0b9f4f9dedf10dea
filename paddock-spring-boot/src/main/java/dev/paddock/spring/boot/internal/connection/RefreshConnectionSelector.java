/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the scripts of an early refresh off the connection on which its caller reads. While Redis
 * pauses writes, as in a planned failover, a script blocks every later command of its connection,
 * and an application that only reads would not have been held up. Lettuce shares one blocking and
 * one reactive connection, so a refresh takes the other one.
 */
final class RefreshConnectionSelector {
  enum Lane {
    USUAL,
    BLOCKING,
    REACTIVE
  }

  /** The length of the owner ID that starts the first argument of every lease script. */
  private static final int OWNER_BYTES = 32;

  /**
   * The maximum number of lease owners whose connection is remembered. They are not removed when
   * their refresh ends, because a release may be retried much later.
   */
  private static final int MAX_OWNERS = 1_024;

  private static final ThreadLocal<@Nullable Lane> LANE_FOR_NEW_LEASE = new ThreadLocal<>();

  private final ReentrantLock lock = new ReentrantLock();
  private final Map<ByteBuffer, Lane> byOwner = new LinkedHashMap<>(16, 0.75f, true);
  private volatile boolean used;

  /** Runs a task that requests a lease. All scripts of that lease will use the given connection. */
  <T> T runOnLane(Lane lane, Supplier<T> task) {
    used = true;
    LANE_FOR_NEW_LEASE.set(lane);
    try {
      return task.get();
    } finally {
      LANE_FOR_NEW_LEASE.remove();
    }
  }

  Lane of(byte[][] args) {
    if (!used || args.length == 0 || args[0].length < OWNER_BYTES) {
      return Lane.USUAL;
    }
    ByteBuffer owner = ByteBuffer.wrap(args[0], 0, OWNER_BYTES);
    Lane chosen = LANE_FOR_NEW_LEASE.get();
    lock.lock();
    try {
      if (chosen != null && byOwner.put(owner, chosen) == null && byOwner.size() > MAX_OWNERS) {
        byOwner.remove(byOwner.keySet().iterator().next());
      }
      return byOwner.getOrDefault(owner, Lane.USUAL);
    } finally {
      lock.unlock();
    }
  }
}
