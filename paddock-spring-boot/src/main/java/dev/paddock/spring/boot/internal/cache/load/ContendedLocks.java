/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the threads that hold a monitor or lock for which another thread is waiting. */
final class ContendedLocks {
  /** How long a snapshot of lock owners is reused, so that all waiters of a key share one. */
  private static final long SNAPSHOT_TTL_NANOS = 100_000_000L;

  private record OwnerSnapshot(Set<Long> threadIds, long expiresAtNanos) {}

  private static volatile OwnerSnapshot latestSnapshot =
      new OwnerSnapshot(Set.of(), System.nanoTime());

  private ContendedLocks() {}

  static boolean areHeldBy(long thread) {
    OwnerSnapshot snapshot = latestSnapshot;
    if (snapshot.expiresAtNanos - System.nanoTime() <= 0) {
      snapshot = new OwnerSnapshot(findOwners(), System.nanoTime() + SNAPSHOT_TTL_NANOS);
      latestSnapshot = snapshot;
    }
    return snapshot.threadIds.contains(thread);
  }

  /** Skips stack traces, as taking them would pause the JVM. Virtual threads are not covered. */
  private static Set<Long> findOwners() {
    try {
      ThreadMXBean threads = ManagementFactory.getThreadMXBean();
      return Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
          .filter(Objects::nonNull)
          .map(ThreadInfo::getLockOwnerId)
          .collect(Collectors.toSet());
    } catch (RuntimeException | LinkageError unsupported) {
      return Set.of();
    }
  }
}
