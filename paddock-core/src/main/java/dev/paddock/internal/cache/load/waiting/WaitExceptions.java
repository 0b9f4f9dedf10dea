/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheConfiguration;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.LoadLimit;
import dev.paddock.PaddockException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.limit.Bulkhead;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.FallbackHandler.Reason;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Creates the exception for a caller that gets no value, with advice that fits its cache. */
public final class WaitExceptions {
  private final CacheContext<?, ?> cache;
  private final CacheConfiguration<?, ?> config;
  private final OptionWording wording;
  private final boolean hasProcessLimit;

  public WaitExceptions(CacheContext<?, ?> cache, boolean hasProcessLimit) {
    this.cache = cache;
    this.config = cache.config();
    this.wording = cache.wording();
    this.hasProcessLimit = hasProcessLimit;
  }

  PaddockException of(
      Call<?, ?> call, Reason reason, Duration retryAfter, @Nullable Throwable cause) {
    String key = displayName(call.storeKey);
    Duration maxWait = call.options.maxWait();
    return switch (reason) {
      case MAX_WAIT ->
          new FillTimeoutException(
              "waited "
                  + maxWait
                  + " for "
                  + key
                  + ", which another caller or process is still loading. Try again later, or raise "
                  + wording.reword(
                      maxWait.compareTo(config.maxLoadTime()) < 0
                          ? "maxWait."
                          : "maxWait and maxLoadTime.")
                  + fallbackAdvice(),
              retryAfter);
      case QUEUE_TIMEOUT -> {
        String message = noPermitMessage(key) + " within " + maxWait + "." + limitAdvice(false);
        yield config.loadLimit() == null
            ? new FillTimeoutException(message, retryAfter)
            : new TooManyLoadsException(message);
      }
      case QUEUE_FULL ->
          new TooManyLoadsException(
              noPermitMessage(key)
                  + ", because too many loads are running and queued."
                  + limitAdvice(true));
      case LOADS_TIMING_OUT ->
          new TooManyLoadsException(
              noPermitMessage(key)
                  + ", because the loads that have the permits keep timing out."
                  + " Check their source, and try again later."
                  + fallbackAdvice());
      case HARD_TIMEOUT ->
          new FillTimeoutException(
              "the load of "
                  + key
                  + wording.reword(" takes longer than hardLoadTimeout = ")
                  + config.hardLoadTimeout()
                  + " and continues in the background. Try again later, or raise that timeout."
                  + fallbackAdvice(),
              retryAfter);
      case MAX_LOAD_TIME ->
          new FillTimeoutException(
              "the load of "
                  + key
                  + wording.reword(" took longer than maxLoadTime = ")
                  + config.maxLoadTime()
                  + ": look for a loader that hangs, or raise it",
              retryAfter);
      case COOL_DOWN ->
          new LoadFailedException(
              "a load of "
                  + key
                  + " failed a moment ago; it is not retried until the failure backoff "
                  + wording.reword("(coolDown) ends"),
              cause,
              retryAfter);
      case LOAD_FAILED, OWN_LOAD_FAILED ->
          new LoadFailedException(
              "loading " + key + " failed: " + requireNonNull(cause).getClass().getName(),
              cause,
              retryAfter);
    };
  }

  /** Formats a key for a message, omitting Paddock's internal prefix in an adopted cache. */
  private String displayName(StoreKey key) {
    byte[] bytes = key.bytes();
    String own =
        StoreKey.of(Arrays.copyOfRange(bytes, cache.space().prefix().length, bytes.length))
            .toString();
    if (own.equals(Protector.PLACEHOLDER_KEY) || !wording.hasUnhashedKeys()) {
      return "a value of cache " + config.name();
    }
    if (!(config.keyFormat() instanceof RawValues)) {
      return key.toString();
    }
    return own.startsWith(KeyRange.SIGNAL_PREFIX)
        ? own.substring(KeyRange.SIGNAL_PREFIX.length())
        : own;
  }

  private String noPermitMessage(String key) {
    LoadLimit limit = config.loadLimit();
    return "no permit to load "
        + key
        + (limit == null ? "" : wording.reword(" under loadLimit ") + limit.name());
  }

  private String limitAdvice(boolean queueFull) {
    OptionWording process = cache.engine().wording();
    Set<String> limits = new LinkedHashSet<>();
    if (config.loadLimit() != null) {
      limits.add(wording.rewordOrOmit(OptionWording.PERMITS_TERM));
    }
    if (config.maxConcurrentLoads() != Bulkhead.NO_LIMIT) {
      limits.add(wording.rewordOrOmit("maxConcurrentLoads"));
    }
    if (hasProcessLimit) {
      limits.add(process.rewordOrOmit("maxConcurrentLoads"));
    }
    if (queueFull) {
      limits.add(wording.rewordOrOmit("maxQueuedLoads"));
    }
    limits.remove("");
    return " Try again later"
        + (limits.isEmpty() ? "." : ", or raise " + String.join(" or ", limits) + ".")
        + fallbackAdvice()
        + (config.loadLimit() == null
            ? ""
            : " If a load made this call from another thread, use LoadLimit.propagate.");
  }

  private String fallbackAdvice() {
    return wording.rewordOrOmit(" To serve a stale value instead, set failSafeFor.")
        + wording.rewordOrOmit(" To return a default, use Otherwise.fallback.");
  }
}
