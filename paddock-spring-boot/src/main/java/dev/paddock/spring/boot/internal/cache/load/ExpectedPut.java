/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.context.ScopedThreadLocal;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Intercepts Spring's put of a loaded value, so that it is stored under the load's lease. A
 * transaction-aware cache puts only after the commit, and the load stays open until then.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The futures of a Grant never fail.
public final class ExpectedPut implements TransactionSynchronization {
  /** Stores a loaded value under its lease, once Spring has serialized it. */
  public interface FillAction {
    void store(byte[] value, @Nullable Duration timeToLive);
  }

  /** A thread's puts that await a commit. They stay visible while the transaction is suspended. */
  private record DeferredPuts(Map<Object, ExpectedPut> byKey) {}

  /** The put that this thread is making for a load. */
  private static final ScopedThreadLocal<ExpectedPut> CURRENT = new ScopedThreadLocal<>();

  private final Object keyId;
  private final ActiveLoad load;
  private final FillAction fill;
  private boolean reachedWriter;

  /** Whether the put has thrown, or has written another key, as when a method changes its key. */
  private boolean wentAstray;

  private boolean committing;

  /** Whether only a put marked as a fill is this load's, because a page's loader may put too. */
  private boolean needsFillIntent;

  private int supersededPutCount;

  private ExpectedPut(Object keyId, ActiveLoad load, FillAction fill) {
    this.keyId = keyId;
    this.load = load;
    this.fill = fill;
  }

  /** Runs Spring's put, and redirects its bytes to {@code fill}, now or at the commit. */
  public static void runAndIntercept(
      ClaimableEntry entry, ActiveLoad load, FillAction fill, Runnable put) {
    Object id = entry.id();
    ExpectedPut expected = new ExpectedPut(id, load, fill);
    CURRENT.runWith(expected, put);
    // Do not await a put that will never come, or the key's next put would be mistaken for it.
    // A cache that may defer its put can still owe it, even after it has thrown or written a copy.
    boolean ended = expected.reachedWriter || (expected.wentAstray && entry.putsImmediately());
    if (ended || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return;
    }
    if (!TransactionSynchronizationManager.hasResource(DeferredPuts.class)) {
      TransactionSynchronizationManager.bindResource(
          DeferredPuts.class, new DeferredPuts(new HashMap<>()));
    }
    ExpectedPut revoked = deferredPuts().put(id, expected);
    expected.supersededPutCount = revoked == null ? 0 : revoked.supersededPutCount + 1;
    expected.needsFillIntent = load.isOneOfSeveral() && entry.storesAtCommit();
    load.deferUntilCommit();
    TransactionSynchronizationManager.registerSynchronization(expected);
  }

  /**
   * Runs the put of a nested call, and leaves its bytes with the outer load of the same key. That
   * load passes them to {@code store} if it has no result of its own.
   */
  public static void runAndHold(Object id, ActiveLoad outer, FillAction store, Runnable put) {
    FillAction hold = (value, ttl) -> outer.holdNestedPut(() -> store.store(value, ttl));
    CURRENT.runWith(new ExpectedPut(id, outer, hold), put);
  }

  /**
   * Records that this thread's put has thrown. If the error handler repeats the put, that one is
   * still stored under the lease.
   */
  public static void onPutFailed() {
    ExpectedPut expected = CURRENT.get();
    if (expected != null) {
      expected.wentAstray = true;
    }
  }

  private static Map<Object, ExpectedPut> deferredPuts() {
    return TransactionSynchronizationManager.getResource(DeferredPuts.class)
            instanceof DeferredPuts puts
        ? puts.byKey
        : Map.of();
  }

  /**
   * Stores a loaded value under its lease. If the transaction has since reloaded the key, drops the
   * value instead. If the put belongs to no load, returns false, and the caller must send the put.
   */
  public static boolean tryStoreAsFill(Object id, byte[] value, @Nullable Duration timeToLive) {
    ExpectedPut now = CURRENT.get();
    if (now != null && !now.keyId.equals(id)) {
      now.wentAstray = true;
    }
    ExpectedPut expected =
        now != null && !now.reachedWriter && now.keyId.equals(id) ? now : deferredPuts().get(id);
    if (expected == null
        || WriteIntent.current() == WriteIntent.UPDATE
        || (expected.needsFillIntent && WriteIntent.current() != WriteIntent.FILL)) {
      return false;
    }
    if (expected.supersededPutCount > 0) {
      expected.supersededPutCount--;
    } else {
      expected.stopExpecting();
      expected.fill.store(value, timeToLive);
    }
    return true;
  }

  /**
   * Returns the {@link Grant}s of the loads that this thread's write must not revoke: the loads
   * that the thread is running, and those whose transaction it is committing.
   *
   * @param ranges the engine's keys or patterns that are being written in {@code store}
   */
  public static List<Grant> grantsExemptFromRevocation(Object store, Collection<KeyRange> ranges) {
    List<Grant> grants = ActiveLoad.grantsOfCurrentThread();
    Map<Object, ExpectedPut> deferred = deferredPuts();
    if (!deferred.isEmpty()) {
      Stream<@Nullable ExpectedPut> concerned =
          ranges.stream().anyMatch(KeyRange::isPattern)
              ? deferred.values().stream()
              : ranges.stream()
                  .flatMap(key -> Stream.of(key, key.toggleSignalPrefix()))
                  .map(key -> deferred.get(ClaimableEntry.idOf(store, key.bytes())));
      concerned.forEach(expected -> {
        if (expected != null && expected.committing && !expected.load.isOneOfSeveral()) {
          grants.add(expected.load.grant());
        }
      });
    }
    return grants;
  }

  /** Returns whether any value that this thread has loaded is waiting for a commit. */
  static boolean threadHasDeferredPuts() {
    return !deferredPuts().isEmpty() || CacheTransaction.deferredFillCount() > 0;
  }

  static boolean hasMaxDeferredPuts() {
    return deferredPuts().size() >= CacheTransaction.MAX_DEFERRED_FILLS;
  }

  /**
   * Returns whether this thread has loaded the key and can still store it at the commit. Ends a
   * load that can no longer be stored.
   */
  static boolean keepOrEndDeferredLoad(Object id) {
    ExpectedPut expected = deferredPuts().get(id);
    boolean open = expected != null && expected.load.grant().isStorable();
    if (expected != null && !open) {
      expected.load.grant().giveUp();
    }
    return open;
  }

  /** Runs a put that supersedes the value which this transaction loaded earlier for the key. */
  static void replaceDeferredValue(Object id, Runnable put) {
    ExpectedPut expected = deferredPuts().get(id);
    if (expected != null) {
      expected.supersededPutCount++;
      put.run();
    }
  }

  private void stopExpecting() {
    reachedWriter = true;
    Map<Object, ExpectedPut> all = deferredPuts();
    if (!all.isEmpty() && all.remove(keyId, this) && all.isEmpty()) {
      TransactionSynchronizationManager.unbindResource(DeferredPuts.class);
    }
  }

  @Override
  public void beforeCompletion() {
    committing = true;
  }

  @Override
  public void afterCompletion(int status) {
    stopExpecting();
    load.afterTransaction();
  }
}
