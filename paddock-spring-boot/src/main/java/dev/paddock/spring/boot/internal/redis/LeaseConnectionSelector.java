/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.ConnectionKind;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Keeps all scripts of a lease on one of a Lettuce factory's two shared connections, the blocking
 * or the reactive one. Three kinds of lease need that:
 *
 * <ul>
 *   <li>An early refresh uses whichever connection its caller does not read from. While Redis
 *       pauses writes, as in a planned failover, a script blocks every later command on its
 *       connection, even reads that would otherwise succeed.
 *   <li>A caller that blocks one of Lettuce's I/O threads uses the blocking connection, which has
 *       just answered its read. The reactive one probably needs the blocked thread.
 *   <li>A page uses the reactive connection, which needs no thread for each of its keys.
 * </ul>
 */
final class LeaseConnectionSelector {
  /** The length of the owner ID that starts the first argument of every lease script. */
  private static final int OWNER_ID_BYTES = 32;

  /**
   * The maximum number of lease owners whose connection is remembered. An owner is not removed when
   * its lease ends, because a release may be retried much later.
   */
  private static final int MAX_TRACKED_LEASE_OWNERS = 1_024;

  private static final ScopedValue<ConnectionKind> KIND_FOR_NEW_LEASE = ScopedValue.newInstance();

  private final Object lock = new Object();
  private final Map<ByteBuffer, ConnectionKind> kindByLeaseOwner =
      new LinkedHashMap<>(16, 0.75f, true);
  private volatile boolean anyLeaseAssigned;
  private volatile boolean anyIoThreadBlocked;

  /** Runs a task that requests a lease for a caller that blocks one of Lettuce's I/O threads. */
  <T> T runOnIoThread(Supplier<T> task) {
    anyIoThreadBlocked = true;
    return runOnConnection(ConnectionKind.BLOCKING, task);
  }

  /** A fill may wait for the read of a clear's mark, which does not name its lease. */
  ConnectionKind selectForRead(byte[] key) {
    return anyIoThreadBlocked && KeyRange.key(key).isClearMark()
        ? ConnectionKind.BLOCKING
        : KIND_FOR_NEW_LEASE.orElse(ConnectionKind.DEFAULT);
  }

  /** Runs a task that requests a lease. All scripts of that lease will use the given connection. */
  <T> T runOnConnection(ConnectionKind kind, Supplier<T> task) {
    anyLeaseAssigned = true;
    return ScopedValue.where(KIND_FOR_NEW_LEASE, kind).call(task::get);
  }

  ConnectionKind selectForScript(byte[][] args) {
    if (!anyLeaseAssigned || args.length == 0 || args[0].length < OWNER_ID_BYTES) {
      return ConnectionKind.DEFAULT;
    }
    ByteBuffer owner = ByteBuffer.wrap(args[0], 0, OWNER_ID_BYTES);
    synchronized (lock) {
      if (KIND_FOR_NEW_LEASE.isBound()
          && kindByLeaseOwner.put(owner, KIND_FOR_NEW_LEASE.get()) == null
          && kindByLeaseOwner.size() > MAX_TRACKED_LEASE_OWNERS) {
        kindByLeaseOwner.remove(kindByLeaseOwner.keySet().iterator().next());
      }
      return kindByLeaseOwner.getOrDefault(owner, ConnectionKind.DEFAULT);
    }
  }
}
