/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.miss;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import dev.paddock.internal.claim.Protector;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cache correct after a load that may read a row which its transaction has not committed.
 *
 * <p>Without Paddock, every caller that misses stores its value, and the last one wins. With
 * Paddock, one load's value is stored and the others are rejected. That is wrong if two loads see
 * different versions of a row, and nobody knows yet which version will last. An empty key is right
 * either way, so a transaction that has evicted the key:
 *
 * <ol>
 *   <li>frees its lease, because nobody may wait for a row that can be rolled back. A put that
 *       waits for the commit keeps the lease, since its waiters get only committed values;
 *   <li>evicts again if its value is rejected. The stored value may be the old row, which would
 *       hide the change from the transaction and outlast the commit;
 *   <li>evicts at a rollback, because the transaction has stopped the loads that would have
 *       repaired the key.
 * </ol>
 *
 * <p>The load still takes the lease first, because an eviction can revoke a fill but not a plain
 * put. A plain put would also stop the loads of the committed row, which repair the key after a
 * rollback. Freeing the lease costs one more command. The value is stored so that a long
 * transaction does not repeat its query at every read. Until that value is replaced, any caller can
 * read it, even a caller that is waiting for another load. Steps 2 and 3 can also remove another
 * caller's put, because the reply to a fill does not say whether a load or a put came first. None
 * of this is needed if the eviction and the put both wait for the commit.
 *
 * <p>On a {@linkplain dev.paddock.ConfirmLoads key in doubt}, any read-write transaction may have
 * changed the row, but most have not. If they all evicted, concurrent transactions would keep
 * removing each other's values. So:
 *
 * <ul>
 *   <li>Step 2 applies only if the miss follows another client's delete, and a different value is
 *       stored. The eviction removes the receipt, so only another delete can repeat step 2.
 *   <li>If a later load has begun, step 3 is skipped, because the later value will replace this
 *       load's value. The same rule holds for a confirming load, which runs in place of all later
 *       loads.
 * </ul>
 *
 * <p>If a transaction deletes a key through a template, another caller's old row can therefore
 * still win in two ways. First, a confirming load replaces the transaction's value, because it
 * always ends later. In plain Spring, a load does that only if it happens to end last. Second, if
 * the deleted value no longer had a receipt, a load that begins later but stores first keeps its
 * own value.
 */
public final class UncommittedLoad {
  private final AppKey<?> key;
  private final Grant grant;
  private final boolean evictedByTransaction;
  private final boolean callerBlocks;

  /**
   * Whether a rollback must evict the key. The rollback task refers only to this flag, so that the
   * transaction does not keep the whole load in memory.
   */
  private final AtomicBoolean evictsAtRollback = new AtomicBoolean(true);

  /** Completes with true if the fill led to an eviction that the caller must still await. */
  private volatile CompletableFuture<Boolean> pendingEviction = completedFuture(false);

  private UncommittedLoad(
      AppKey<?> key, Grant grant, boolean evictedByTransaction, boolean callerBlocks) {
    this.key = key;
    this.grant = grant;
    this.callerBlocks = callerBlocks;
    this.evictedByTransaction = evictedByTransaction;
  }

  /**
   * Starts tracking a load that is about to run on this thread.
   *
   * @param keyEvicted whether the caller's transaction has evicted the key
   * @return null if the load needs none of the steps in the class comment
   */
  static @Nullable UncommittedLoad trackIfNeeded(
      AppKey<?> key, Grant grant, boolean keyEvicted, boolean blocking) {
    // Skip tracking in an outage: there is no lease, and each command could cost a timeout.
    if (grant.isDegraded()
        || key.isWriteDeferred()
        || !(keyEvicted || grant.isInDoubt() || grant.isConfirmingLoad())) {
      return null;
    }
    if (keyEvicted && !key.storesAtCommit()) {
      key.send(
          () -> {
            grant.releaseLeaseEarly();
            return true;
          },
          sent -> true);
    }
    UncommittedLoad load = new UncommittedLoad(key, grant, keyEvicted, blocking);
    evictAtRollback(key, load.evictsAtRollback);
    return load;
  }

  /**
   * Call this before putting a value that was loaded without a lease. If the transaction has
   * evicted the key and the put does not wait for the commit, a rollback will evict the key again.
   */
  public static void beforePlainPut(AppKey<?> key) {
    if (key.revokeLeasesIfEvicted() && !key.storesAtCommit()) {
      evictAtRollback(key, new AtomicBoolean(true));
    }
  }

  private static void evictAtRollback(AppKey<?> key, AtomicBoolean condition) {
    Runnable eviction = key.evictionTask();
    key.onRollback(
        () -> {
          if (condition.get()) {
            eviction.run();
          }
        });
  }

  boolean wasRefilledSinceEviction(AppKey.SignalledValue<?> signalledValue) {
    return evictedByTransaction && signalledValue.readAgain() != null;
  }

  /**
   * Evicts the key if the fill was rejected and the stored value may lack the transaction's change.
   * Also decides whether a rollback must evict.
   */
  CompletableFuture<Fill> afterFill(CompletableFuture<Fill> filled, byte[] bytes) {
    boolean mayHaveDeleted = grant.isInDoubt() && grant.followsUnseenDelete();
    // An interrupted fill may be sent twice, and then reports a refusal although it was stored.
    boolean interrupted = Thread.currentThread().isInterrupted();
    CompletableFuture<Boolean> overtaken =
        filled.thenCompose(
            fill -> {
              boolean keptOut = fill == Fill.REFUSED || fill == Fill.SUPERSEDED;
              return keptOut && !evictedByTransaction && mayHaveDeleted
                  ? grant.checkValueDiffers(bytes)
                  : completedFuture(keptOut && evictedByTransaction);
            });
    CompletableFuture<Fill> acted =
        overtaken.thenCombine(
            filled,
            (evicts, fill) -> {
              // Treat a failed write as possibly stored, because it may have reached Redis.
              onFillEnded(evicts, fill == Fill.FAILED || interrupted);
              return fill;
            });
    pendingEviction = acted.thenCompose(fill -> overtaken);
    return acted;
  }

  /**
   * Makes a blocking caller wait for {@link #afterFill}, even if writes run in the background. The
   * caller's next read and any rollback depend on the outcome. Also waits for any resulting
   * eviction, so that other instances do not read an outdated value after the commit.
   */
  void awaitFillAndEviction() {
    if (callerBlocks && (evictedByTransaction || grant.isInDoubt()) && pendingEviction.join()) {
      pendingEviction = completedFuture(false);
      Protector.of(key.engine()).writeSequencer().awaitPending(key.engineKey());
    }
  }

  /** Works like {@link #afterFill}, for a value that the application writes itself. */
  void afterApplicationWrite(boolean written) {
    onFillEnded(evictedByTransaction && !written, false);
  }

  private void onFillEnded(boolean overtaken, boolean unknown) {
    evictsAtRollback.set(evictedByTransaction || unknown || grant.wasStoredUnderLease());
    if (overtaken) {
      key.evictionTask().run();
    }
  }

  void cancelRollbackEviction() {
    evictsAtRollback.set(false);
  }
}
