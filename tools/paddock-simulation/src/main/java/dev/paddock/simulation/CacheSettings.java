/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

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
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** The cache options that all processes of a run share, and the options of single calls. */
final class CacheSettings {
  static final String FALLBACK = "fallback";
  static final String TAG = "tag";

  final boolean adopted;
  final boolean tagged;
  final Duration commandTimeout;

  /** Whether one process uses another schema version, as in a rolling deployment. */
  final boolean twoSchemas;

  private final RandomChoices choices;
  private final SplittableRandom random;
  private final List<Consumer<Paddock.Builder>> processOptions = new ArrayList<>();
  private final List<Consumer<CacheBuilder<String, String>>> cacheOptions = new ArrayList<>();
  private final boolean ownLoader;
  private final boolean ownBulkLoader;
  private final String keyPrefix;

  CacheSettings(RandomChoices choices, boolean adopted) {
    this.choices = choices;
    this.random = choices.random;
    this.adopted = adopted;
    commandTimeout = Duration.ofMillis(choices.chance("Builder.commandTimeout") ? 100 : 1_000);
    ownLoader = choices.chance("CacheBuilder.loader");
    ownBulkLoader = !ownLoader && choices.chance("CacheBuilder.bulkLoader");
    twoSchemas = !adopted && choices.rareChance("Codec.schemaVersion");
    boolean prefixed = option("keyPrefix", "app:", CacheBuilder::keyPrefix);
    boolean formatted =
        option(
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
      tagged = option("tagLag", lag, CacheBuilder::tagLag);
      if (tagged) {
        option("tagSkew", choices.millis(50, 150), CacheBuilder::tagSkew);
      }
      boolean alwaysFresh = chooseExpiry();
      if (!alwaysFresh && !(tagged && lag.isZero())) {
        chooseNearCache();
      }
    }
    option("adaptiveWaiting", true, CacheBuilder::adaptiveWaiting);
  }

  private <T> boolean option(
      String name, T value, BiConsumer<CacheBuilder<String, String>, T> setter) {
    boolean on = choices.chance("CacheBuilder." + name);
    if (on) {
      cacheOptions.add(builder -> setter.accept(builder, value));
    }
    return on;
  }

  private void chooseLoadOptions() {
    Duration lease = choices.millis(100, 800);
    option("leaseTime", lease, CacheBuilder::leaseTime);
    option("leaseFloor", lease, CacheBuilder::leaseFloor);
    option("leaseCap", choices.millis(800, 3_000), CacheBuilder::leaseCap);
    option("refreshOnCaller", true, CacheBuilder::refreshOnCaller);
    option("copyValues", true, CacheBuilder::copyValues);
    option("shareUncachedResults", false, CacheBuilder::shareUncachedResults);
    option("taskDecorator", UnaryOperator.<Runnable>identity(), CacheBuilder::taskDecorator);
    option("renewal", false, CacheBuilder::renewal);
    option("maxWait", choices.millis(50, 2_000), CacheBuilder::maxWait);
    option("maxLoadTime", choices.millis(300, 2_000), CacheBuilder::maxLoadTime);
    option("hardLoadTimeout", choices.millis(100, 300), CacheBuilder::hardLoadTimeout);
    option("coolDown", choices.zeroOrMillis(50, 1_500), CacheBuilder::coolDown);
    option("holdOff", choices.millis(50, 800), CacheBuilder::holdOff);
    option("outageTimeToLive", choices.zeroOrMillis(50, 2_000), CacheBuilder::outageTimeToLive);
    option("otherwise", otherwise(), CacheBuilder::otherwise);
    option("enabled", random.nextInt(8) > 0, CacheBuilder::enabled);
  }

