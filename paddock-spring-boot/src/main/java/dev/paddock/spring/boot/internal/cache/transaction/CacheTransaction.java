/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The cache work that waits for the end of one Spring transaction. It is bound to the transaction's
 * thread, and is suspended and resumed with the transaction.
 */
public final class CacheTransaction implements TransactionSynchronization, Ordered {
  /**
   * How many loads may wait for a commit, counted separately for annotations and cache-asides. The
   * limit bounds memory, because each load holds about 5 KB. Further loads take no lease, and store
   * their values as they would without Paddock.
   */
  public static final int MAX_DEFERRED_FILLS = 5_000;

  /** Bounds memory. A rollback leaves the values of further keys cached, as in plain Spring. */
  private static final int MAX_ROLLBACK_ACTIONS = 50_000;

  private static final Duration MAX_ROLLBACK_WAIT = Duration.ofSeconds(1);

  private static final AtomicLong LAST_ID = new AtomicLong();

  private final Map<WriteTarget, Runnable> pendingWrites = new LinkedHashMap<>();

  private final Set<WriteTarget> changedKeysAndCaches = new HashSet<>();

  private final Map<Object, Runnable> commitActions = new LinkedHashMap<>();

  private boolean hasCacheAsideWrites;

  private final Map<Object, DeferredFill> deferredFills = new LinkedHashMap<>();

  private final Map<Object, Supplier<CompletableFuture<?>>> rollbackActions = new LinkedHashMap<>();

  /** Null until the first is added, because most transactions have none. */
  private @Nullable Set<Runnable> endActions;

  final CommitRevocations revocations = new CommitRevocations();
  final CommitEvictions evictions = new CommitEvictions();
  final long id = LAST_ID.incrementAndGet();

  private volatile boolean completionStarted;
  private volatile boolean ended;
  private volatile boolean rolledBack;

  private CacheTransaction() {}

  /** Returns the instance for this thread's transaction, or null if it has none yet. */
  public static @Nullable CacheTransaction current() {
    if (!CurrentTransaction.isActive()
        || !(TransactionSynchronizationManager.getResource(CacheTransaction.class)
            instanceof CacheTransaction bound)) {
      return null;
    }
    // If a finished transaction's callback began the current transaction, the finished
    // transaction's instance may still be bound. Ignore that instance.
    return !bound.completionStarted
            || TransactionSynchronizationManager.getSynchronizations().contains(bound)
        ? bound
        : null;
  }

  public static CacheTransaction getOrRegister() {
    CacheTransaction found = current();
    if (found == null) {
      found = new CacheTransaction();
      TransactionSynchronizationManager.registerSynchronization(found);
      found.resume();
    }
    return found;
  }

  public static int deferredFillCount() {
    CacheTransaction transaction = current();
    return transaction == null ? 0 : transaction.deferredFills.size();
  }

  /**
   * Registers an action that runs if this thread's read-write transaction rolls back or its outcome
   * is unknown. It replaces any earlier action for the same key.
   */
  public static void onRollback(Object key, Supplier<CompletableFuture<?>> step) {
    if (CurrentTransaction.isReadWrite()
        && getOrRegister().rollbackActions.size() < MAX_ROLLBACK_ACTIONS) {
      getOrRegister().rollbackActions.put(key, step);
    }
  }

  /** Returns a check of whether this thread's read-write transaction has since rolled back. */
  public static BooleanSupplier watchForRollback() {
    CacheTransaction transaction = CurrentTransaction.isReadWrite() ? getOrRegister() : null;
    return () -> transaction != null && transaction.rolledBack;
  }

  /** Returns a check of whether this thread's transaction, which must exist, has since ended. */
  public static BooleanSupplier watchForEnd() {
    CacheTransaction transaction = getOrRegister();
    return () -> transaction.ended;
  }

  /** Registers an action that runs after a commit or a rollback. Equal actions run only once. */
  public void onEnd(Runnable action) {
    if (endActions == null) {
      endActions = new LinkedHashSet<>();
    }
    endActions.add(action);
  }

