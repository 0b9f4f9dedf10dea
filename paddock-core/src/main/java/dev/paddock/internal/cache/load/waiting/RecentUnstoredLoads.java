/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import dev.paddock.internal.LruMap;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the keys whose latest loads stored nothing, to decide whether their callers bypass
 * waiting or their source is overloaded. Bounded and thread-safe.
 */
public final class RecentUnstoredLoads {
  /** The most keys remembered for one cache in this process. */
  private static final int MAX_KEYS = 1_024;

  private static final int BYPASS_LOAD_TIME_MULTIPLE = 2;
  private static final int MIN_TIMEOUTS_FOR_OVERLOAD = 5;
  private static final long MIN_NANOS_FOR_OVERLOAD = TimeUnit.SECONDS.toNanos(2);
  private static final int EXPIRY_LOAD_TIME_MULTIPLE = 10;

  /** Whether a key's callers wait as usual, load for themselves, or fail when a load times out. */
  enum KeyStatus {
    NORMAL,
    BYPASSED,
    OVERLOADED
  }

  /**
   * The exception types that a warning names.
   *
   * @param configurableAsOverload whether adding one of them to {@code overloadExceptions} would
   *     have an effect
   */
  record FailureTypes(List<String> names, boolean configurableAsOverload) {}

  private static final class KeyHistory {
    /**
     * When the key's bypass ends and its callers wait for each other again. If a load starts before
     * this time and fails, that counts as a repeated failure.
     */
    long bypassUntilNanos;

    boolean bypassed;

    volatile boolean hasValue;

    volatile @Nullable FailureTypes failureTypes;

    // These fields track the key's consecutive timeouts or connection failures in this process.
    int consecutiveTimeouts;
    long firstTimeoutNanos;
    long loadNanos;
    long forgetTimeoutsAtNanos;
    boolean overloaded;
    @Nullable BlankFailure failure;
    Claimant failedCaller = Claimant.UNKNOWN;

    void endOverload() {
      consecutiveTimeouts = 0;
      overloaded = false;
      failure = null;
      failedCaller = Claimant.UNKNOWN;
    }
  }

  private final Environment env;
  private final Object lock = new Object();
  private final LruMap<StoreKey, KeyHistory> historyByKey = new LruMap<>(MAX_KEYS);

  private volatile long latestExpiryNanos;

  RecentUnstoredLoads(Environment env) {
    this.env = env;
    this.latestExpiryNanos = env.nanoTime();
  }

  /** Returns whether no key is remembered. It is cheap enough to call on every hit. */
  public boolean isEmpty() {
    if (!historyByKey.isEmpty() && latestExpiryNanos - env.nanoTime() < 0) {
      historyByKey.clear();
    }
    return historyByKey.isEmpty();
  }

  public void onValueAvailable(StoreKey key) {
    KeyHistory known = isEmpty() ? null : historyByKey.get(key);
    if (known != null) {
      known.hasValue = true;
      historyByKey.remove(key);
    }
  }

  /** Returns a supplier that becomes true once a key remembered here gets a value. */
  public BooleanSupplier watchForValue(StoreKey key) {
    KeyHistory known = historyByKey.get(key);
    return () -> known != null && known.hasValue;
  }

  /** Returns the key's status. If the key is overloaded, each call also prolongs that status. */
  KeyStatus touchAndGetStatus(StoreKey key) {
    return historyByKey.get(key) == null ? KeyStatus.NORMAL : update(key, this::touchAndGetStatus);
  }

  private KeyStatus touchAndGetStatus(KeyHistory key) {
    long now = env.nanoTime();
    key.forgetTimeoutsAtNanos = extendExpiryTo(now + EXPIRY_LOAD_TIME_MULTIPLE * key.loadNanos);
    if (key.overloaded) {
      return KeyStatus.OVERLOADED;
    }
    return key.bypassed && key.bypassUntilNanos - now > 0 ? KeyStatus.BYPASSED : KeyStatus.NORMAL;
  }

