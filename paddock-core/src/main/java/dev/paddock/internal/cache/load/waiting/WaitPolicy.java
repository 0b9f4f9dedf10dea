/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import dev.paddock.internal.LruMap;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.limit.TimeoutTracker;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.FailureClassifier.Classification;
import dev.paddock.internal.cache.load.waiting.LoadStatus.Phase;
import dev.paddock.internal.cache.load.waiting.RecentUnstoredLoads.KeyStatus;
import dev.paddock.spi.StoreKey;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for one cache, how long a caller waits for a load, who loads next, and what waiters do
 * when a load stores nothing. {@code CallerResponder} and {@code Hedging} apply it. Thread-safe.
 */
public final class WaitPolicy {
  public static final long NEVER_NANOS = Long.MAX_VALUE / 2;

  /**
   * The most loads that a caller waits for when loads keep being revoked or interrupted. Once this
   * limit is reached, the waiters in each process share a load of their own. One second load after
   * a write does not count.
   */
  public static final int MAX_AWAITED_LOADS = 2;

  /** The most keys remembered as always slow, so that they are not hedged at every expiry. */
  private static final int MAX_SLOW_KEYS = 1_024;

  private static final long ONE_SECOND_MILLIS = 1_000;
  private static final long DEFAULT_HEDGE_DELAY_MILLIS = 5_000;
  private static final long MIN_EARLY_HEDGE_DELAY_MILLIS = 250;
  private static final int MIN_WAITERS_FOR_EARLY_HEDGE = 5;
  private static final long LOAD_TIME_MARGIN_MILLIS = 10;

  private static final long MIN_OUTLIER_CAP_MILLIS = 500;

  /** How long a herd may take to arrive. In a cold JVM on a busy machine, that is over a second. */
  private static final long HERD_ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final int MIN_CROWD_SIZE = 100;
  private static final int MIN_CROWD_GROWTH = 10;

  /** How much earlier a waiter starts a second load if it holds a database connection. */
  private static final long HEDGE_HEAD_START_MILLIS = 100;

  /** The cache's overload warning is logged when this many different keys time out in a row. */
  private static final int TIMED_OUT_KEYS_TO_WARN = 32;

  /**
   * If loads time out only in other caches that share the load limit, a call waits longer for a
   * permit. The wait is this factor times the duration of the latest load that timed out. The
   * longer wait keeps one slow cache from failing the calls of healthy caches.
   */
  private static final int SHARED_LIMIT_WAIT_FACTOR = 3;

  private static final Comparator<Call<?, ?>> NEWEST_FIRST =
      (a, b) -> Long.signum(b.firstStartNanos() - a.firstStartNanos());

  private final CacheContext<?, ?> cache;

  // This map needs no size limit, because an application has a fixed number of methods.
  private final Map<Object, LoadTimeStats> loadTimesByMethod = new ConcurrentHashMap<>();

  /** The latest load times of unusually slow keys, which are hedged later than others. */
  private final LruMap<StoreKey, Long> slowKeyLoadMillis = new LruMap<>(MAX_SLOW_KEYS);

  public final RecentUnstoredLoads recentUnstored;
  public final LoadWarnings warnings;
  private final TimeoutTracker timeoutTracker;
  private final AtomicLong keysTimedOutInARow = new AtomicLong();

  private volatile boolean anyCallerHeldDbConnection;
  private volatile boolean loadsAfterMaxWait;
  private volatile List<Class<? extends Throwable>> overloadExceptions = List.of();

  public WaitPolicy(CacheContext<?, ?> cache) {
    this.cache = cache;
    this.recentUnstored = new RecentUnstoredLoads(cache.engine().env());
    this.warnings = new LoadWarnings(cache, recentUnstored);
    this.timeoutTracker = new TimeoutTracker(cache.engine().env());
  }

  public boolean isAdaptive() {
    return cache.config().adaptiveWaiting();
  }

  public LoadStatus loadStatusFor(Call<?, ?> call, int hedges) {
    Long slow = slowKeyLoadMillis.get(call.storeKey);
    return new LoadStatus(
        Math.max(loadTimesOf(call).usualLoadMillis(), slow == null ? 0 : slow),
        hedges,
        call.claimant().holdsDbConnection()
            ? Phase.WITH_DB_CONNECTION
            : Phase.WITHOUT_DB_CONNECTION);
  }

