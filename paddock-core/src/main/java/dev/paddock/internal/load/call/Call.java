/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load.call;

import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.internal.adopt.Claim;
import dev.paddock.internal.adopt.Claimant;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.entry.EntryPolicy;
import dev.paddock.internal.limit.LoadLimiter;
import dev.paddock.internal.limit.Permit;
import dev.paddock.internal.load.FlightCallers;
import dev.paddock.internal.load.bulk.BulkLoad;
import dev.paddock.internal.load.waiting.WaitHistory;
import dev.paddock.internal.loader.ConditionalPut;
import dev.paddock.internal.loader.ThreadBoundLoader;
import dev.paddock.internal.protocol.AcquireReply;
import dev.paddock.internal.protocol.StoredEntry;
import dev.paddock.internal.store.CacheEvents;
import dev.paddock.spi.StoreKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One caller's read of one key. Its answer, timeout or interrupt affects no other caller.
 *
 * <p>Loaders, fallbacks and decoding run in the caller's <em>context</em>: its own thread if it
 * blocks, and otherwise the executor. A caller <em>leaves</em> when it stops waiting, for any
 * reason.
 */
public abstract class Call<K, V> implements LoadLimiter.Waiter {

  public final K key;
  public final StoreKey storeKey;

  /** Null for a lookup, which never loads. */
  public final @Nullable Loader<K, V> loader;

  public final CallOptions<K, V> options;
  public final long startNanos;
  private final Claimant claimant;

  public final boolean explicitRefresh;

  public final boolean insideLoader = LoadStack.isLoading();

  public final List<Permit> enclosingLoadPermits;

  public final AttemptFlags attemptFlags;

  private CallerContext context = CallerContext.NONE;
  private boolean fromBulkLoader;
  private boolean bypassesCache;
  private boolean loadsAlone;

  private @Nullable StoredEntry tagCheckedEntry;
  private @Nullable StoredEntry staleFallback;
  private boolean refreshing;

  // The history and the timers are created on demand, because a hit needs neither.
  private @Nullable WaitHistory waitHistory;
  private FlightCallers.@Nullable Timers timers;
  private @Nullable Runnable keyWaitCleanup;
  private List<Runnable> otherLimitCleanups = List.of();

  /** The next call that shares the same read of the store. Written by {@code ReadCoalescer}. */
  public @Nullable Call<K, V> nextInBatch;

  /** The key's near cache invalidation counter before the first read. Set by {@code ReadPath}. */
  public long nearInvalidationCount;

  /** Whether the call has been counted as a miss. Written by {@code ReadPath}. */
  public volatile boolean missed;

  /** Whether the call has waited for a load or a permit. Written by {@link FlightCallers}. */
  public volatile boolean waited;

  /** Ends the wait of a caller that has left, from any thread. Set by {@link FlightCallers}. */
  public volatile @Nullable Runnable onCallerLeft;

  /** Whether the call's loader has been chosen to run. Written by {@code LoadAttempt}. */
  public volatile boolean chosenToLoad;

  /** Whether the call got its value from a flight that it had left because of a hedge. */
  public volatile boolean answeredByFormerFlight;

  public Call(
      K key,
      StoreKey storeKey,
      @Nullable Loader<K, V> loader,
      CallOptions<K, V> options,
      long startNanos,
      boolean explicitRefresh) {
    this.key = key;
    this.storeKey = storeKey;
    this.loader = loader;
    this.options = options;
    this.startNanos = startNanos;
    this.claimant =
        loader instanceof Claimant.Provider source ? source.claimant() : Claimant.UNKNOWN;
    this.explicitRefresh = explicitRefresh;
    this.attemptFlags = new AttemptFlags(explicitRefresh);
    this.enclosingLoadPermits =
        loader instanceof BulkLoad<K, V> batch
            ? batch.callerPermits
            : insideLoader ? LoadStack.borrowablePermits() : List.of();
  }

  /** Reports an avoided load if the call missed or waited. Returns false if it was a hit. */
  public boolean reportAvoidedLoad(CacheEvents events) {
    // A ClaimCall counts as a miss, but emits no event here. Its caller may still reject the value,
    // and therefore reports the avoided load itself.
    boolean claims = this instanceof ClaimCall;
    if (!claims && (missed || waited)) {
      events.onLoadAvoided(storeKey, waited);
    }
    return claims || missed || waited;
  }

