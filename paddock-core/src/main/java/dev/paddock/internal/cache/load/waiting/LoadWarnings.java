/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.ExtraLoad.Cause;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.RecentUnstoredLoads.FailureTypes;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Logs the extra loads, overloads and slow loads of one cache, at most once a minute for each
 * method and kind. Each extra load and overload is also an event. Thread-safe.
 */
public final class LoadWarnings {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How many unshared loads of one key must overlap in this process to cause a warning. */
  private static final int MIN_PILED_UP_LOADS = 4;

  private enum Kind {
    UNSHARED,
    HEDGED,
    UNSTORED,
    FAILING,
    OVERLOADED,
    MAX_LOAD_TIME,
    MAX_WAIT
  }

  private final CacheContext<?, ?> cache;
  private final OptionWording wording;
  private final RecentUnstoredLoads recentUnstored;

  // This map needs no size limit, because an application has a fixed number of methods.
  private final Map<List<Object>, Long> lastLoggedNanos = new ConcurrentHashMap<>();

  private volatile Supplier<String> suggestedLimitSetting =
      () -> ".loadLimit(\"source\", " + Protector.RECOMMENDED_LOAD_LIMIT + ")";

  LoadWarnings(CacheContext<?, ?> cache, RecentUnstoredLoads recentUnstored) {
    this.cache = cache;
    this.wording = cache.wording();
    this.recentUnstored = recentUnstored;
  }

  void setSuggestedLimitSetting(Supplier<String> setting) {
    suggestedLimitSetting = setting;
  }

  /** Reports an extra load that a transaction is expected to need, with an event but no warning. */
  public void reportExpectedExtraLoad(Call<?, ?> call) {
    emitExtraLoad(call, Cause.BYPASSED);
  }

  /**
   * Reports an unshared load that runs beside another. It warns only once for each method, because
   * the application may need those transactions.
   *
   * @param overlapping the number of the key's unshared loads in this process, including this one
   */
  public void reportUnsharedLoad(Call<?, ?> call, int overlapping) {
    emitExtraLoad(call, Cause.UNSHARED);
    if (overlapping >= MIN_PILED_UP_LOADS
        && !lastLoggedNanos.containsKey(List.of(WaitPolicy.methodOf(call), Kind.UNSHARED))) {
      warn(
          call,
          Kind.UNSHARED,
          () ->
              "several callers run %s for one key at the same time. They share no load, because each"
                  + " is in a read-write transaction or has just evicted the key. In Spring, mark"
                  + " transactions that only read with @Transactional(readOnly = true). See"
                  + " docs/guides/evictions.md#a-transaction-that-may-write-loads-alone");
    }
  }

  public void reportHedge(Call<?, ?> call) {
    emitExtraLoad(call, Cause.HEDGED);
    warn(
        call,
        Kind.HEDGED,
        () ->
            "a load took longer than usual, so a waiter runs %s beside it (a hedged load). Look for"
                + " a slow source, an exhausted pool, a held lock or a long transaction."
                + wording.rewordOrOmit(
                    " Exclude any fallback with unless before you set "
                        + OptionWording.RUN_METHOD_TERM
                        + ".")
                + " See docs/guides/waiting.md#a-slow-load");
  }

  public void reportBypass(Call<?, ?> call) {
    emitExtraLoad(call, Cause.BYPASSED);
    String what = "callers of a key run %s without waiting for other loads, because its loads ";
    FailureTypes failure = recentUnstored.failureTypes(call.storeKey);
    if (failure == null) {
      warn(
          call,
          Kind.UNSTORED,
          () ->
              what
                  + "store no value in time. Look for failures, vetoed results, missing rows, slow"
                  + " loads, frequent invalidations, or values that cannot be deserialized.");
    } else {
      warn(call, Kind.FAILING, () -> what + "keep failing with " + describe(failure));
    }
  }

