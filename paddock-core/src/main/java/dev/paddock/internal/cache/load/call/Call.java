/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.entry.EntryPolicy;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.loader.ConditionalPut;
import dev.paddock.internal.cache.loader.ThreadBoundLoader;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One caller's read of one key. Its answer, timeout or interrupt affects no other caller.
 *
 * <p>Loaders, fallbacks and decoding run in the caller's <em>context</em>: its own thread if it
 * blocks, and otherwise the executor. A caller <em>leaves</em> when it stops waiting, for any
 * reason.
 *
 * <p>The read path and the flights pass a call to each other, so only one thread at a time writes
 * its plain fields. The volatile ones also serve the caller, and a flight that the call has left.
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

  private final List<Permit> enclosingLoadPermits;

  public final AttemptFlags attemptFlags;

  private CallerContext context = CallerContext.NONE;
  private boolean fromBulkLoader;
  private boolean bypassesCache;
  private boolean loadsAlone;

  private @Nullable StoredEntry tagCheckedEntry;
  private @Nullable StoredEntry staleFallback;
  private boolean refreshing;

  // These two are created on demand, because a hit needs neither.
  private @Nullable WaitHistory waitHistory;
  private @Nullable WaitState waitState;

  /** The next call that shares the same read of the store. A link here spares a hit a list node. */
  private @Nullable Call<K, V> nextInBatch;

  private long nearInvalidationCount;
  private volatile boolean missed;
  private volatile boolean chosenToLoad;
  private volatile boolean answeredByFormerFlight;

  /** Ends the call's latest wait; null if it has never waited. */
  private volatile @Nullable Runnable waitEnder;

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
    this.enclosingLoadPermits = insideLoader ? LoadStack.borrowablePermits() : List.of();
  }

  public void link(@Nullable Call<K, V> next) {
    nextInBatch = next;
  }

  /** Takes the call out of its shared read's list, and returns the call that followed it. */
  public @Nullable Call<K, V> unlink() {
    Call<K, V> next = nextInBatch;
    nextInBatch = null;
    return next;
  }

  /** Records the key's near cache invalidation counter, before the first read of the store. */
  public void beforeNearCacheRead(long invalidationCount) {
    nearInvalidationCount = invalidationCount;
  }

  public long nearInvalidationCount() {
    return nearInvalidationCount;
  }

  /** Reports the call's first miss, and ignores later ones. */
  public void reportMiss(CacheEvents events) {
    if (!missed) {
      missed = true;
      events.onMiss(storeKey);
    }
  }

  public boolean hasMissed() {
    return missed;
  }

  /** Reports an avoided load if the call missed or waited. Returns false if it was a hit. */
  public boolean reportAvoidedLoad(CacheEvents events) {
    if (missed || hasWaited()) {
      events.onLoadAvoided(storeKey, hasWaited());
      return true;
    }
    return false;
  }

  /** Starts a wait for a load or a permit, which {@code ender} can end from any thread. */
  public void startWait(Runnable ender) {
    waitEnder = ender;
    onWaitStarted();
  }

  public boolean hasWaited() {
    return waitEnder != null;
  }

  /** Ends the call's wait in its current flight. Safe on any thread. */
  void endWait() {
    Runnable ender = waitEnder;
    if (ender != null) {
      ender.run();
    }
  }

  /** Ends the wait of a call that gets its value from a flight that it left because of a hedge. */
  public void onAnsweredByFormerFlight() {
    answeredByFormerFlight = true;
    endWait();
  }

  public boolean isAnsweredByFormerFlight() {
    return answeredByFormerFlight;
  }

  public void onChosenToLoad() {
    chosenToLoad = true;
  }

  public boolean isChosenToLoad() {
    return chosenToLoad;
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
  private boolean needsCallerThread() {
    return loader instanceof ThreadBoundLoader<K, V> bound && bound.needsCallerThread();
  }

  public boolean loadsOnExecutor(CacheContext<K, V> cache) {
    return cache.loadsOnExecutor() && !needsCallerThread();
  }

  /** Returns whether the call waits for a refresh that it starts, and takes no old value. */
  public boolean refreshesOnCaller(CacheContext<K, V> cache) {
    return cache.config().refreshOnCaller() || needsCallerThread();
  }

  public void setLoadsAlone(boolean loadsAlone) {
    this.loadsAlone = loadsAlone;
  }

  /**
   * Returns whether the caller may see another row than other callers, and so shares no load. It
   * has then just evicted the key, or is in a transaction that may write.
   */
  public boolean mayHaveUncommittedChange() {
    return loadsAlone && !isConditionalPut();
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

  /** What flights know about a call's wait. The call only carries it from one to the next. */
  public interface WaitState {}

  public WaitState waitState(Supplier<WaitState> ifAbsent) {
    if (waitState == null) {
      waitState = ifAbsent.get();
    }
    return waitState;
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
  protected void onWaitStarted() {}

  /** Ends a {@link ClaimCall} without a value or a lease, passing on the store's reply, if any. */
  public void onNotGranted(@Nullable AcquireReply reply) {}

  /** Passes another load's failure to a {@link ClaimCall}. Other calls return false. */
  public boolean tryPassFailure(Claim.Failure failure) {
    return false;
  }

  /** Tells a {@link ClaimCall}'s caller to request its own load. Other calls return false. */
  public boolean tryLoadAlone() {
    return false;
  }

  /**
   * Returns the loader for a background refresh of the key. In a bulk read, this method makes the
   * background batch wait for the key. The flight must then either run the loader or withdraw the
   * key from the batch.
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
}