  private void chooseLimits() {
    option("maxConcurrentLoads", random.nextInt(1, 3), CacheBuilder::maxConcurrentLoads);
    option("maxQueuedLoads", random.nextInt(3), CacheBuilder::maxQueuedLoads);
    option("maxQueuedInvalidations", random.nextInt(1, 4), CacheBuilder::maxQueuedInvalidations);
    option("returnWhenQueued", true, CacheBuilder::returnWhenQueued);
    option("loadLimit", random.nextInt(1, 4), (builder, size) -> builder.loadLimit("source", size));
    option("maxBulkSize", random.nextInt(1, 5), CacheBuilder::maxBulkSize);
    option("maxValueBytes", Values.LARGE, CacheBuilder::maxValueBytes);
    if (ownBulkLoader) {
      option("bulkWindow", choices.zeroOrMillis(1, 20), CacheBuilder::bulkWindow);
    }
    int permits = random.nextInt(1, 4);
    int queued = random.nextInt(3);
    if (choices.chance("Builder.maxConcurrentLoads")) {
      processOptions.add(builder -> builder.maxConcurrentLoads(permits));
    }
    if (choices.chance("Builder.maxQueuedLoads")) {
      processOptions.add(builder -> builder.maxQueuedLoads(queued));
    }
  }

  /** Chooses the expiry options, and returns whether {@code alwaysFresh} was set. */
  private boolean chooseExpiry() {
    option("timeToLive", choices.millis(200, 4_000), CacheBuilder::timeToLive);
    option(
        "negativeTimeToLive", choices.zeroOrMillis(200, 4_000), CacheBuilder::negativeTimeToLive);
    option("jitter", random.nextInt(3) * 0.25, CacheBuilder::jitter);
    option("compressAbove", random.nextInt(Values.LARGE), CacheBuilder::compressAbove);
    if (!option("earlyRefresh", random.nextDouble(0.2, 4), CacheBuilder::earlyRefresh)) {
      option("earlyRefreshAt", random.nextDouble(0.2, 1), CacheBuilder::earlyRefreshAt);
    }
    boolean stale =
        option("serveStaleFor", choices.millis(500, 6_000), CacheBuilder::serveStaleFor);
    stale |= option("failSafeFor", choices.millis(300, 5_000), CacheBuilder::failSafeFor);
    boolean soft =
        stale && option("softLoadTimeout", choices.millis(1, 100), CacheBuilder::softLoadTimeout);
    return !soft && option("alwaysFresh", true, (builder, on) -> builder.alwaysFresh());
  }

  private void chooseNearCache() {
    // Leave room for all keys, because Caffeine's evictions do not depend on the seed.
    if (option("nearMaxEntries", 10L, CacheBuilder::nearMaxEntries)
        || option(
            "nearMaxWeight",
            10_000L,
            (builder, weight) -> builder.nearMaxWeight(weight, (key, value) -> key.length()))) {
      option("nearTimeToLive", choices.millis(20, 2_000), CacheBuilder::nearTimeToLive);
    }
  }

  private Otherwise<String, String> otherwise() {
    return random.nextBoolean() ? Otherwise.fallback(key -> FALLBACK) : Otherwise.loadDegraded();
  }

  /** Returns how long other processes may still serve a value after its invalidation. */
  static Duration lag(CacheConfiguration<?, ?> config, boolean byTag) {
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

  Paddock build(Paddock.Builder builder) {
    processOptions.forEach(option -> option.accept(builder));
    return builder.commandTimeout(commandTimeout).build();
  }

  Cache<String, String> build(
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

  CallOptions<String, String> randomCallOptions(CallOptions<String, String> defaults) {
    CallOptions<String, String> options = defaults;
    if (choices.chance("CallOptions.maxWait")) {
      options = options.maxWait(choices.zeroOrMillis(1, 2_000));
    }
    if (choices.chance("CallOptions.otherwise")) {
      options = options.otherwise(random.nextInt(3) == 0 ? Otherwise.fail() : otherwise());
    }
    if (choices.chance("CallOptions.allowStale")) {
      options = options.allowStale();
    } else if (choices.rareChance("CallOptions.alwaysFresh")) {
      options = options.alwaysFresh();
    }
    if (choices.chance("CallOptions.timeToLive")) {
      options = options.timeToLive(choices.millis(50, 3_000));
    }
    if (choices.chance("CallOptions.expectMiss")) {
      options = options.expectMiss();
    }
    if (choices.rareChance("CallOptions.bypass")) {
      options = options.bypass();
    }
    if (tagged && choices.chance("CallOptions.tags")) {
      options = options.tags(TAG);
    }
    return options;
  }
}
