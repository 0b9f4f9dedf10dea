/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.outbox;

import dev.paddock.Paddock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A log of recent invalidations by all instances. It shows whether a value that was read some time
 * ago, as from a transaction's snapshot, may still be stored.
 *
 * <p>A writer records a change after its commit, and invalidates the key afterwards. A reader
 * should therefore check once it has stored its value or got the lease. If the check misses a
 * change, that change's invalidation will still remove the value or revoke the lease.
 *
 * <p>The log is skipped while Redis denies access to it, or while its shard is down but the key's
 * shard is up. Recording then succeeds and checks pass. If both shards are down, both calls fail.
 *
 * <p>No method blocks. Futures complete on a thread of the store.
 */
public interface ChangeLog {
  /** The ID of an unknown writer, whose changes {@link #isUnchanged} never ignores. */
  long ANONYMOUS_WRITER = 0;

  String REDIS_KEY = "pdk:outbox:changes";

  interface Provider {
    ChangeLog openChangeLog(boolean hiddenShards, Predicate<Throwable> isRefusal);
  }

  /**
   * Returns a new client of the log, which holds nothing that has to be closed.
   *
   * @param hiddenShards whether Redis may be sharded although the store cannot map keys to shards
   * @param isRefusal whether a failure means that this client may not use the log
   */
  static ChangeLog open(Paddock paddock, boolean hiddenShards, Predicate<Throwable> isRefusal) {
    return ((Provider) Invalidators.of(paddock)).openChangeLog(hiddenShards, isRefusal);
  }

  static ChangeLog open(Paddock paddock) {
    return open(paddock, false, failure -> false);
  }

  /**
   * Records a change.
   *
   * @param subject names a key or a cache, in the same way in all processes
   * @param writer unique in this process, or {@link #ANONYMOUS_WRITER}
   * @param target selects the shard that the change is for; null if nobody waits for the reply. If
   *     a change without a target cannot be recorded, all keys count as changed once the log
   *     answers again
   */
  CompletableFuture<?> record(byte[] subject, long writer, @Nullable Invalidation target);

  /**
   * Checks that nobody but the given writer has changed these keys or caches since a time on the
   * monotonic clock. The future never fails: it is false after an error, and true while the log is
   * skipped.
   */
  CompletableFuture<Boolean> isUnchanged(
      List<byte[]> subjects, long sinceNanos, long writer, @Nullable Invalidation target);

  /** Returns false while the log is skipped, because Redis denies access or its shard is down. */
  boolean isAvailable();
}