  /** Defers a write of one key, or of the whole cache if the key is null, until the commit. */
  public void afterCommit(String cache, @Nullable Object key, Runnable action) {
    WriteTarget change = new WriteTarget(cache, key);
    changedKeysAndCaches.add(change);
    if (key == null) {
      pendingWrites.keySet().removeIf(each -> each.cacheName.equals(cache));
    } else {
      // Remove the earlier write, so that the new one moves to the end of the order.
      pendingWrites.remove(change);
    }
    pendingWrites.put(change, action);
  }

  /**
   * Returns the owner's action, which runs after the commit and before the deferred writes. It must
   * not throw, and does not run if it is added after the commit.
   */
  @SuppressWarnings("unchecked") // Each owner has one type of action.
  public <T extends Runnable> T commitActionOf(Object owner, Supplier<T> newAction) {
    return (T) commitActions.computeIfAbsent(owner, key -> newAction.get());
  }

  public boolean hasChanged(String cache, Object key) {
    return changedKeysAndCaches.contains(new WriteTarget(cache, key))
        || changedKeysAndCaches.contains(new WriteTarget(cache, null));
  }

  public boolean hasChangedAnything() {
    return !changedKeysAndCaches.isEmpty();
  }

  public void recordCacheAsideWrite() {
    hasCacheAsideWrites = true;
  }

  public void fillAtCommit(Object id, ActiveLoad load, Runnable store) {
    dropFill(id);
    deferredFills.put(id, new DeferredFill(load, store));
  }

  public void dropFill(Object id) {
    DeferredFill fill = deferredFills.remove(id);
    if (fill != null) {
      var _ = fill.load.skip();
    }
  }

  @Override
  public void suspend() {
    if (equals(TransactionSynchronizationManager.getResource(CacheTransaction.class))) {
      TransactionSynchronizationManager.unbindResource(CacheTransaction.class);
    }
  }

  @Override
  public void resume() {
    TransactionSynchronizationManager.unbindResourceIfPossible(CacheTransaction.class);
    TransactionSynchronizationManager.bindResource(CacheTransaction.class, this);
  }

  /** Leaves this instance bound, because JPA flushes later and entity listeners may use caches. */
  @Override
  public void beforeCompletion() {
    completionStarted = true;
  }

  /**
   * Revokes leases and runs the deferred writes. If a later afterCommit callback uses a cache, the
   * callback gets a new CacheTransaction. Spring calls only {@link #afterCompletion} on that new
   * instance. There, leases are revoked only if the callback made a cache-aside write, because that
   * write may still be waiting for EXEC.
   */
  @Override
  public void afterCommit() {
    suspend();
    revocations.evictAndWait(evictions);
    commitActions.values().forEach(Runnable::run);
    runWritesAndFills();
  }

  @Override
  public void afterCompletion(int status) {
    suspend();
    ended = true;
    if (endActions != null) {
      runAll(endActions);
    }
    // Run the writes that other afterCommit callbacks have added.
    if (status == STATUS_COMMITTED) {
      if (hasCacheAsideWrites) {
        revocations.revokeAndWait();
      }
      runWritesAndFills();
    } else {
      rolledBack = true;
      List.copyOf(deferredFills.keySet()).forEach(this::dropFill);
      runRollbackActions();
    }
  }

  private void runRollbackActions() {
    List<CompletableFuture<?>> started = new ArrayList<>();
    runAll(
        rollbackActions.values().stream()
            .<Runnable>map(step -> () -> started.add(step.get()))
            .toList());
    ThreadUtils.awaitQuietly(
        CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new)), MAX_ROLLBACK_WAIT);
  }

  private void runWritesAndFills() {
    List<Runnable> actions = new ArrayList<>(pendingWrites.values());
    deferredFills.values().forEach(fill -> actions.add(fill.storeAction));
    pendingWrites.clear();
    deferredFills.clear();
    runAll(actions);
  }

  /** Runs all actions even if one fails, because each concerns different keys. */
  private static void runAll(Collection<Runnable> actions) {
    RuntimeException failure = null;
    for (Runnable action : actions) {
      try {
        action.run();
      } catch (RuntimeException e) {
        if (failure == null) {
          failure = e;
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  @Override
  public int getOrder() {
    // Run before RedisTemplate sends EXEC, and before application callbacks that may read a cache.
    return Ordered.HIGHEST_PRECEDENCE + 1_000;
  }

  private record DeferredFill(ActiveLoad load, Runnable storeAction) {}

  private record WriteTarget(String cacheName, @Nullable Object key) {}
}
