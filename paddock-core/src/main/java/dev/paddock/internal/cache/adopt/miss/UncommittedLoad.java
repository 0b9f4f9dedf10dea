/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cache correct after the load of a read-write transaction, which may read a row that is
 * not committed. Its value is stored when Spring would store it, so that a long transaction does
 * not repeat its query. Nobody knows yet whether that row will last, but an empty key is right
 * either way. So the key is evicted:
 *
 * <ol>
 *   <li>if the value is rejected, and the transaction has evicted the key. The stored value may be
 *       the old row, which would hide the change from the transaction and outlast the commit. The
 *       same holds after another client's delete, if a different value is stored. Other
 *       transactions do not evict here, or they would keep removing each other's values;
 *   <li>at a rollback, if the key still holds the loaded value. A later put is kept, since it may
 *       count a failed login. If the transaction has evicted the key, any value is removed.
 * </ol>
 *
 * <p>None of this is needed if the eviction and the put both wait for the commit.
 */
public final class UncommittedLoad {
  /** A rollback's task. It refers to no load or value, because a transaction may hold many. */
  private static final class Undo implements Supplier<CompletableFuture<?>> {
    private static final long NO_VALUE = -1;
    private static final long ANY_VALUE = -2;

    private final Protector protector;
    private final byte[] engineKey;
    private final Runnable eviction;

    /** The checksum of the value to evict, or one of the constants. */
    volatile long target;

    Undo(AppKey<?> key, long target) {
      this.protector = key.protector();
      this.engineKey = key.engineKey();
      this.eviction = key.evictionTask();
      this.target = target;
    }

    @Override
    public CompletableFuture<?> get() {
      long own = target;
      if (own == ANY_VALUE) {
        eviction.run();
      }
      return own < 0
          ? completedFuture(true)
          : storedValueMatches(protector, engineKey, stored -> checksum(stored) == own)
              .thenAccept(matches -> runIf(matches, eviction));
    }
  }

  private final AppKey<?> key;
  private final Grant grant;
  private final boolean evictedByTransaction;
  private final Undo undo;

  /** Completes with true if the fill led to an eviction that the caller must still await. */
  private volatile CompletableFuture<Boolean> pendingEviction = completedFuture(false);

  private UncommittedLoad(AppKey<?> key, Grant grant, boolean evictedByTransaction) {
    this.key = key;
    this.grant = grant;
    this.evictedByTransaction = evictedByTransaction;
    this.undo = new Undo(key, evictedByTransaction ? Undo.ANY_VALUE : Undo.NO_VALUE);
  }

  /**
   * Starts tracking a read-write transaction's load that is about to run on this thread.
   *
   * @param keyEvicted whether the caller's transaction has evicted the key
   * @return null if the load needs none of the steps in the class comment
   */
  static @Nullable UncommittedLoad trackIfNeeded(AppKey<?> key, Grant grant, boolean keyEvicted) {
    // Skip tracking in an outage: there is no lease, and each command could cost a timeout.
    if (grant.isDegraded()
        || (key.storesAtCommit() && !keyEvicted && !grant.followsUnseenDelete())) {
      return null;
    }
    UncommittedLoad load = new UncommittedLoad(key, grant, keyEvicted);
    key.onRollback(load.undo);
    return load;
  }

  /**
   * Call this before putting a value that was loaded without a lease. If the transaction has
   * evicted the key and the put does not wait for the commit, a rollback will evict the key again.
   */
  public static void beforePlainPut(AppKey<?> key) {
    if (key.revokeLeasesIfEvicted() && !key.storesAtCommit()) {
      key.onRollback(new Undo(key, Undo.ANY_VALUE));
    }
  }

  boolean wasRefilledSinceEviction(AppKey.SignalledValue<?> signalledValue) {
    return evictedByTransaction && signalledValue.readAgain() != null;
  }

  /** Evicts the key if the fill was rejected and the stored value may lack the change. */
  CompletableFuture<Fill> afterFill(CompletableFuture<Fill> filled, byte[] bytes) {
    undo.target = evictedByTransaction ? Undo.ANY_VALUE : checksum(bytes);
    boolean mayHaveDeleted = grant.isUnshared() && grant.followsUnseenDelete();
    CompletableFuture<Boolean> overtaken =
        filled.thenCompose(fill -> {
          boolean keptOut = fill == Fill.REFUSED || fill == Fill.SUPERSEDED;
          return keptOut && !evictedByTransaction && mayHaveDeleted
              ? storedValueMatches(
                  undo.protector, undo.engineKey, stored -> !Arrays.equals(stored, bytes))
              : completedFuture(keptOut && evictedByTransaction);
        });
    CompletableFuture<Fill> acted =
        overtaken.thenCombine(
            filled,
            (evicts, fill) -> {
              runIf(evicts, undo.eviction);
              return fill;
            });
    pendingEviction = acted.thenCompose(fill -> overtaken);
    return acted;
  }

  /**
   * Waits for {@link #afterFill}, because a rollback depends on the outcome. Also waits for any
   * resulting eviction, so that other instances do not read an outdated value after the commit.
   */
  void awaitFillAndEviction() {
    if (pendingEviction.join()) {
      pendingEviction = completedFuture(false);
      undo.protector.writeSequencer().awaitPending(undo.engineKey);
    }
  }

  /**
   * Works like {@link #afterFill}, for a value that the application writes itself. A rollback
   * cannot recognize that value, so it evicts only if the transaction may have deleted the key.
   */
  void afterApplicationWrite(boolean written) {
    ConfirmLoads confirms = RawValues.confirmLoads(key.protector().configuration());
    if (evictedByTransaction || (written && confirms == ConfirmLoads.ALWAYS)) {
      undo.target = Undo.ANY_VALUE;
    }
    runIf(evictedByTransaction && !written, undo.eviction);
  }

  void cancelRollbackEviction() {
    undo.target = Undo.NO_VALUE;
  }

  /** Tests the key's value, if it has one. A failed read counts as a match. */
  private static CompletableFuture<Boolean> storedValueMatches(
      Protector protector, byte[] engineKey, Predicate<byte[]> test) {
    return protector
        .readValue(engineKey)
        .handle((stored, failure) -> failure != null || (stored != null && test.test(stored)));
  }

  private static long checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  private static void runIf(boolean condition, Runnable task) {
    if (condition) {
      task.run();
    }
  }
}