  /** Ends the call's wait in its current flight. Safe on any thread. */
  public void endWait() {
    Runnable end = onCallerLeft;
    if (end != null) {
      end.run();
    }
  }

  public Claimant claimant() {
    return claimant;
  }

  /** Returns whether the call is from an annotated method or cache-aside, not the Cache API. */
  public boolean hasClaimant() {
    return loader instanceof Claimant.Provider;
  }

  /** Returns whether the loader's value is a write of the application, which must be stored. */
  public boolean isConditionalPut() {
    return loader instanceof ConditionalPut;
  }

  /** Returns whether the loader must not run on the executor, whatever the cache's options say. */
  public boolean needsCallerThread() {
    return loader instanceof ThreadBoundLoader<K, V> bound && bound.needsCallerThread();
  }

  public void setLoadsAlone(boolean loadsAlone) {
    this.loadsAlone = loadsAlone;
  }

  /**
   * Returns whether the caller may see another row than other callers, and so shares no load. It
   * has then just evicted the key, or is in a transaction that may write.
   */
  public boolean mayHaveUncommittedChange() {
    return this instanceof ClaimCall ? claimant.mayWrite() : loadsAlone && !isConditionalPut();
  }

  /** Returns when the application's call began, including any earlier attempts. */
  public long firstStartNanos() {
    return startNanos - claimant.waitedNanos();
  }

  /** Returns the caller's thread-local state, to restore around a loader on the executor. */
  public CallerContext context() {
    return context;
  }

  public void setContext(CallerContext context) {
    this.context = context;
  }

  public void setNesting(boolean fromBulkLoader, boolean bypassesCache) {
    this.fromBulkLoader = fromBulkLoader;
    this.bypassesCache = bypassesCache;
  }

  /**
   * Returns whether the cache's own bulk loader made the call. Such a call loads instead of
   * waiting, because two batches could otherwise wait for each other.
   */
  public boolean isFromBulkLoader() {
    return fromBulkLoader;
  }

  /** Returns whether the call bypasses the cache, because waiting for its key could deadlock. */
  public boolean bypassesCache() {
    return bypassesCache;
  }

  public void bypassCache() {
    bypassesCache = true;
  }

  public WaitHistory waitHistory() {
    if (waitHistory == null) {
      waitHistory = new WaitHistory();
    }
    return waitHistory;
  }

  public FlightCallers.Timers timers() {
    if (timers == null) {
      timers = new FlightCallers.Timers();
    }
    return timers;
  }

  /** A task that runs on the caller's behalf, such as a loader, a fallback or decoding. */
  public interface Step {
    void run();

    /** Called instead of {@link #run} if the call ends before the step can run. */
    default void onDropped() {}

    /** Returns whether the caller gets an answer even if {@link #run} throws. */
    default boolean handlesOwnFailure() {
      return false;
    }
  }

  /**
   * Runs a step on a blocked caller's thread, on the executor for an asynchronous caller, or inline
   * for a {@link ClaimCall}. Returns false if the call has ended or the step is rejected.
   */
  public abstract boolean execute(Step step);

  /** Completes the call, unless it has already ended. */
  public abstract void answer(Lookup<V> result);

  /** Completes the call from within one of its {@link Step steps}, without switching threads. */
  public void answerInline(Lookup<V> result) {
    answer(result);
  }

  /** Fails the call, unless it has already ended. */
  public abstract void fail(Throwable failure);

  /** Called when this caller's own loader has returned, or a bulk read is done with the key. */
  public abstract void onLoaderReturned();

  /** Called in the flight's serialized task when the caller starts to wait for a load or permit. */
  public void onWaitStarted() {}

  /** Ends a {@link ClaimCall} without a value or a lease, passing on the store's reply, if any. */
  public void onNotGranted(@Nullable AcquireReply reply) {}

  /** Passes another load's failure to a {@link ClaimCall}. Other calls return false. */
  boolean tryPassFailure(Claim.Failure failure) {
    return false;
  }