  /**
   * Records that a load in this or another process has stored nothing.
   *
   * @param again whether an earlier load of the key is known to have stored nothing too
   * @param fromStore whether the load is known from the store's {@link UnstoredOutcome} counter,
   *     which may include loads that this process has already recorded
   */
  public void onNothingStored(
      StoreKey storeKey, UnstoredOutcome ending, long loadNanos, boolean again, boolean fromStore) {
    long now = env.nanoTime();
    update(
        storeKey,
        key -> {
          boolean follows =
              key.bypassUntilNanos - (now - loadNanos) > 0 && (key.bypassed || !fromStore);
          key.bypassed = ending == UnstoredOutcome.NOT_CACHEABLE || again || follows;
          key.bypassUntilNanos =
              now + Math.max(key.bypassUntilNanos - now, BYPASS_LOAD_TIME_MULTIPLE * loadNanos);
          // Keep the history after the bypass ends, in case a running load also stores nothing.
          extendExpiryTo(now + EXPIRY_LOAD_TIME_MULTIPLE * loadNanos);
          if (ending == UnstoredOutcome.NOT_CACHEABLE) {
            key.failureTypes = null;
          }
          if (ending != UnstoredOutcome.OVERLOADED) {
            key.endOverload();
          }
          return key;
        });
  }

  /**
   * Records a local load that timed out or found its source unavailable. Returns whether the key
   * has just become overloaded.
   */
  boolean onTimeout(StoreKey storeKey, Claimant caller, BlankFailure failure, long loadNanos) {
    long now = env.nanoTime();
    return update(
        storeKey,
        key -> {
          key.firstTimeoutNanos = key.consecutiveTimeouts == 0 ? now : key.firstTimeoutNanos;
          key.consecutiveTimeouts =
              Math.min(key.consecutiveTimeouts + 1, MIN_TIMEOUTS_FOR_OVERLOAD);
          key.loadNanos = loadNanos;
          key.forgetTimeoutsAtNanos = extendExpiryTo(now + EXPIRY_LOAD_TIME_MULTIPLE * loadNanos);
          key.failure = failure;
          key.failedCaller = caller;
          boolean before = key.overloaded;
          key.overloaded =
              key.consecutiveTimeouts >= MIN_TIMEOUTS_FOR_OVERLOAD
                  && now - key.firstTimeoutNanos >= MIN_NANOS_FOR_OVERLOAD;
          return key.overloaded && !before;
        });
  }

  /**
   * Returns the key's latest timeout or connection failure, or null if this call cannot share it.
   * Before sharing it, check that the failed call had the same arguments.
   */
  public Claim.@Nullable Failure sharableFailureFor(Call<?, ?> call) {
    Claimant caller = call.claimant();
    if (caller.arguments() == null || historyByKey.get(call.storeKey) == null) {
      return null;
    }
    return update(
            call.storeKey,
            key ->
                // If the failed caller had no database connection, it may have timed out waiting
                // for the pool. Do not share that failure with a caller that already has a
                // connection.
                Optional.ofNullable(key.failure)
                    .filter(
                        any -> key.failedCaller.holdsDbConnection() || !caller.holdsDbConnection())
                    .filter(any -> Objects.equals(key.failedCaller.method(), caller.method()))
                    .map(blank ->
                        new Claim.Failure(blank::create, key.failedCaller.arguments(), null)))
        .orElse(null);
  }

  /** Returns whether the key's latest local load timed out or found its source unavailable. */
  boolean isTimingOut(StoreKey storeKey) {
    return historyByKey.get(storeKey) != null
        && update(storeKey, key -> key.consecutiveTimeouts > 0);
  }

  void recordFailureTypes(StoreKey storeKey, FailureTypes types) {
    update(storeKey, key -> key.failureTypes = types);
  }

  @Nullable FailureTypes failureTypes(StoreKey storeKey) {
    KeyHistory known = historyByKey.get(storeKey);
    return known == null ? null : known.failureTypes;
  }

  private <T> T update(StoreKey storeKey, Function<KeyHistory, T> change) {
    synchronized (lock) {
      long now = env.nanoTime();
      KeyHistory key = historyByKey.get(storeKey);
      if (key == null) {
        key = new KeyHistory();
        // Start far in the past, so that the first failure does not count as a repeated one.
        key.bypassUntilNanos = now - WaitPolicy.NEVER_NANOS / 2;
        historyByKey.put(storeKey, key);
      } else if (key.consecutiveTimeouts > 0 && key.forgetTimeoutsAtNanos - now < 0) {
        key.endOverload();
      }
      return change.apply(key);
    }
  }

  private long extendExpiryTo(long nanos) {
    if (nanos - latestExpiryNanos > 0) {
      latestExpiryNanos = nanos;
    }
    return nanos;
  }
}