  public static long hedgeDelayNanos(
      LoadStatus load, boolean holdsConnection, boolean hedgesEarly) {
    if (load.phase() == Phase.QUEUED) {
      return NEVER_NANOS;
    }
    long usual = load.usualLoadMillis();
    long millis;
    if (holdsConnection && load.phase() == Phase.WITHOUT_DB_CONNECTION) {
      // Hedge sooner, because the running load may be waiting for this caller's connection.
      millis = usual == 0 ? ONE_SECOND_MILLIS : withMargin(usual);
    } else {
      millis = usual == 0 ? DEFAULT_HEDGE_DELAY_MILLIS : Math.max(ONE_SECOND_MILLIS, 3 * usual);
    }
    long later = holdsConnection ? 0 : HEDGE_HEAD_START_MILLIS;
    millis = (millis << load.hedges()) + later;
    if (hedgesEarly && load.hedges() == 0) {
      millis = Math.min(millis, earlyHedgeDelayMillis(load));
    }
    return Math.min(NEVER_NANOS, TimeUnit.MILLISECONDS.toNanos(millis));
  }

  /** The callers of one flight. */
  public interface Waiters {
    /** Returns whether at least this many callers are waiting, and meet the condition. */
    boolean hasWaiters(int count, Predicate<Call<?, ?>> condition);
  }

  /**
   * Returns whether a waiter starts the first hedge early. Under a time limit, the normal hedge
   * comes too late: all waiters of a stuck load would time out, and open their circuit breaker.
   *
   * <p>But the load may only be slow, and a caller that has already waited may have too little time
   * left for a whole load of its own. So the hedge is left to a caller that arrives when it is
   * already due, unless so many callers are waiting that it is worth risking one of them.
   *
   * <p>Without a time limit, only a {@linkplain #isInGrowingCrowd growing crowd} hedges early.
   */
  public static boolean hedgesEarly(
      Call<?, ?> waiter, LoadStatus load, long loadStartNanos, Waiters callers) {
    if (load.hedges() > 0) {
      return false;
    }
    if (!waiter.claimant().isTimed()) {
      return load.usualLoadMillis() == 0 && isInGrowingCrowd(waiter, loadStartNanos, callers);
    }
    long dueNanos = loadStartNanos + TimeUnit.MILLISECONDS.toNanos(earlyHedgeDelayMillis(load));
    return waiter.firstStartNanos() - dueNanos >= 0
        || callers.hasWaiters(MIN_WAITERS_FOR_EARLY_HEDGE, _ -> true);
  }

  /**
   * Returns whether steady traffic is using up the threads behind a method's first load. Unlike
   * such traffic, a herd stops arriving, so it shares one load however large it is.
   */
  private static boolean isInGrowingCrowd(Call<?, ?> waiter, long loadStartNanos, Waiters callers) {
    Predicate<Call<?, ?>> cameAfterHerd =
        call -> call.firstStartNanos() - loadStartNanos >= HERD_ARRIVAL_NANOS;
    return waiter.blocksCallerThread()
        && cameAfterHerd.test(waiter)
        && callers.hasWaiters(MIN_CROWD_SIZE, _ -> true)
        && callers.hasWaiters(MIN_CROWD_GROWTH, cameAfterHerd);
  }

  private static long earlyHedgeDelayMillis(LoadStatus load) {
    long usual = load.usualLoadMillis();
    return usual == 0
        ? ONE_SECOND_MILLIS
        : Math.max(MIN_EARLY_HEDGE_DELAY_MILLIS, withMargin(usual));
  }

  /** Returns whether the waiter may be a nested call that the loader made on another thread. */
  public static boolean mayBeNested(Claimant waiter, Claimant loader) {
    return waiter.method() != null
        && loader.method() != null
        && !waiter.method().equals(loader.method());
  }

  /** Returns how long a waiter that {@link #mayBeNested} waits before it loads for itself. */
  public static long nestedHedgeDelayNanos(LoadStatus load, int nestedLoads) {
    long millis = Math.max(ONE_SECOND_MILLIS, withMargin(load.usualLoadMillis()));
    return Math.min(
        NEVER_NANOS, TimeUnit.MILLISECONDS.toNanos(millis << Math.min(nestedLoads, 20)));
  }

  private static long withMargin(long millis) {
    return millis + millis / 4 + LOAD_TIME_MARGIN_MILLIS;
  }

  /**
   * Chooses the waiter that runs the next load. For a retry, that is the newest waiter, which has
   * the most time left. A hedge prefers a waiter that holds a lock or database connection, because
   * the slow load may need that resource. Among equal waiters, successive hedges alternate between
   * the newest and the oldest, in case an older waiter holds some other resource.
   */
  public static <K, V> Call<K, V> chooseNextLoader(List<Call<K, V>> waiters, int hedges) {
    if (hedges == 0) {
      return Collections.min(waiters, NEWEST_FIRST);
    }
    return Collections.min(
        waiters,
        Comparator.<Call<K, V>, Boolean>comparing(
                call -> !call.claimant().holdsLock().getAsBoolean())
            .thenComparing(call -> !call.claimant().holdsDbConnection())
            .thenComparing(hedges % 2 == 1 ? NEWEST_FIRST : NEWEST_FIRST.reversed()));
  }

