/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.plan;

import static java.util.Map.entry;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/** Decides which options a simulation run sets, and records the API methods that it uses. */
public final class RandomChoices {
  /** Each run picks its chance of setting an option from these. All favor keeping the default. */
  private static final double[] DEFAULT_CHANCES = {0, 0.1, 0.3, 0.45, 0.45};

  private static final Map<String, Double> BASE_OPTION_CHANCES =
      Map.ofEntries(
          entry("Builder.commandTimeout", 1.0),
          entry("CacheBuilder.timeToLive", 1.0),
          entry("CacheBuilder.negativeTimeToLive", 1.0),
          entry("CacheBuilder.leaseTime", 1.0),
          entry("CacheBuilder.maxWait", 1.0),
          entry("CacheBuilder.maxLoadTime", 1.0),
          entry("CacheBuilder.coolDown", 1.0),
          entry("CacheBuilder.maxBulkSize", 1.0),
          entry("CacheBuilder.serveStaleFor", 0.5),
          entry("CacheBuilder.holdOff", 0.3),
          entry("CacheBuilder.renewal", 0.25),
          entry("CacheBuilder.otherwise", 0.7),
          entry("CallOptions.expectMiss", 0.15));
  private static final Map<String, Double> LOAD_OPTION_CHANCES =
      Map.of(
          "CacheBuilder.leaseTime",
          0.5,
          "CacheBuilder.leaseFloor",
          1.0,
          "CacheBuilder.earlyRefresh",
          0.3,
          "CacheBuilder.earlyRefreshAt",
          0.5,
          "CacheBuilder.failSafeFor",
          0.7,
          "CacheBuilder.softLoadTimeout",
          0.3,
          "CacheBuilder.hardLoadTimeout",
          0.3,
          "CacheBuilder.maxConcurrentLoads",
          0.7,
          "CacheBuilder.maxQueuedLoads",
          1.0);
  private static final Map<String, Double> TAG_OPTION_CHANCES =
      Map.of(
          "CacheBuilder.tagLag",
          1.0,
          "CacheBuilder.tagSkew",
          1.0,
          "CacheBuilder.nearMaxEntries",
          0.5,
          "CacheBuilder.nearTimeToLive",
          1.0,
          "CallOptions.tags",
          0.5);

  /**
   * Lists, for each regression seed that may draw any option, the {@linkplain #shouldUseNew new
   * options} that its run used when it was recorded. It gets no others, so it stays the same run.
   */
  private static final Map<Long, Set<String>> NEW_OPTIONS_BY_REGRESSION_SEED =
      Map.ofEntries(
          entry(2018L, Set.of()),
          entry(1003626L, Set.of("Caller.ownEviction")),
          entry(390407368843L, Set.of()),
          entry(606394916438L, Set.of()),
          entry(708627781237L, Set.of()),
          entry(883178590927L, Set.of()),
          entry(890442818482L, Set.of()),
          entry(988702615043L, Set.of()),
          entry(995577111550L, Set.of()));

  /** The stream that all older draws share. One more draw from it would change every run. */
  public final SplittableRandom random;

  private final long seed;
  private final Map<String, SplittableRandom> streamByMethod = new HashMap<>();
  private final Map<String, Double> chances = new HashMap<>();
  private final Set<String> usedMethods = new HashSet<>();
  private final double defaultChance;

  public RandomChoices(WorldType kind, long seed, SplittableRandom random) {
    this.seed = seed;
    this.random = random;
    boolean any =
        !Set.of(WorldType.CACHE, WorldType.BULK, WorldType.OPTIONS, WorldType.TAGS).contains(kind);
    defaultChance =
        any && kind != WorldType.TRAFFIC && kind != WorldType.CHANGES
            ? DEFAULT_CHANCES[random.nextInt(DEFAULT_CHANCES.length)]
            : 0;
    if (!any) {
      chances.putAll(BASE_OPTION_CHANCES);
    }
    switch (kind) {
      // Never choose a random load limit, because LimitWorld configures its own.
      case LIMIT -> chances.put("CacheBuilder.loadLimit", 0.0);
      case TRAFFIC -> chances.put("Builder.commandTimeout", 0.5);
      case OPTIONS -> chances.putAll(LOAD_OPTION_CHANCES);
      case TAGS -> chances.putAll(TAG_OPTION_CHANCES);
      case EVICTION -> chances.put("CacheBuilder.tagLag", 1.0);
      case REPLAY -> {
        chances.put("CacheBuilder.tagLag", 0.5);
        chances.put("CacheBuilder.maxQueuedInvalidations", 0.5);
      }
      case CHANGES -> {
        chances.put("CacheBuilder.tagLag", 0.5);
        chances.put("Builder.commandTimeout", 0.5);
      }
      case OUTBOX -> chances.put("CacheBuilder.tagLag", 0.5);
      default -> {}
    }
  }

  /**
   * Decides at random whether to call an API method, named as {@code Type.method}. For a method
   * that is not drawn yet, use {@link #shouldUseNew}.
   */
  public boolean shouldUse(String method) {
    return draw(method, random);
  }

  /** Like {@link #shouldUse}, but changes no other draw and no regression seed. */
  public boolean shouldUseNew(String method) {
    Set<String> recorded = NEW_OPTIONS_BY_REGRESSION_SEED.get(seed);
    return (recorded == null || recorded.contains(method)) && draw(method, streamOf(method));
  }

  /** Returns a method's own random stream, which depends only on the seed and the method's name. */
  public SplittableRandom streamOf(String method) {
    return streamByMethod.computeIfAbsent(
        method,
        name -> new SplittableRandom(new SplittableRandom(seed).nextLong() + name.hashCode()));
  }

  private boolean draw(String method, SplittableRandom stream) {
    boolean on = stream.nextDouble() < chances.getOrDefault(method, defaultChance);
    if (on) {
      recordUse(method);
    }
    return on;
  }

  /**
   * Like {@link #shouldUse}, for a method that would hide other behavior if it were called often.
   */
  public boolean shouldUseRarely(String method) {
    return random.nextInt(4) == 0 && shouldUse(method);
  }

  public void recordUse(String method) {
    usedMethods.add(method);
  }

  public Set<String> usedMethods() {
    return usedMethods;
  }

  /** Lists the options chosen so far, and the next random number if the run will choose more. */
  public String describeInputs() {
    boolean drawsMore = defaultChance > 0 || chances.containsKey("CallOptions.expectMiss");
    return new TreeSet<>(usedMethods) + (drawsMore ? " " + random.nextLong() : "");
  }

  public Duration millis(int from, int below) {
    return Duration.ofMillis(random.nextInt(from, below));
  }

  public Duration zeroOrMillis(int from, int below) {
    return random.nextInt(5) < 2 ? Duration.ZERO : millis(from, below);
  }
}
