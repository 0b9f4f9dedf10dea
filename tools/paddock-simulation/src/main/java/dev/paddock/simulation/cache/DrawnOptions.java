/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.CallOptions;
import dev.paddock.Otherwise;
import dev.paddock.Paddock;
import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** The cache options that all processes of a run share, and the options of single calls. */
public final class DrawnOptions {
  public static final String FALLBACK = "fallback";
  static final String TAG = "tag";

  public final boolean adopted;
  public final boolean tagged;
  public final Duration commandTimeout;

  /** Whether one process uses another schema version, as in a rolling deployment. */
  final boolean twoSchemas;

  private final RandomChoices choices;
  private final SplittableRandom random;
  private final List<Consumer<Paddock.Builder>> processOptions = new ArrayList<>();
  private final List<Consumer<CacheBuilder<String, String>>> cacheOptions = new ArrayList<>();
  private final boolean ownLoader;
  private final boolean ownBulkLoader;
  private final String keyPrefix;

  public DrawnOptions(RandomChoices choices, boolean adopted) {
    this.choices = choices;
    this.random = choices.random;
    this.adopted = adopted;
    commandTimeout = Duration.ofMillis(choices.shouldUse("Builder.commandTimeout") ? 100 : 1_000);
    ownLoader = choices.shouldUse("CacheBuilder.loader");
    ownBulkLoader = !ownLoader && choices.shouldUse("CacheBuilder.bulkLoader");
    twoSchemas = !adopted && choices.shouldUseRarely("Codec.schemaVersion");
    boolean prefixed = maybeSetOption("keyPrefix", "app:", CacheBuilder::keyPrefix);
    boolean formatted =
        maybeSetOption(
            "keyFormat",
            "id-",
            (builder, start) -> builder.keyFormat(key -> (start + key).getBytes(ISO_8859_1)));
    keyPrefix = (adopted ? "" : prefixed ? "app:c:" : "c:") + (formatted ? "id-" : "");
    chooseLoadOptions();
    chooseLimits();
    if (adopted) {
      cacheOptions.add(builder -> builder.negativeTimeToLive(Duration.ZERO));
      tagged = false;
    } else {
      Duration lag = choices.zeroOrMillis(20, 1_500);
      tagged = maybeSetOption("tagLag", lag, CacheBuilder::tagLag);
      if (tagged) {
        maybeSetOption("tagSkew", choices.millis(50, 150), CacheBuilder::tagSkew);
      }
      boolean alwaysFresh = chooseExpiry();
      if (!alwaysFresh && !(tagged && lag.isZero())) {
        chooseNearCache();
      }
    }
    maybeSetOption("adaptiveWaiting", true, CacheBuilder::adaptiveWaiting);
    // Add each new option here, with maybeSetNewOption. Any other draw changes regression seeds.
  }

  /**
   * Sets an option in some runs, without changing any other draw. For example:
   *
   * <pre>{@code
   * maybeSetNewOption("maxTries", own -> own.nextInt(1, 4), CacheBuilder::maxTries);
   * }</pre>
   */
  <T> boolean maybeSetNewOption(
      String name,
      Function<SplittableRandom, T> drawValue,
      BiConsumer<CacheBuilder<String, String>, T> setter) {
    String method = "CacheBuilder." + name;
    boolean on = choices.shouldUseNew(method);
    if (on) {
      T value = drawValue.apply(choices.streamOf(method));
      cacheOptions.add(builder -> setter.accept(builder, value));
    }
    return on;
  }

  private <T> boolean maybeSetOption(
      String name, T value, BiConsumer<CacheBuilder<String, String>, T> setter) {
    boolean on = choices.shouldUse("CacheBuilder." + name);
    if (on) {
      cacheOptions.add(builder -> setter.accept(builder, value));
    }
    return on;
  }