  /** Tells a {@link ClaimCall}'s caller to request its own load. Other calls return false. */
  public boolean tryLoadAlone() {
    return false;
  }

  /**
   * Returns the loader for a background refresh of the key. In a bulk read, this method makes the
   * background batch wait for the key. The flight must then either run the loader or {@linkplain
   * BulkLoad#stopWaitingFor skip the key}.
   */
  public @Nullable Loader<K, V> backgroundLoader() {
    return loader;
  }

  public abstract boolean hasEnded();

  public abstract boolean blocksCallerThread();

  /** Returns the entry whose tags this call has already found valid, if any. */
  public @Nullable StoredEntry tagCheckedEntry() {
    return tagCheckedEntry;
  }

  public void onTagCheckPassed(StoredEntry entry) {
    tagCheckedEntry = entry;
  }

  public @Nullable StoredEntry staleFallback() {
    return staleFallback;
  }

  public void dropStaleFallback() {
    staleFallback = null;
  }

  /** Returns whether the caller already has a usable value, and only wants to refresh it. */
  public boolean isRefreshing() {
    return refreshing;
  }

  /** Marks the call as a refresh. A {@link ClaimCall} passes null, as its caller has the value. */
  public void startRefreshing(@Nullable StoredEntry oldValue) {
    refreshing = true;
    staleFallback = oldValue;
  }

  public boolean canUse(EntryPolicy<V> policy, StoredEntry entry) {
    return policy.isValid(storeKey, entry, startNanos, hasCheckedTagsOf(entry));
  }

  private boolean hasCheckedTagsOf(StoredEntry entry) {
    StoredEntry passed = tagCheckedEntry;
    return passed != null
        && passed.loadStartMillis() == entry.loadStartMillis()
        && passed.tags().equals(entry.tags())
        && passed.markerVersions().equals(entry.markerVersions());
  }

  public boolean acceptsStale(EntryPolicy<V> policy, StoredEntry entry) {
    return accepts(policy, entry, policy.inStaleWindow(storeKey, entry, options));
  }

  /** Keeps an entry as the stale fallback value if this call may use it. */
  public void keepStaleFallback(EntryPolicy<V> policy, @Nullable StoredEntry entry) {
    staleFallback =
        entry != null && accepts(policy, entry, policy.inFailSafeWindow(storeKey, entry, options))
            ? entry
            : null;
  }

  private boolean accepts(EntryPolicy<V> policy, StoredEntry entry, boolean inWindow) {
    return !explicitRefresh
        && (inWindow || (refreshing && policy.isFresh(storeKey, entry)))
        && canUse(policy, entry);
  }

  /** Returns the thread-local state to restore around the loader. A blocking call needs none. */
  public CallerContext stepContext() {
    return blocksCallerThread() ? CallerContext.NONE : context;
  }

  @Override
  public boolean isForeground() {
    return !explicitRefresh && !refreshing;
  }

  @Override
  public boolean isInsideLoader() {
    return insideLoader;
  }

  @Override
  public List<Permit> enclosingLoadPermits() {
    return enclosingLoadPermits;
  }

  public void registerKeyWait(LoadLimiter limiter) {
    if (keyWaitCleanup == null) {
      keyWaitCleanup = limiter.registerWait(this, storeKey);
    }
  }

  public void unregisterKeyWait() {
    if (keyWaitCleanup != null) {
      keyWaitCleanup.run();
      keyWaitCleanup = null;
    }
  }

  /**
   * Registers a nested call's wait with each limiter whose permit an enclosing loader holds. Skips
   * {@code ownLimiter}, the limiter of the call's own cache.
   */
  public void registerWaitWithOtherLimits(@Nullable LoadLimiter ownLimiter) {
    if (!enclosingLoadPermits.isEmpty()) {
      otherLimitCleanups =
          enclosingLoadPermits.stream()
              .map(permit -> permit.limiter)
              .filter(limiter -> limiter != ownLimiter)
              .distinct()
              .map(limiter -> limiter.registerWait(this, null))
              .toList();
    }
  }

  public void unregisterWaits() {
    unregisterKeyWait();
    for (Runnable end : otherLimitCleanups) {
      end.run();
    }
    otherLimitCleanups = List.of();
  }
}
