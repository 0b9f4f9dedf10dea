/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.async.Backoff;
import java.util.Collection;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Releases leases in the background on servers that may still hold them. A release is retried until
 * the server answers or the lease expires. If too many are pending, a new one is sent only once.
 */
final class ReleaseRetrier {
  private static final int MAX_PENDING_RELEASES = 256;
  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RedlockGroup group;
  // Repeated requests for the same release share one entry, and so one retry loop.
  private final ConcurrentHashMap<PendingRelease, Long> deadlineNanosByRelease =
      new ConcurrentHashMap<>();

  private record PendingRelease(RedlockServer server, String name, String owner) {}

  ReleaseRetrier(RedlockGroup group) {
    this.group = group;
  }

  /**
   * Starts releasing a lease on the given servers, or extends the retries that are in progress.
   *
   * @param forMillis how long the lease may still exist
   */
  void release(Collection<RedlockServer> servers, String name, String owner, long forMillis) {
    long untilNanos = group.environment().nanoTime() + TimeUnit.MILLISECONDS.toNanos(forMillis);
    for (RedlockServer server : servers) {
      PendingRelease pending = new PendingRelease(server, name, owner);
      Long before =
          deadlineNanosByRelease.computeIfPresent(
              pending, (same, until) -> until - untilNanos > 0 ? until : untilNanos);
      if (before == null) {
        if (deadlineNanosByRelease.size() >= MAX_PENDING_RELEASES) {
          RedlockRelease.send(server, name, owner);
        } else {
          deadlineNanosByRelease.put(pending, untilNanos);
          release(pending, new Backoff(FIRST_BACKOFF_NANOS, MAX_BACKOFF_NANOS));
        }
      }
    }
  }

  private void release(PendingRelease pending, Backoff backoff) {
    group
        .withTimeout(
            group.commandTimeoutNanos(),
            pending.server,
            RedlockRelease.send(pending.server, pending.name, pending.owner))
        .whenComplete((released, error) -> {
          Long untilNanos = deadlineNanosByRelease.get(pending);
          if (error == null
              || group.isClosed()
              || untilNanos == null
              || untilNanos - group.environment().nanoTime() <= 0) {
            deadlineNanosByRelease.remove(pending);
            return;
          }
          long pauseNanos = backoff.nextJitteredNanos(group.environment().randomLong());
          if (group.schedule(() -> release(pending, backoff), pauseNanos) == null) {
            deadlineNanosByRelease.remove(pending);
          }
        });
  }
}
