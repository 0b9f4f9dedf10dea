/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.claim;

import dev.paddock.Paddock;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The fleet's recent invalidations. It tells whether a value that was read some time ago, as from a
 * transaction's snapshot, may still be stored.
 *
 * <p>A writer records a change after its commit, and invalidates the key afterwards. A check is
 * therefore conclusive once the value is stored or its lease is granted: any change that it does
 * not see will still remove the value or revoke the lease.
 *
 * <p>No method blocks. Futures complete on a thread of the store.
 */
public interface ChangeLog {

  /** A writer whose changes count for everybody, or a reader for whom all changes count. */
  long NOBODY = 0;

  /** Opens change logs. The engine's invalidator does. */
  interface Source {
    ChangeLog openChangeLog();
  }

  /** Returns a new client of the log, which holds nothing that has to be closed. */
  static ChangeLog open(Paddock paddock) {
    return ((Source) paddock.invalidator()).openChangeLog();
  }

  /**
   * Records a change. Fails if the store does, but not if it keeps no log.
   *
   * @param subject names a key or a cache, in the same way in all processes
   * @param writer unique in this process, or {@link #NOBODY}
   */
  CompletableFuture<?> record(byte[] subject, long writer);

  /**
   * Completes with whether it is certain that nobody but the writer has changed any of the subjects
   * since a time of the environment's monotonic clock. Never fails.
   */
  CompletableFuture<Boolean> isUnchanged(List<byte[]> subjects, long sinceNanos, long writer);

  /** False if the store's last answer was that it keeps no log for this client. */
  boolean isAvailable();
}