  private void chooseLoadOptions() {
    Duration lease = choices.millis(100, 800);
    maybeSetOption("leaseTime", lease, CacheBuilder::leaseTime);
    maybeSetOption("leaseFloor", lease, CacheBuilder::leaseFloor);
    maybeSetOption("leaseCap", choices.millis(800, 3_000), CacheBuilder::leaseCap);
    maybeSetOption("refreshOnCaller", true, CacheBuilder::refreshOnCaller);
    // Test both true and false, since each differs from leaving the option unset. Derive the choice
    // from the lease time, because another random number would change the regression seeds' runs.
    maybeSetOption("copyValues", lease.toMillis() % 2 == 0, CacheBuilder::copyValues);
    maybeSetOption("shareUncachedResults", false, CacheBuilder::shareUncachedResults);
    maybeSetOption(
        "taskDecorator", UnaryOperator.<Runnable>identity(), CacheBuilder::taskDecorator);
    maybeSetOption("renewal", false, CacheBuilder::renewal);
    maybeSetOption("maxWait", choices.millis(50, 2_000), CacheBuilder::maxWait);
    maybeSetOption("maxLoadTime", choices.millis(300, 2_000), CacheBuilder::maxLoadTime);
    maybeSetOption("hardLoadTimeout", choices.millis(100, 300), CacheBuilder::hardLoadTimeout);
    maybeSetOption("coolDown", choices.zeroOrMillis(50, 1_500), CacheBuilder::coolDown);
    maybeSetOption("holdOff", choices.millis(50, 800), CacheBuilder::holdOff);
    maybeSetOption(
        "outageTimeToLive", choices.zeroOrMillis(50, 2_000), CacheBuilder::outageTimeToLive);
    maybeSetOption("otherwise", randomOtherwise(), CacheBuilder::otherwise);
    maybeSetOption("enabled", random.nextInt(8) > 0, CacheBuilder::enabled);
  }

  private void chooseLimits() {
    maybeSetOption("maxConcurrentLoads", random.nextInt(1, 3), CacheBuilder::maxConcurrentLoads);
    maybeSetOption("maxQueuedLoads", random.nextInt(3), CacheBuilder::maxQueuedLoads);
    maybeSetOption(
        "maxQueuedInvalidations", random.nextInt(1, 4), CacheBuilder::maxQueuedInvalidations);
    maybeSetOption("returnWhenQueued", true, CacheBuilder::returnWhenQueued);
    maybeSetOption(
        "loadLimit", random.nextInt(1, 4), (builder, size) -> builder.loadLimit("source", size));
    maybeSetOption("maxBulkSize", random.nextInt(1, 5), CacheBuilder::maxBulkSize);
    maybeSetOption("maxValueBytes", Values.LARGE_PADDING_BYTES, CacheBuilder::maxValueBytes);
    if (ownBulkLoader) {
      maybeSetOption("bulkWindow", choices.zeroOrMillis(1, 20), CacheBuilder::bulkWindow);
    }
    int permits = random.nextInt(1, 4);
    int queued = random.nextInt(3);
    if (choices.shouldUse("Builder.maxConcurrentLoads")) {
      processOptions.add(builder -> builder.maxConcurrentLoads(permits));
    }
    if (choices.shouldUse("Builder.maxQueuedLoads")) {
      processOptions.add(builder -> builder.maxQueuedLoads(queued));
    }
  }

