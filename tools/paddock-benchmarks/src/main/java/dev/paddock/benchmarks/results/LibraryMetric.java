/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Contender;
import java.util.List;

/** The metrics of the library comparison. Each has one row per library. */
public enum LibraryMetric {
  LOADS("max loads per herd", ""),
  COMMANDS("commands per herd", ""),
  P50("herd wait p50", "ms"),
  P99("herd wait p99", "ms"),
  COLD_FILL("cold fill", "us"),
  FILLS("fills, 16 threads", "/s"),
  HIT_1("hit, 1 thread", "/s"),
  HIT_16("hit, 16 threads", "/s"),
  NEAR_1("near hit, 1 thread", "/s"),
  NEAR_16("near hit, 16 threads", "/s"),
  LOST_INVALIDATIONS("lost invalidations", "");

  /** The libraries that run a loader on a miss. */
  public static final List<Contender> LOADING_LIBRARIES =
      List.of(
          Contender.CAFFEINE,
          Contender.SPRING,
          Contender.SPRING_LOCKING,
          Contender.REDISSON,
          Contender.JETCACHE);

  public static final List<Contender> REDIS_LIBRARIES =
      List.of(Contender.SPRING, Contender.SPRING_LOCKING, Contender.REDISSON, Contender.JETCACHE);

  public static final List<Contender> LOCAL_CACHE_LIBRARIES =
      List.of(Contender.CAFFEINE, Contender.REDISSON_NEAR, Contender.JETCACHE_TWO_LEVELS);

  /**
   * A near-cache hit may take 1.25 times as long as a Caffeine hit. The results are throughputs, so
   * the target is the reciprocal.
   */
  private static final Target NEAR_TARGET = Target.ratioAtLeast(1 / 1.25);

  private final String label;
  private final String unit;

  LibraryMetric(String label, String unit) {
    this.label = label;
    this.unit = unit;
  }

  List<Contender> libraries() {
    return switch (this) {
      case LOADS, P50, P99, LOST_INVALIDATIONS -> LOADING_LIBRARIES;
      case COMMANDS, COLD_FILL, FILLS, HIT_1, HIT_16 -> REDIS_LIBRARIES;
      case NEAR_1, NEAR_16 -> LOCAL_CACHE_LIBRARIES;
    };
  }

  public Row row(Contender library) {
    boolean hasTarget = library == Contender.CAFFEINE && (this == NEAR_1 || this == NEAR_16);
    return new Row(
        Benchmark.LIBRARIES,
        label + ": " + libraryName(library),
        unit,
        hasTarget ? NEAR_TARGET : null);
  }

  private static String libraryName(Contender library) {
    return switch (library) {
      case CAFFEINE -> "Caffeine";
      case SPRING -> "Spring";
      case SPRING_LOCKING -> "Spring locking";
      case REDISSON, REDISSON_NEAR -> "Redisson";
      case JETCACHE, JETCACHE_TWO_LEVELS -> "JetCache";
      default -> throw new IllegalArgumentException(library + " is not a library");
    };
  }
}
