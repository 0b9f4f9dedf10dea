/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.Checks;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Configures and creates a {@link Cache}. Get a builder from {@link Paddock#cache}.
 *
 * <pre>{@code
 * Cache<Long, String> titles =
 *     paddock
 *         .<Long, String>cache("titles", Codecs.string())
 *         .timeToLive(Duration.ofMinutes(10))
 *         .serveStaleFor(Duration.ofMinutes(1))
 *         .loader(id -> database.findTitle(id))
 *         .build();
 * }</pre>
 *
 * <p>Check two defaults against your loader. If a load takes more than 5 seconds, the callers that
 * have waited that long for it fail with a {@link FillTimeoutException}; see {@link #maxWait}. For
 * 1 second after a failed load, a retry gets the old failure and does not run its loader; see
 * {@link #coolDown}.
 *
 * <p>Every option has a default. Setting one twice throws {@link IllegalStateException}, a value
 * that is out of range throws {@link IllegalArgumentException}, and {@link #build()} rejects
 * conflicting options. A builder is not thread-safe.
 *
 * @param <K> the type of the keys; {@code Object} until a type argument, an option or the target of
 *     {@link #build()} narrows it
 */
public final class CacheBuilder<K, V> {
  private final String name;
  private final Codec<V> codec;
  private final CacheFactory<K, V> cacheFactory;
  private @Nullable KeyFormat<? super K> keyFormat;
  private @Nullable Loader<K, V> loader;
  private @Nullable Otherwise<K, V> otherwise;
  private @Nullable Boolean alwaysFresh;
  private @Nullable Boolean enabled;
  private @Nullable Duration timeToLive;
  private @Nullable Duration serveStaleFor;
  private @Nullable Duration failSafeFor;
  private @Nullable Double jitter;
  private @Nullable Double earlyRefresh;
  private @Nullable Double earlyRefreshAt;
  private @Nullable Duration negativeTimeToLive;
  private @Nullable Duration maxWait;
  private @Nullable Duration leaseTime;
  private @Nullable Duration leaseFloor;
  private @Nullable Duration leaseCap;
  private @Nullable Boolean renewal;
  private @Nullable Duration maxLoadTime;
  private @Nullable Duration softLoadTimeout;
  private @Nullable Duration hardLoadTimeout;
  private @Nullable Duration coolDown;
  private @Nullable Duration holdOff;
  private @Nullable Duration outageTimeToLive;
  private @Nullable Integer maxConcurrentLoads;
  private @Nullable Integer maxQueuedLoads;
  private @Nullable LoadLimit loadLimit;
  private @Nullable String keyPrefix;
  private @Nullable Integer compressAbove;
  private @Nullable Integer maxValueBytes;
  private @Nullable Integer maxBulkSize;
  private @Nullable BulkLoader<K, V> bulkLoader;
  private @Nullable Duration bulkWindow;
  private @Nullable Long nearMaxEntries;
  private @Nullable Long nearMaxWeight;
  private @Nullable NearWeigher<? super K, ? super V> nearWeigher;
  private @Nullable Duration nearTimeToLive;
  private @Nullable Duration tagLag;
  private @Nullable Duration tagSkew;
  private @Nullable Boolean refreshOnCaller;
  private @Nullable UnaryOperator<Runnable> taskDecorator;
  private @Nullable Boolean copyValues;
  private @Nullable Boolean shareUncachedResults;
  private @Nullable Integer maxQueuedInvalidations;
  private @Nullable Boolean returnWhenQueued;
  private @Nullable Boolean adaptiveWaiting;

  interface CacheFactory<K, V> {
    Cache<K, V> create(CacheConfiguration<K, V> configuration, boolean requiresCopies);
  }

  CacheBuilder(String name, Codec<V> codec, CacheFactory<K, V> cacheFactory) {
    this.name = name;
    this.codec = codec;
    this.cacheFactory = cacheFactory;
  }

  static <T> T setOnce(String option, @Nullable T oldValue, T value) {
    if (oldValue != null) {
      throw new IllegalStateException(
          option + " was set to " + oldValue + " before; set it once (now: " + value + ")");
    }
    return value;
  }

  /**
   * Sets the loader for {@link Cache#get(Object)} and {@link Cache#refresh(Object)}. It cannot be
   * combined with {@link #bulkLoader}.
   */
  public <K1 extends K> CacheBuilder<K1, V> loader(KeyLoader<? super K1, ? extends V> function) {
    return loader(Loader.<K1, V>of(function));
  }

  /** Like {@link #loader(KeyLoader)}, with a loader that also receives a {@link LoadContext}. */
  public <K1 extends K> CacheBuilder<K1, V> loader(Loader<K1, V> function) {
    CacheBuilder<K1, V> narrowed = narrowKeyType();
    narrowed.loader = setOnce("loader", narrowed.loader, requireNonNull(function, "function"));
    return narrowed;
  }

  /**
   * Sets the loader for {@link Cache#getAll(java.util.Collection)}, which also batches single
   * reads. Keys that {@link Cache#get(Object)} and {@link Cache#refresh(Object)} need to load
   * within one {@link #bulkWindow} go to a single call of this loader, on the executor. Each key
   * still has its own lease, and counts toward {@link #maxConcurrentLoads}. This option cannot be
   * combined with {@link #loader(Loader)}.
   *
   * <p>The loader may read other keys of its cache. If such a key is already being loaded, the
   * nested read loads it separately and does not store it. Waiting for the other load could
   * deadlock two batches. A real cycle throws {@link RecursiveLoadException}.
   *
   * @param function reads up to {@link #maxBulkSize} keys from the source
   */
  public <K1 extends K> CacheBuilder<K1, V> bulkLoader(BulkLoader<K1, V> function) {
    CacheBuilder<K1, V> narrowed = narrowKeyType();
    narrowed.bulkLoader =
        setOnce("bulkLoader", narrowed.bulkLoader, requireNonNull(function, "function"));
    return narrowed;
  }

  /**
   * Sets how long a miss waits for other misses to join its batch. This delays the load unless the
   * batch fills up first. It requires a {@link #bulkLoader}.
   *
   * @param duration 0 to 1 second; 2 ms by default. 0 batches only the keys that are already
   *     queued.
   */
  public CacheBuilder<K, V> bulkWindow(Duration duration) {
    Checks.checkBetween(duration, "bulkWindow", Duration.ZERO, Duration.ofSeconds(1));
    bulkWindow = setOnce("bulkWindow", bulkWindow, duration);
    return this;
  }

  /** Sets how keys are converted to bytes. The default is {@link KeyFormats#standard()}. */
  public <K1 extends K> CacheBuilder<K1, V> keyFormat(KeyFormat<? super K1> format) {
    CacheBuilder<K1, V> narrowed = narrowKeyType();
    narrowed.keyFormat =
        CacheBuilder.<KeyFormat<? super K1>>setOnce(
            "keyFormat", narrowed.keyFormat, requireNonNull(format, "format"));
    return narrowed;
  }

  /**
   * Sets what a caller gets when no value arrives in time: an exception, a fallback or an extra
   * load. The default is {@link Otherwise#fail()}.
   */
  public <K1 extends K> CacheBuilder<K1, V> otherwise(Otherwise<K1, V> choice) {
    CacheBuilder<K1, V> narrowed = narrowKeyType();
    narrowed.otherwise = setOnce("otherwise", narrowed.otherwise, requireNonNull(choice, "choice"));
    return narrowed;
  }

  /**
   * Makes callers wait for a fresh value even if the cache keeps stale ones. A call can still opt
   * in with {@link CallOptions#allowStale()}. This option cannot be combined with a near cache or
   * {@link #softLoadTimeout}.
   */
  public CacheBuilder<K, V> alwaysFresh() {
    alwaysFresh = setOnce("alwaysFresh", alwaysFresh, Boolean.TRUE);
    return this;
  }

  /**
   * Sets whether the cache starts out enabled. See {@link Cache#setEnabled}.
   *
   * @param on true by default
   */
  public CacheBuilder<K, V> enabled(boolean on) {
    enabled = setOnce("enabled", enabled, on);
    return this;
  }

  /**
   * Sets the time to live (TTL): how long a value is fresh, before {@link #jitter} shortens it.
   *
   * @param duration 1 ms to 10 years; 5 minutes by default
   */
  public CacheBuilder<K, V> timeToLive(Duration duration) {
    timeToLive = setOnce("timeToLive", timeToLive, Checks.checkTimeToLive(duration, "timeToLive"));
    return this;
  }

  /**
   * Enables stale-while-revalidate for this long after a value's TTL. During that time, callers get
   * the stale value immediately while one process refreshes it.
   *
   * @param duration 0 (off) to 10 years; 0 by default
   */
  public CacheBuilder<K, V> serveStaleFor(Duration duration) {
    serveStaleFor =
        setOnce(
            "serveStaleFor", serveStaleFor, Checks.checkUpToTenYears(duration, "serveStaleFor"));
    return this;
  }

  /**
   * Keeps a value for this long after its TTL, as a fallback for loads that fail or time out.
   * Callers first wait for the load, and get the stale value only if it does not succeed. That
   * value takes precedence over {@link #otherwise}. {@linkplain CallOptions#alwaysFresh()
   * Always-fresh calls} never get it.
   *
   * <p>The store keeps a value for the longer of this window and {@link #serveStaleFor}, and the
   * fallback applies for all of that time.
   *
   * @param duration 0 to 10 years; 0 by default
   */
  public CacheBuilder<K, V> failSafeFor(Duration duration) {
    failSafeFor =
        setOnce("failSafeFor", failSafeFor, Checks.checkUpToTenYears(duration, "failSafeFor"));
    return this;
  }

  /**
   * Enables probabilistic early refresh (the XFetch algorithm), so that hot keys are reloaded
   * before they expire. Each hit may start a background refresh, which only one process runs. The
   * probability grows as the expiry approaches, and with the value's load time. That time counts as
   * at least 1 ms and at most a tenth of the TTL. This option cannot be combined with {@link
   * #earlyRefreshAt}.
   *
   * <p>With slow loads, high traffic and a high beta, values are {@linkplain
   * CacheEvent.RefreshTooEarly refreshed too early}. A value from {@code put} counts as having
   * loaded in 1 ms, so under light traffic it may expire without a refresh. A failed refresh keeps
   * the value, and is retried after {@link #coolDown}. If its result was too large or marked with
   * {@link LoadContext#skipCaching}, the retry waits at least a second.
   *
   * @param beta 0 (off) to 10; 0 by default. Start with 1; higher values refresh earlier.
   */
  public CacheBuilder<K, V> earlyRefresh(double beta) {
    if (!(beta >= 0 && beta <= 10)) {
      throw new IllegalArgumentException("earlyRefresh must be between 0 and 10, is " + beta);
    }
    earlyRefresh = setOnce("earlyRefresh", earlyRefresh, beta);
    return this;
  }

  /**
   * Refreshes a value in the background on the first hit after this fraction of its TTL. This is
   * simpler than {@link #earlyRefresh}, but spreads refreshes less evenly. The two cannot be
   * combined.
   *
   * @param part above 0 and at most 1; 1 (off) by default. For example, 0.8 refreshes in the last
   *     fifth of the TTL.
   */
  public CacheBuilder<K, V> earlyRefreshAt(double part) {
    if (!(part > 0 && part <= 1)) {
      throw new IllegalArgumentException(
          "earlyRefreshAt must be above 0 and at most 1, is " + part);
    }
    earlyRefreshAt = setOnce("earlyRefreshAt", earlyRefreshAt, part);
    return this;
  }

  /**
   * Sets the largest fraction by which each TTL is randomly shortened, so that values stored
   * together do not expire together.
   *
   * @param part 0 to 0.5; 0.1 by default
   */
  public CacheBuilder<K, V> jitter(double part) {
    jitter = setOnce("jitter", jitter, checkJitter(part));
    return this;
  }

  /**
   * Sets how long a null result is cached. Such a <em>negative entry</em> is never served stale.
   * Empty strings and collections are ordinary values. Invalidate a key when you insert its row, or
   * a negative entry can hide the row for this long.
   *
   * @param duration 0 (not cached) to 10 years; by default 30 seconds or the TTL, whichever is
   *     shorter
   */
  public CacheBuilder<K, V> negativeTimeToLive(Duration duration) {
    negativeTimeToLive =
        setOnce(
            "negativeTimeToLive",
            negativeTimeToLive,
            Checks.checkUpToTenYears(duration, "negativeTimeToLive"));
    return this;
  }

  /**
   * Sets how long a caller waits for another caller's load or for a load permit, from the start of
   * its call. After that it gets a stale fallback value if there is one, or else what {@link
   * #otherwise} specifies. To limit the wait for a caller's own loader, use {@link
   * #hardLoadTimeout}.
   *
   * <p>If the loading process crashes, another takes over only when the {@linkplain #leaseTime fill
   * lease} has expired. By default, that lease lasts no more than {@linkplain #leaseCap two fifths
   * of this wait}, which leaves time for the next load. With the defaults, waiters outlast a crash
   * if loads take at most 1.6 seconds. A loader that hangs keeps its lease until {@link
   * #maxLoadTime}, so its waiters time out unless {@link #adaptiveWaiting} is on.
   *
   * <p>Choose a time between a typical load and your request timeout.
   *
   * @param duration 0 (no waiting) to 1 day; 5 seconds by default
   */
  public CacheBuilder<K, V> maxWait(Duration duration) {
    maxWait = setOnce("maxWait", maxWait, Checks.checkMaxWait(duration));
    return this;
  }

  /**
   * Sets whether callers may stop waiting for a load that hangs, or whose result they cannot use.
   * With this option off, callers wait for a load in progress until {@link #maxWait}.
   *
   * <p>When a load takes three times as long as usual, one waiter in the fleet starts a second,
   * <em>hedged</em> load. That threshold is at least 1 second, and is 5 seconds until the first
   * load has ended, unless over 100 threads wait for that load and more keep arriving. More hedged
   * loads follow at doubling intervals, and the first result answers all waiters. The newest waiter
   * takes over an interrupted load, and nobody waits for more than two loads that are invalidated.
   * With {@link #shareUncachedResults shareUncachedResults(false)}, callers of a key whose results
   * are not stored stop waiting for each other for a while.
   *
   * <p>The extra loads respect invalidation and the load limits, and emit {@link
   * CacheEvent.ExtraLoad}. Set {@link #maxWait} well above the time at which hedging starts.
   *
   * <p>Turn this option on if a load can hang, or if waiters hold connections or locks that a load
   * may need.
   *
   * @param on false by default, and true in Spring
   */
  public CacheBuilder<K, V> adaptiveWaiting(boolean on) {
    adaptiveWaiting = setOnce("adaptiveWaiting", adaptiveWaiting, on);
    return this;
  }

  /**
   * Sets a fixed duration for the fill lease, which is the permission to load a key. The duration
   * limits how long a crashed process blocks the key. Slower loads keep their lease by {@linkplain
   * #renewal renewal}.
   *
   * <p>By default the duration is adaptive: twice the slowest of the process's last 100 loads, or
   * 10 seconds if there has been no load yet. Failed loads do not count. The duration is clamped
   * between {@link #leaseFloor} and {@link #leaseCap}, which makes it 1 to 2 seconds with the
   * default {@link #maxWait}.
   *
   * <p>A fixed duration and one load together should take less than {@code maxWait}. Otherwise
   * callers get a {@link FillTimeoutException} after a crash.
   *
   * <p>A fixed duration suits a cache whose load times are erratic.
   *
   * @param duration 1 ms to 1 day; {@link #build()} also checks that it is between {@link
   *     #leaseFloor} and {@link #leaseCap}
   * @throws IllegalArgumentException if it is not between 1 ms and 1 day
   */
  public CacheBuilder<K, V> leaseTime(Duration duration) {
    leaseTime =
        setOnce("leaseTime", leaseTime, Checks.checkPositiveUpToOneDay(duration, "leaseTime"));
    return this;
  }

  /**
   * Sets the minimum duration of a fill lease. Keep it above your longest expected GC pause,
   * because a lost lease can cause a duplicate load.
   *
   * @param duration 1 ms to 1 day. The default is 1 second or {@link #leaseCap}, whichever is
   *     shorter. If {@link #leaseTime} is set, the default is 100 ms.
   */
  public CacheBuilder<K, V> leaseFloor(Duration duration) {
    leaseFloor =
        setOnce("leaseFloor", leaseFloor, Checks.checkPositiveUpToOneDay(duration, "leaseFloor"));
    return this;
  }

  /**
   * Sets the maximum duration of a fill lease, and so the longest time that a crashed process can
   * block a key. Slower loads keep their lease by {@linkplain #renewal renewal}. Raise the cap if a
   * duplicate load costs more than a slow takeover after a crash.
   *
   * @param duration 1 ms to 1 day. The default is two fifths of {@link #maxWait}, so that waiters
   *     have time to take over after a crash. That default is clamped between {@link #leaseFloor}
   *     and 5 minutes. If {@link #leaseTime} is set, renewal is off, or {@code maxWait} does not
   *     exceed the floor, the default is 5 minutes instead. In the last case, no waiter could
   *     outlast even the shortest lease.
   */
  public CacheBuilder<K, V> leaseCap(Duration duration) {
    leaseCap = setOnce("leaseCap", leaseCap, Checks.checkPositiveUpToOneDay(duration, "leaseCap"));
    return this;
  }

  /**
   * Sets whether the fill lease is renewed while a load runs. Renewal happens after each third of
   * the lease's duration, except that an adaptive lease is first renewed halfway through. Without
   * renewal, a load that hangs loses its lease sooner.
   *
   * @param enabled true by default
   */
  public CacheBuilder<K, V> renewal(boolean enabled) {
    renewal = setOnce("renewal", renewal, enabled);
    return this;
  }

  /**
   * Sets when a load is abandoned: its lease is no longer renewed, and its waiters time out. A
   * value that arrives later can still be stored, unless the key was written or invalidated in the
   * meantime. Keep this time above your slowest healthy load.
   *
   * <p>The loader is not interrupted, so a caller that runs it on its own thread stays blocked
   * until it returns. Give the loader a shorter timeout of its own. See also {@link
   * #hardLoadTimeout}.
   *
   * @param duration 1 ms to 1 day; 30 seconds by default
   */
  public CacheBuilder<K, V> maxLoadTime(Duration duration) {
    maxLoadTime =
        setOnce(
            "maxLoadTime", maxLoadTime, Checks.checkPositiveUpToOneDay(duration, "maxLoadTime"));
    return this;
  }

  /**
   * Sets how long a caller that has a stale value waits for a fresh one. After that it gets the
   * stale value, and the load continues in the background. It requires {@link #serveStaleFor} or
   * {@link #failSafeFor}. Without this timeout, callers do not wait at all with {@code
   * serveStaleFor}, and wait for the whole load with {@code failSafeFor}.
   *
   * <p>With this timeout, loaders run on the executor, outside the caller's transaction and without
   * its thread-local state. See {@link #taskDecorator}.
   *
   * @param duration 1 ms to 1 day, from the start of the call; none by default
   */
  public CacheBuilder<K, V> softLoadTimeout(Duration duration) {
    softLoadTimeout =
        setOnce(
            "softLoadTimeout",
            softLoadTimeout,
            Checks.checkPositiveUpToOneDay(duration, "softLoadTimeout"));
    return this;
  }

  /**
   * Sets how long a caller waits for its own loader. After that it gets a stale value if there is
   * one, or else its {@linkplain Otherwise#fallback fallback} or a {@link FillTimeoutException}.
   * The load continues in the background. Waiting for another caller's load is limited by {@link
   * #maxWait} instead.
   *
   * <p>With this timeout, loaders run on the executor, outside the caller's transaction and without
   * its thread-local state. See {@link #taskDecorator}.
   *
   * @param duration 1 ms to 1 day, from the start of the load; none by default. It must be between
   *     {@link #softLoadTimeout} and {@link #maxLoadTime}.
   */
  public CacheBuilder<K, V> hardLoadTimeout(Duration duration) {
    hardLoadTimeout =
        setOnce(
            "hardLoadTimeout",
            hardLoadTimeout,
            Checks.checkPositiveUpToOneDay(duration, "hardLoadTimeout"));
    return this;
  }

  /**
   * Sets the failure backoff: how long after a failed load no process retries the key. During that
   * time, callers immediately get a stale value, their fallback or a {@link LoadFailedException}.
   * An application's own retry therefore gets the old failure unless it waits longer than this.
   *
   * <p>A failed load starts the backoff only if it still holds the key's lease. A {@linkplain
   * #adaptiveWaiting hedged load} takes that lease from the slow original load. If the original
   * then fails, no backoff starts.
   *
   * @param duration 0 (no backoff) to 1 day; 1 second by default
   */
  public CacheBuilder<K, V> coolDown(Duration duration) {
    coolDown = setOnce("coolDown", coolDown, Checks.checkUpToOneDay(duration, "coolDown"));
    return this;
  }

  /**
   * Sets a period after a key's invalidation in which loaded values are returned but not stored. If
   * loaders read from a database replica, set this above the replication lag, so that old data is
   * not cached again. It does not apply to {@link Cache#invalidateTag} or {@link Cache#clear}.
   *
   * @param duration 0 to 1 day; 0 by default
   */
  public CacheBuilder<K, V> holdOff(Duration duration) {
    holdOff = setOnce("holdOff", holdOff, Checks.checkUpToOneDay(duration, "holdOff"));
    return this;
  }

  /**
   * Sets how long this process keeps the values that it loads during a store outage, so that not
   * every call reaches the source. A cache keeps at most 10,000 such values, in at most 64 MiB or a
   * sixteenth of the heap, measured by their encoded size. No value outlives its TTL. An
   * invalidation in this process discards them. Invalidations by other processes are missed, unless
   * Redis is merely out of memory. The values can therefore be outdated, and {@linkplain
   * CallOptions#alwaysFresh() always-fresh calls} never get them.
   *
   * @param duration 0 (keep none) to 1 day; 5 seconds by default
   */
  public CacheBuilder<K, V> outageTimeToLive(Duration duration) {
    outageTimeToLive =
        setOnce(
            "outageTimeToLive",
            outageTimeToLive,
            Checks.checkUpToOneDay(duration, "outageTimeToLive"));
    return this;
  }

  /**
   * Limits the number of concurrent loads of this cache in this process (a bulkhead). For a limit
   * across processes, use {@link #loadLimit(LoadLimit)}.
   *
   * <p>Up to {@link #maxQueuedLoads} further loads queue, and keep their leases while they do. A
   * caller whose load is rejected or still queued after {@link #maxWait} gets a stale value or its
   * fallback. Without either, it gets a {@link TooManyLoadsException} if the queue is full, or a
   * {@link FillTimeoutException} after {@code maxWait}.
   *
   * <p>The queue is first in, first out, and a load leaves it when it has no callers left. A permit
   * is returned when the loader ends, or at {@link #maxLoadTime}. If {@link
   * Paddock.Builder#maxConcurrentLoads} is set too, a load needs a permit from each.
   *
   * <p>The limit does not apply to nested loads on a loader's thread, to {@code getAll}, or to
   * calls that bypass the cache, as all do while it is disabled.
   *
   * @param loads 1 or more; no limit by default
   */
  public CacheBuilder<K, V> maxConcurrentLoads(int loads) {
    maxConcurrentLoads =
        setOnce(
            "maxConcurrentLoads",
            maxConcurrentLoads,
            Checks.checkAtLeast(loads, 1, "maxConcurrentLoads"));
    return this;
  }

  /**
   * Sets how many loads of this cache may queue when {@link #maxConcurrentLoads} or the {@linkplain
   * #loadLimit(LoadLimit) load limit} is reached. Further loads are rejected. A rejected background
   * refresh is retried by a read that comes at least one command timeout later.
   *
   * @param loads 0 (no queue) or more; 1,000 by default
   */
  public CacheBuilder<K, V> maxQueuedLoads(int loads) {
    maxQueuedLoads =
        setOnce("maxQueuedLoads", maxQueuedLoads, Checks.checkAtLeast(loads, 0, "maxQueuedLoads"));
    return this;
  }

  /** Sets a {@link #loadLimit(LoadLimit) fleet-wide load limit} with the default lease time. */
  public CacheBuilder<K, V> loadLimit(String name, int permits) {
    return loadLimit(new LoadLimit(name, permits));
  }

  /**
   * Limits the number of concurrent loads across all caches and processes that use the limit's
   * name.
   *
   * <p>Up to {@link #maxQueuedLoads} loads queue for a permit, and those with waiting callers go
   * before background refreshes. A caller without a permit after {@link #maxWait} gets a stale
   * value, its fallback or a {@link TooManyLoadsException}. One call of a bulk loader takes one
   * permit, and its wait counts as load time. A nested load borrows the permit of the outer load,
   * and calls need none if they bypass the cache or it is disabled. If the store is unavailable,
   * each process uses its last known share of the permits.
   *
   * @param limit none by default; within one {@link Paddock}, limits with the same name must be
   *     equal
   */
  public CacheBuilder<K, V> loadLimit(LoadLimit limit) {
    loadLimit = setOnce("loadLimit", loadLimit, requireNonNull(limit, "loadLimit"));
    return this;
  }

  /**
   * Sets a prefix for this cache's keys in the store, such as {@code "shop:"}. Use it when several
   * applications share one Redis. Colliding keys are detected only among the caches of one {@link
   * Paddock}.
   *
   * @param prefix at most 200 characters; empty by default
   * @throws IllegalArgumentException if it is longer, or has an unpaired surrogate
   */
  public CacheBuilder<K, V> keyPrefix(String prefix) {
    keyPrefix = setOnce("keyPrefix", keyPrefix, checkKeyPrefix(prefix));
    return this;
  }

  /**
   * Compresses encoded values that are larger than this size, using deflate. For large text, try 10
   * KiB.
   *
   * @param bytes 0 or more; by default nothing is compressed
   */
  public CacheBuilder<K, V> compressAbove(int bytes) {
    compressAbove = setOnce("compressAbove", compressAbove, checkByteCount(bytes, "compressAbove"));
    return this;
  }

  /**
   * Sets the maximum size of an encoded value, before compression. A larger loaded value is
   * returned but not stored, and {@code put} rejects one. A larger value found in the store counts
   * as a miss.
   *
   * @param bytes 0 or more; 16 MiB by default
   */
  public CacheBuilder<K, V> maxValueBytes(int bytes) {
    maxValueBytes = setOnce("maxValueBytes", maxValueBytes, checkByteCount(bytes, "maxValueBytes"));
    return this;
  }

  /**
   * Sets the maximum number of keys per store read and per call of a bulk loader. {@link
   * Cache#getAll} processes more keys in consecutive chunks. Keep the number within your query's
   * limit, and lower it for large values.
   *
   * @param keys 1 to 5,000; 500 by default
   */
  public CacheBuilder<K, V> maxBulkSize(int keys) {
    Checks.checkBetween(keys, "maxBulkSize", 1, 5_000);
    maxBulkSize = setOnce("maxBulkSize", maxBulkSize, keys);
    return this;
  }

  /**
   * Enables a near (L1) cache with this many entries. It keeps fresh values in this process for
   * {@link #nearTimeToLive}, so repeated hits need no Redis command. There is no near cache by
   * default.
   *
   * <p>Writes by other processes arrive as pub/sub notifications, usually within milliseconds. If a
   * notification is lost, the old value is served for up to {@code nearTimeToLive}. The near cache
   * is emptied whenever Paddock subscribes or reconnects. Its hits never start an early refresh.
   *
   * <p>All callers get the same object and must not modify it. Keys must be immutable and implement
   * {@code equals} and {@code hashCode}; array keys skip the near cache, so use a record or an
   * immutable list instead. A near cache cannot be combined with {@link #alwaysFresh} or a {@link
   * #tagLag} of zero.
   *
   * @param entries 1 or more
   */
  public CacheBuilder<K, V> nearMaxEntries(long entries) {
    nearMaxEntries =
        setOnce(
            "nearMaxEntries", nearMaxEntries, Checks.checkAtLeast(entries, 1, "nearMaxEntries"));
    return this;
  }

  /**
   * Like {@link #nearMaxEntries}, but limits the total weight of the entries instead of their
   * number. The two cannot be combined.
   *
   * @param weight 1 or more
   * @param weigher computes the weight of an entry
   */
  public <K1 extends K> CacheBuilder<K1, V> nearMaxWeight(
      long weight, NearWeigher<? super K1, ? super V> weigher) {
    CacheBuilder<K1, V> narrowed = narrowKeyType();
    narrowed.nearMaxWeight =
        setOnce(
            "nearMaxWeight",
            narrowed.nearMaxWeight,
            Checks.checkAtLeast(weight, 1, "nearMaxWeight"));
    narrowed.nearWeigher = requireNonNull(weigher, "weigher");
    return narrowed;
  }

  /**
   * Sets how long a value stays in the near cache, though never beyond its TTL. This also limits
   * how long an old value is served if a notification is lost. It requires {@link #nearMaxEntries}
   * or {@link #nearMaxWeight}.
   *
   * @param duration 1 ms to 1 day; 5 seconds by default
   */
  public CacheBuilder<K, V> nearTimeToLive(Duration duration) {
    nearTimeToLive =
        setOnce(
            "nearTimeToLive",
            nearTimeToLive,
            Checks.checkPositiveUpToOneDay(duration, "nearTimeToLive"));
    return this;
  }

  /**
   * Enables tags, {@link Cache#invalidateTag} and {@link Cache#clear}, and sets how long other
   * processes may take to see such an invalidation. Use the same value in every process that shares
   * the cache. Tags are off by default because they cost extra commands.
   *
   * <p>Each process rereads the invalidation timestamps that it uses about twice per lag. With a
   * lag of zero, every read fetches them too, so invalidations take effect everywhere immediately.
   * If a notification is lost, a near cache can still serve an old value for {@link
   * #nearTimeToLive}.
   *
   * @param lag 0 to 1 hour; 1 second suits most caches
   */
  public CacheBuilder<K, V> tagLag(Duration lag) {
    tagLag = setOnce("tagLag", tagLag, Checks.checkUpToOneHour(lag, "tagLag"));
    return this;
  }

  /**
   * Sets the clock skew that tag invalidation tolerates between Redis servers, such as the
   * primaries of a cluster or a primary and its replica. A value whose load starts within this time
   * after its tag was invalidated may be loaded a second time. A {@code put} is not affected. Use
   * the same skew in every process. It requires {@link #tagLag}.
   *
   * @param skew 0 to 1 hour; 100 ms by default
   */
  public CacheBuilder<K, V> tagSkew(Duration skew) {
    tagSkew = setOnce("tagSkew", tagSkew, Checks.checkUpToOneHour(skew, "tagSkew"));
    return this;
  }

  /**
   * Sets whether a stale or early refresh is run by the caller that triggers it, like a miss,
   * instead of in the background. Use this if the loader needs thread-local state. That caller gets
   * the new value, or the old one if the load fails. All other callers get the old value
   * immediately.
   *
   * <p>In the background, a cache runs up to 64 refreshes at a time and queues 10,000 more. Further
   * ones are left to a later read.
   *
   * @param on false by default: refreshes run in the background
   */
  public CacheBuilder<K, V> refreshOnCaller(boolean on) {
    refreshOnCaller = setOnce("refreshOnCaller", refreshOnCaller, on);
    return this;
  }

  /**
   * Sets a decorator that propagates the caller's context, such as a trace or a security context,
   * to loaders that run on the executor. It applies to background refreshes, asynchronous calls and
   * caches with a load timeout. It does not apply when the {@link #bulkLoader} batches single
   * reads, because a batch has no single caller.
   *
   * @param decorator called on the calling thread at the start of each read that may load; the task
   *     it returns must run the given task on the same thread. None by default
   */
  public CacheBuilder<K, V> taskDecorator(UnaryOperator<Runnable> decorator) {
    taskDecorator = setOnce("taskDecorator", taskDecorator, requireNonNull(decorator, "decorator"));
    return this;
  }

  /**
   * Sets whether each caller that shares a load gets its own decoded copy of the value, as a hit
   * does. By default, callers get the same object only if the codec can't copy the value. Near
   * cache hits are always shared. Turn copying off if your values are immutable and costly to
   * decode.
   *
   * @param on false to give all callers of a load the same object. Passing true is stricter than
   *     leaving the option unset. With true, a waiter runs its own loader if the codec can't copy
   *     the value
   */
  public CacheBuilder<K, V> copyValues(boolean on) {
    copyValues = setOnce("copyValues", copyValues, on);
    return this;
  }

  /**
   * Sets whether a loader's exception also goes to the callers waiting for that load. With this
   * option off, one waiter retries for all, subject to {@link #coolDown}. If the retry fails too,
   * each waiter runs its own loader. A value marked {@link LoadContext#skipCaching} is never
   * shared, but with this option off, it also removes the key's old value.
   *
   * <p>Turn this option off if exceptions depend on the caller.
   *
   * @param on true by default
   */
  public CacheBuilder<K, V> shareUncachedResults(boolean on) {
    shareUncachedResults = setOnce("shareUncachedResults", shareUncachedResults, on);
    return this;
  }

  /**
   * Sets how many distinct keys and tags are kept for replay after their invalidation failed.
   * Beyond that, a cache with {@link #tagLag} queues one {@link Cache#clear} instead. Any other
   * cache drops the invalidation: this process still reloads the key, but others may serve its old
   * value. The queue is also full for keys of more than 512 bytes once they take 32 MB.
   *
   * @param invalidations 1 or more; 10,000 by default
   */
  public CacheBuilder<K, V> maxQueuedInvalidations(int invalidations) {
    maxQueuedInvalidations =
        setOnce(
            "maxQueuedInvalidations",
            maxQueuedInvalidations,
            Checks.checkAtLeast(invalidations, 1, "maxQueuedInvalidations"));
    return this;
  }

  /**
   * Sets whether a failed invalidation returns normally once it is queued for replay, instead of
   * throwing {@link StoreException}. A failed {@code put} then returns once its key is invalidated
   * or queued. Other processes may serve the old value until the replay, and a crash loses the
   * queue. An invalidation that {@linkplain #maxQueuedInvalidations is dropped} still throws.
   *
   * @param on false by default
   */
  public CacheBuilder<K, V> returnWhenQueued(boolean on) {
    returnWhenQueued = setOnce("returnWhenQueued", returnWhenQueued, on);
    return this;
  }

  private static double checkJitter(double fraction) {
    if (!(fraction >= 0 && fraction <= 0.5)) {
      throw new IllegalArgumentException("jitter must be between 0 and 0.5, is " + fraction);
    }
    return fraction;
  }

  private static String checkKeyPrefix(String prefix) {
    requireNonNull(prefix, "prefix");
    if (prefix.length() > 200) {
      throw new IllegalArgumentException(
          "keyPrefix must have at most 200 characters, has " + prefix.length());
    }
    Checks.encodeUtf8("keyPrefix", prefix);
    return prefix;
  }

  private static int checkByteCount(int bytes, String option) {
    if (bytes < 0) {
      throw new IllegalArgumentException(option + " must not be negative, is " + bytes);
    }
    return bytes;
  }

  /**
   * Creates the cache.
   *
   * @param <K1> the type of the keys, usually inferred from the variable that the cache is assigned
   *     to
   * @throws IllegalStateException if options conflict, or the {@link Paddock} already has a cache
   *     with this name
   * @throws PaddockClosedException if the {@link Paddock} is closed
   */
  public <K1 extends K> Cache<K1, V> build() {
    Duration ttl = orDefault(timeToLive, Duration.ofMinutes(5));
    Duration stale = orDefault(serveStaleFor, Duration.ZERO);
    Duration cap = orDefault(leaseCap, Checks.MAX_DEFAULT_LEASE_CAP);
    Duration usualFloor =
        leaseTime == null ? min(Duration.ofSeconds(1), cap) : Duration.ofMillis(100);
    Duration floor = orDefault(leaseFloor, usualFloor);
    if (floor.compareTo(cap) > 0) {
      throw new IllegalStateException(
          "leaseFloor "
              + floor
              + " is above leaseCap "
              + cap
              + ": lower the floor or raise the cap");
    }
    Duration wait = orDefault(maxWait, Duration.ofSeconds(5));
    boolean renewed = orDefault(renewal, Boolean.TRUE);
    Duration lease = leaseTime;
    if (lease == null) {
      if (leaseCap == null && renewed) {
        cap = Checks.defaultLeaseCap(wait, floor);
      }
      lease = min(max(Duration.ofSeconds(10), floor), cap);
    } else if (lease.compareTo(floor) < 0 || lease.compareTo(cap) > 0) {
      throw new IllegalStateException(
          "leaseTime "
              + lease
              + " is not between leaseFloor "
              + floor
              + " and leaseCap "
              + cap
              + ": change one of them");
    }
    Duration failSafe = orDefault(failSafeFor, Duration.ZERO);
    Duration loadTime = orDefault(maxLoadTime, Duration.ofSeconds(30));
    checkTimeouts(stale, failSafe, loadTime);
    if (orDefault(earlyRefresh, 0.0) > 0 && orDefault(earlyRefreshAt, 1.0) < 1) {
      throw new IllegalStateException(
          "earlyRefresh "
              + earlyRefresh
              + " and earlyRefreshAt "
              + earlyRefreshAt
              + " exclude each other: choose one");
    }
    checkNearCacheAndTags();
    checkLoaderOptions();
    Duration negative = negativeTimeToLive;
    if (negative == null) {
      negative = min(Duration.ofSeconds(30), ttl);
    }
    Cache<K, V> cache =
        cacheFactory.create(
            new CacheConfiguration<>(
                name,
                codec,
                keyFormat == null ? KeyFormats.<K>standard() : keyFormat,
                loader,
                ttl,
                stale,
                failSafe,
                alwaysFresh == null,
                orDefault(jitter, 0.1),
                orDefault(earlyRefresh, 0.0),
                orDefault(earlyRefreshAt, 1.0),
                negative,
                wait,
                otherwise == null ? Otherwise.fail() : otherwise,
                lease,
                leaseTime == null,
                floor,
                cap,
                renewed,
                loadTime,
                softLoadTimeout,
                hardLoadTimeout,
                orDefault(coolDown, Duration.ofSeconds(1)),
                orDefault(holdOff, Duration.ZERO),
                orDefault(outageTimeToLive, Duration.ofSeconds(5)),
                orDefault(maxConcurrentLoads, Integer.MAX_VALUE),
                orDefault(maxQueuedLoads, 1_000),
                orDefault(keyPrefix, ""),
                orDefault(compressAbove, Integer.MAX_VALUE),
                orDefault(maxValueBytes, 16 * 1024 * 1024),
                orDefault(maxBulkSize, 500),
                bulkLoader,
                orDefault(bulkWindow, Duration.ofMillis(2)),
                orDefault(nearMaxEntries, orDefault(nearMaxWeight, 0L)),
                nearWeigher,
                orDefault(nearTimeToLive, Duration.ofSeconds(5)),
                tagLag,
                orDefault(tagSkew, Duration.ofMillis(100)),
                loadLimit,
                orDefault(refreshOnCaller, false),
                taskDecorator,
                orDefault(copyValues, true),
                orDefault(shareUncachedResults, true),
                orDefault(maxQueuedInvalidations, 10_000),
                orDefault(returnWhenQueued, false),
                orDefault(adaptiveWaiting, false)),
            orDefault(copyValues, false));
    if (enabled != null) {
      cache.setEnabled(enabled);
    }
    // Safe, because a cache that accepts every K also accepts every K1.
    @SuppressWarnings("unchecked")
    Cache<K1, V> narrowed = (Cache<K1, V>) cache;
    return narrowed;
  }

  private void checkNearCacheAndTags() {
    boolean near = nearMaxEntries != null || nearMaxWeight != null;
    if (nearMaxEntries != null && nearMaxWeight != null) {
      throw new IllegalStateException(
          "nearMaxEntries "
              + nearMaxEntries
              + " and nearMaxWeight "
              + nearMaxWeight
              + " exclude each other: choose one");
    }
    if (nearTimeToLive != null && !near) {
      throw new IllegalStateException(
          "nearTimeToLive " + nearTimeToLive + " needs a near cache: set nearMaxEntries");
    }
    String nearSize = nearMaxEntries != null ? "nearMaxEntries" : "nearMaxWeight";
    if (near && alwaysFresh != null) {
      throw new IllegalStateException(
          "alwaysFresh and a near cache exclude each other: remove "
              + nearSize
              + ", or use CallOptions.alwaysFresh");
    }
    if (tagLag != null && tagLag.isZero() && near) {
      throw new IllegalStateException(
          "tagLag 0 rules out outdated values, which a near cache may serve: leave "
              + nearSize
              + " out, or allow a lag");
    }
    if (tagSkew != null && tagLag == null) {
      throw new IllegalStateException("tagSkew " + tagSkew + " needs tags: set tagLag");
    }
  }

  private void checkLoaderOptions() {
    if (loader != null && bulkLoader != null) {
      throw new IllegalStateException("loader and bulkLoader exclude each other: choose one");
    }
    if (bulkWindow != null && bulkLoader == null) {
      throw new IllegalStateException("bulkWindow " + bulkWindow + " needs a bulkLoader: set it");
    }
  }

  private void checkTimeouts(Duration stale, Duration failSafe, Duration loadTime) {
    Duration soft = softLoadTimeout;
    Duration hard = hardLoadTimeout;
    if (soft != null && stale.isZero() && failSafe.isZero()) {
      throw new IllegalStateException(
          "softLoadTimeout "
              + soft
              + " needs a stale value to fall back to: set serveStaleFor or failSafeFor, or use"
              + " hardLoadTimeout");
    }
    if (soft != null && alwaysFresh != null) {
      throw new IllegalStateException(
          "softLoadTimeout " + soft + " and alwaysFresh exclude each other: choose one");
    }
    if (soft != null && hard != null && soft.compareTo(hard) > 0) {
      throw new IllegalStateException(
          "softLoadTimeout " + soft + " is above hardLoadTimeout " + hard + ": change one of them");
    }
    if (hard != null && hard.compareTo(loadTime) > 0) {
      throw new IllegalStateException(
          "hardLoadTimeout " + hard + " is above maxLoadTime " + loadTime + ": change one of them");
    }
  }

  /** Narrows the key type. This is safe, because the options set so far accept every K. */
  @SuppressWarnings("unchecked")
  private <K1 extends K> CacheBuilder<K1, V> narrowKeyType() {
    return (CacheBuilder<K1, V>) this;
  }

  private static <T> T orDefault(@Nullable T value, T otherwise) {
    return value == null ? otherwise : value;
  }

  private static Duration min(Duration a, Duration b) {
    return a.compareTo(b) <= 0 ? a : b;
  }

  private static Duration max(Duration a, Duration b) {
    return a.compareTo(b) >= 0 ? a : b;
  }
}