  private String describe(FailureTypes failure) {
    return String.join(", caused by ", failure.names())
        + "."
        + (failure.configurableAsOverload()
            ? wording.rewordOrOmit(
                " If that means an overloaded source, add the type to overloadExceptions.")
            : "");
  }

  public void warnMaxLoadTimeExceeded(Call<?, ?> call) {
    warn(
        call,
        Kind.MAX_LOAD_TIME,
        () ->
            wording.reword("%s has run for longer than maxLoadTime = ")
                + cache.config().maxLoadTime()
                + ", so other callers no longer wait for it. If it is slow but healthy, raise that limit.");
  }

  public void warnMaxWaitExceeded(Call<?, ?> call) {
    Duration maxWait = call.options.maxWait();
    // If maxWait is 0, the caller asked to fail fast, so do not warn. If maxWait is at least
    // maxLoadTime, the warning about maxLoadTime already covers the slow load.
    if (!maxWait.isZero() && maxWait.compareTo(cache.config().maxLoadTime()) < 0) {
      warn(
          call,
          Kind.MAX_WAIT,
          () ->
              wording.reword("a call failed after waiting for another caller's load for maxWait = ")
                  + maxWait
                  + ". If %s is slow but healthy, raise that limit."
                  + wording.rewordOrOmit(
                      " To run the method instead of failing, set "
                          + OptionWording.RUN_METHOD_TERM
                          + "."));
    }
  }

  void reportKeyOverload(Call<?, ?> call) {
    reportOverload(
        call,
        "loads of a key keep timing out or finding their source unavailable in %s."
            + " Until one ends otherwise,"
            + " callers with equal arguments wait for one load of that key, and fail with it.",
        " With many hot keys, that can still be too much.");
  }

  void reportCacheOverload(Call<?, ?> call) {
    reportOverload(call, "loads keep timing out or finding their source unavailable in %s.", "");
  }

  private void reportOverload(Call<?, ?> call, String what, String rationale) {
    emit(new CacheEvent.SourceOverloaded(cache.config().name(), call.storeKey.toString()));
    warn(call, Kind.OVERLOADED, () -> what + limitAdvice(rationale));
  }

  private String limitAdvice(String rationale) {
    if (cache.config().loadLimit() != null) {
      return wording.reword(
              " If the source does not recover, lower " + OptionWording.PERMITS_TERM + ".")
          + wording.rewordOrOmit(
              " Callers keep their threads while they wait for a permit, so keep"
                  + " maxQueuedLoads small.");
    }
    return rationale
        + " Add a load limit, and fit it to what the source can run concurrently. "
        + Protector.LOAD_LIMIT_CAVEAT
        + "\n"
        + suggestedLimitSetting.get();
  }

  private void emitExtraLoad(Call<?, ?> call, Cause cause) {
    emit(new CacheEvent.ExtraLoad(cache.config().name(), call.storeKey.toString(), cause));
  }

  private void emit(CacheEvent event) {
    if (cache.engine().events().hasListeners()) {
      cache.engine().events().emit(event);
    }
  }

  private void warn(Call<?, ?> call, Kind kind, Supplier<String> warning) {
    long now = cache.engine().env().nanoTime();
    Object method = WaitPolicy.methodOf(call);
    List<Object> subject = List.of(method, kind);
    Long last = lastLoggedNanos.putIfAbsent(subject, now);
    if (last == null
        || (now - last >= LOG_INTERVAL_NANOS && lastLoggedNanos.replace(subject, last, now))) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "Cache " + cache.config().name() + ": " + warning.get().replace("%s", nameOf(method)));
    }
  }

  public static String nameOf(Object method) {
    if (method instanceof Class<?> loader) {
      return "a loader in " + loader.getNestHost().getSimpleName();
    }
    return method instanceof Method declared
        ? declared.getDeclaringClass().getSimpleName() + "." + declared.getName()
        : method.toString();
  }
}