  /** Chooses the expiry options, and returns whether {@code alwaysFresh} was set. */
  private boolean chooseExpiry() {
    maybeSetOption("timeToLive", choices.millis(200, 4_000), CacheBuilder::timeToLive);
    maybeSetOption(
        "negativeTimeToLive", choices.zeroOrMillis(200, 4_000), CacheBuilder::negativeTimeToLive);
    maybeSetOption("jitter", random.nextInt(3) * 0.25, CacheBuilder::jitter);
    maybeSetOption(
        "compressAbove", random.nextInt(Values.LARGE_PADDING_BYTES), CacheBuilder::compressAbove);
    if (!maybeSetOption("earlyRefresh", random.nextDouble(0.2, 4), CacheBuilder::earlyRefresh)) {
      maybeSetOption("earlyRefreshAt", random.nextDouble(0.2, 1), CacheBuilder::earlyRefreshAt);
    }
    boolean stale =
        maybeSetOption("serveStaleFor", choices.millis(500, 6_000), CacheBuilder::serveStaleFor);
    stale |= maybeSetOption("failSafeFor", choices.millis(300, 5_000), CacheBuilder::failSafeFor);
    boolean soft =
        stale
            && maybeSetOption(
                "softLoadTimeout", choices.millis(1, 100), CacheBuilder::softLoadTimeout);
    return !soft && maybeSetOption("alwaysFresh", true, (builder, on) -> builder.alwaysFresh());
  }

  private void chooseNearCache() {
    // Leave room for all keys, because Caffeine's evictions would make a run irreproducible.
    if (maybeSetOption("nearMaxEntries", 10L, CacheBuilder::nearMaxEntries)
        || maybeSetOption(
            "nearMaxWeight",
            10_000L,
            (builder, weight) -> builder.nearMaxWeight(weight, (key, value) -> key.length()))) {
      maybeSetOption("nearTimeToLive", choices.millis(20, 2_000), CacheBuilder::nearTimeToLive);
    }
  }

  private Otherwise<String, String> randomOtherwise() {
    return random.nextBoolean() ? Otherwise.fallback(key -> FALLBACK) : Otherwise.loadDegraded();
  }

  /** Returns how long other processes may still serve a value after its invalidation. */
  public static Duration invalidationLag(CacheConfiguration<?, ?> config, boolean byTag) {
    Duration late = byTag ? requireNonNull(config.tagLag()) : Duration.ZERO;
    if (config.nearMaximum() > 0) {
      late = late.plus(config.nearTimeToLive());
    }
    // Allow 1% for clock drift.
    return late.isZero() ? late : late.multipliedBy(101).dividedBy(100).plusMillis(1);
  }

  StoreKey redisKey(String key) {
    return StoreKey.of(keyPrefix + key);
  }

  public Paddock build(Paddock.Builder builder) {
    processOptions.forEach(option -> option.accept(builder));
    return builder.commandTimeout(commandTimeout).build();
  }

  public Cache<String, String> build(
      CacheBuilder<String, String> builder,
      AsyncLoader<String, String> loader,
      AsyncBulkLoader<String, String> bulkLoader) {
    cacheOptions.forEach(option -> option.accept(builder));
    if (ownLoader) {
      builder.loader(loader);
    } else if (ownBulkLoader) {
      builder.bulkLoader(bulkLoader);
    }
    return builder.build();
  }

  public CallOptions<String, String> randomCallOptions(CallOptions<String, String> defaults) {
    CallOptions<String, String> options = defaults;
    if (choices.shouldUse("CallOptions.maxWait")) {
      options = options.maxWait(choices.zeroOrMillis(1, 2_000));
    }
    if (choices.shouldUse("CallOptions.otherwise")) {
      options = options.otherwise(random.nextInt(3) == 0 ? Otherwise.fail() : randomOtherwise());
    }
    if (choices.shouldUse("CallOptions.allowStale")) {
      options = options.allowStale();
    } else if (choices.shouldUseRarely("CallOptions.alwaysFresh")) {
      options = options.alwaysFresh();
    }
    if (choices.shouldUse("CallOptions.timeToLive")) {
      options = options.timeToLive(choices.millis(50, 3_000));
    }
    if (choices.shouldUse("CallOptions.expectMiss")) {
      options = options.expectMiss();
    }
    if (choices.shouldUseRarely("CallOptions.bypass")) {
      options = options.bypass();
    }
    if (tagged && choices.shouldUse("CallOptions.tags")) {
      options = options.tags(TAG);
    }
    return options;
  }
}
