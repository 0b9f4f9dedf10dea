/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.DatabaseResources.BoundConnection;
import java.sql.Connection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Refuses, or warns, if a {@link Leased} method may get its caller's earlier reads, from a database
 * snapshot or a JPA session. No lock can make those show newer rows.
 */
public final class EarlierReads {
  /** Names both steps, because without open-in-view a passed entity is detached and not checked. */
  static final String OPEN_IN_VIEW_ADVICE =
      "If only open-in-view keeps such entities, set spring.jpa.open-in-view=false and pass IDs"
          + " instead of entities.";

  private final String messagePrefix;
  private final AtomicBoolean checked = new AtomicBoolean();

  public EarlierReads(String messagePrefix) {
    this.messagePrefix = messagePrefix;
  }

  /** Throws if this thread's transaction may have a MySQL snapshot. Call it before the wait. */
  public void rejectSnapshot() {
    if (MySqlSnapshot.existsOnThisThread()) {
      throw new IllegalStateException(
          messagePrefix
              + "not run, because its caller's transaction has already used a table, so MySQL may"
              + " show it rows from before the lock. Take the lock before the first query, for"
              + " example by moving @Leased to the caller, or begin the transaction with"
              + " @Transactional(isolation = Isolation.READ_COMMITTED). To begin all transactions"
              + " that way, set"
              + " spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED.");
    }
  }

  /** Has the entities that this thread's sessions already hold checked until the unlock. */
  public void watchEntities(CompletableFuture<?> unlocked, TransactionJoin join) {
    if (SpringFeatures.HAS_HIBERNATE_6_6
        && !join.suspendsThreadsTransaction()
        && EarlierEntities.watch(messagePrefix, unlocked)
        && !checked.getAndSet(true)) {
      warn();
    }
  }

  /** Checks this thread's transaction. Later calls do nothing, because a check may cost a query. */
  public void checkOnce() {
    if (checked.getAndSet(true)) {
      return;
    }
    // Look for a session first, because asking for its connection could make it take one.
    if (!DatabaseResources.sessions().isEmpty()
        || DatabaseResources.connections().stream().anyMatch(EarlierReads::mayRepeatReads)) {
      warn();
    }
  }

  private void warn() {
    Logs.of(Leased.class)
        .warn(
            messagePrefix
                + "open-in-view or its caller's transaction may give it rows or entities from"
                + " before the lock. If the caller reads first, move @Leased to the caller. "
                + OPEN_IN_VIEW_ADVICE);
  }

  private static boolean mayRepeatReads(BoundConnection connection) {
    Integer isolation = connection.isolation();
    return isolation == null || isolation >= Connection.TRANSACTION_REPEATABLE_READ;
  }
}