  /**
   * Records a load's duration, from which hedge delays are calculated. If the usual load time is
   * known, the duration is capped, so that one stall of the source does not delay the next hedge.
   * The cap is twice the usual time, but at least {@link #MIN_OUTLIER_CAP_MILLIS}. A key that is
   * always far slower than the others is therefore hedged at its first few expiries.
   *
   * @param expectedMillis the usual load time when the load began, or 0 if that was unknown
   * @param overlapped whether the load ran at the same time as another load of its key
   */
  public void recordLoadTime(Call<?, ?> call, long nanos, long expectedMillis, boolean overlapped) {
    long millis = TimeUnit.NANOSECONDS.toMillis(nanos) + 1;
    if (expectedMillis > 0) {
      millis = Math.min(millis, Math.max(MIN_OUTLIER_CAP_MILLIS, 2 * expectedMillis));
    }
    LoadTimeStats method = loadTimesOf(call);
    if (millis <= withMargin(method.usualLoadMillis())) {
      slowKeyLoadMillis.remove(call.storeKey);
    } else if (overlapped || slowKeyLoadMillis.get(call.storeKey) != null) {
      slowKeyLoadMillis.put(call.storeKey, millis);
    }
    method.add(millis);
  }

  private LoadTimeStats loadTimesOf(Call<?, ?> call) {
    return loadTimesByMethod.computeIfAbsent(methodOf(call), method -> new LoadTimeStats());
  }

  static Object methodOf(Call<?, ?> call) {
    return Objects.requireNonNullElse(call.claimant().method(), "the loader");
  }

  public boolean waitersMayHoldDbConnections() {
    return anyCallerHeldDbConnection;
  }

  public boolean recordCallAndCheckBypass(Call<?, ?> call) {
    if (call.claimant().holdsDbConnection() && !anyCallerHeldDbConnection) {
      anyCallerHeldDbConnection = true;
    }
    return bypassesWaiting(call);
  }

  boolean bypassesWaiting(Call<?, ?> call) {
    if (call.explicitRefresh || acceptsFailures(call)) {
      return false;
    }
    // A caller with a stale fallback value keeps waiting. If the load fails, it gets that value.
    return call.claimant().loadsWithoutWaiting()
        || (recentUnstored.touchAndGetStatus(call.storeKey) == KeyStatus.BYPASSED
            && isAdaptive()
            && call.staleFallback() == null
            && !call.attemptFlags.callerTakesStaleValue());
  }

  /** Returns whether a call waits for the next load after one that stored nothing, every time. */
  public boolean keepsWaitingAfter(UnstoredOutcome ending, Call<?, ?> call) {
    // Conditional puts take turns, because only one of them may succeed.
    return acceptsFailures(call)
        && (ending != UnstoredOutcome.NOT_CACHEABLE || call.isConditionalPut());
  }

  /** Returns whether a call fails with any load that it has waited for. */
  public boolean acceptsFailures(Call<?, ?> call) {
    return cache.config().shareUncachedResults() && !call.hasClaimant();
  }

  public void recordLoadWithoutOverload(long loadNanos) {
    updateTimeoutTrackers(loadNanos, false);
    if (keysTimedOutInARow.get() > 0) {
      keysTimedOutInARow.set(0);
    }
  }

  public Classification classify(Throwable failure) {
    return FailureClassifier.classify(failure, overloadExceptions);
  }

  public BlankFailure blankOf(Throwable failure) {
    return new BlankFailure(failure, overloadExceptions);
  }

  public void updateTimeoutStats(Call<?, ?> call, Classification failure, long loadNanos) {
    if (!call.hasClaimant() || !failure.overload()) {
      recordLoadWithoutOverload(loadNanos);
      return;
    }
    updateTimeoutTrackers(loadNanos, true);
    // Count only a key's first timeout, so that one slow key cannot cause the cache-wide warning.
    if (!recentUnstored.isTimingOut(call.storeKey)
        && keysTimedOutInARow.incrementAndGet() == TIMED_OUT_KEYS_TO_WARN) {
      warnings.reportCacheOverload(call);
    }
  }

  private void updateTimeoutTrackers(long nanos, boolean timedOut) {
    timeoutTracker.recordLoad(nanos, timedOut);
    if (cache.limiter() != null) {
      cache.limiter().timeoutTracker.recordLoad(nanos, timedOut);
    }
  }

  /**
   * Returns whether a call should stop waiting for a permit because loads keep timing out. It stops
   * once it has waited as long as a load takes to time out. A call whose own key has timed out may
   * stop sooner, to make room for other keys. Calls through the {@code Cache} API never stop early.
   */
  public boolean shouldStopWaitingForPermit(Call<?, ?> call) {
    if (!call.hasClaimant()) {
      return false;
    }
    if (!timeoutTracker.hasRecentTimeouts(2)) {
      // This cache may load too rarely to notice an outage of the source, so also count the
      // timeouts of the other caches that share its load limit.
      LoadLimiter limiter = cache.limiter();
      return limiter != null
          && limiter.timeoutTracker.hasRecentTimeouts(2)
          && limiter.timeoutTracker.hasOutlastedTimeouts(
              call.firstStartNanos(), SHARED_LIMIT_WAIT_FACTOR);
    }
    return timeoutTracker.hasOutlastedTimeouts(call.firstStartNanos(), 1)
        || (timeoutTracker.hasRecentTimeouts(TimeoutTracker.MAX_NET_TIMEOUTS)
            && recentUnstored.isTimingOut(call.storeKey)
            // If the caller holds a lock, keep waiting: that lock may be why other loads time out.
            && !call.claimant().holdsLock().getAsBoolean());
  }

  /** Records the failure of a load that may have waiters, and returns its kind. */
  public UnstoredOutcome recordFailure(Call<?, ?> call, Classification failure, long loadNanos) {
    boolean sharable = call.claimant().arguments() != null;
    BlankFailure blank = blankOf(failure.thrown());
    // Waiting for one load at a time helps only if its waiters can fail with it.
    boolean timedOut = sharable && failure.overload() && blank.isPossible();
    recentUnstored.recordFailureTypes(
        call.storeKey,
        new RecentUnstoredLoads.FailureTypes(
            failure.exceptionClassNames(),
            sharable && !failure.overload() && !failure.accessDenied()));
    if (timedOut && recentUnstored.onTimeout(call.storeKey, call.claimant(), blank, loadNanos)) {
      warnings.reportKeyOverload(call);
    }
    return timedOut ? UnstoredOutcome.OVERLOADED : UnstoredOutcome.FAILED;
  }

  public void configureOverload(
      List<Class<? extends Throwable>> exceptions, Supplier<String> setting) {
    overloadExceptions = List.copyOf(exceptions);
    warnings.setSuggestedLimitSetting(setting);
  }

  public void loadAfterMaxWait() {
    loadsAfterMaxWait = true;
  }

  /**
   * Returns whether a call runs its own loader after {@code maxWait}. A call that never waits for
   * other loads does not, because it would skip the load limit.
   */
  public boolean loadsAfterMaxWait(Call<?, ?> call) {
    return loadsAfterMaxWait && !call.claimant().loadsWithoutWaiting();
  }

  /** What a waiter does after a load stored nothing: load alone, fail, or wait for a retry. */
  public record WaiterAction(boolean loadsAlone, Claim.@Nullable Failure failure) {
    public static final WaiterAction RETRY = new WaiterAction(false, null);
    public static final WaiterAction LOAD_ALONE = new WaiterAction(true, null);

    public boolean retries() {
      return !loadsAlone && failure == null;
    }
  }

  /**
   * Records that a load has stored nothing, and chooses each waiter's {@link WaiterAction}.
   *
   * @param loads how many loads ended this way, according to the store; 0 for a local load
   */
  public <C extends Call<?, ?>> void onNothingStored(
      StoreKey key,
      UnstoredOutcome ending,
      long loads,
      long loadNanos,
      List<C> waiters,
      BiConsumer<C, WaiterAction> then) {
    boolean again =
        loads > 1 || waiters.stream().anyMatch(waiter -> waiter.waitHistory().hasRetried());
    recentUnstored.onNothingStored(key, ending, loadNanos, again, loads > 0);
    KeyStatus state = waiters.isEmpty() ? KeyStatus.NORMAL : recentUnstored.touchAndGetStatus(key);
    for (C waiter : waiters) {
      waiter.waitHistory().markRetried();
      if (state == KeyStatus.OVERLOADED) {
        Claim.Failure failure = recentUnstored.sharableFailureFor(waiter);
        then.accept(
            waiter, failure == null ? WaiterAction.LOAD_ALONE : new WaiterAction(false, failure));
      } else {
        boolean alone =
            ending == UnstoredOutcome.NOT_CACHEABLE
                || again
                || (isAdaptive() && state == KeyStatus.BYPASSED);
        then.accept(waiter, alone ? WaiterAction.LOAD_ALONE : WaiterAction.RETRY);
      }
    }
  }
}
