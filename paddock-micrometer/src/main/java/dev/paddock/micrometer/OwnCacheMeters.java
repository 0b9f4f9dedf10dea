/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.Degraded;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.util.Arrays;
import java.util.Map;

/** The meters of features that only Paddock's own caches have, such as tags and stale values. */
final class OwnCacheMeters {
  private static final String[] OPERATIONS = {
    "mget", "expire", "raise", "keep_marker", "read_marker", "read_tag_log"
  };

  private final SpringCounters spring;
  private final Counter negativeHits;
  private final Counter nearHits;
  private final Counter staleReads;
  private final Counter outageReads;
  private final Timer staleAge;
  private final Counter outdated;
  private final Counter markersLost;
  private final Counter degradedFallback;
  private final Counter degradedStale;
  private final Counter invalidatedHard;
  private final Counter invalidatedSoft;
  private final Counter invalidatedTag;
  private final Counter cleared;
  private final Map<String, Counter> failures;
  private final Map<String, Counter> unknownOutcomes;

  OwnCacheMeters(Meters meters, SpringCounters spring) {
    this.spring = spring;
    negativeHits = CacheMeters.read(meters, "negative");
    nearHits = CacheMeters.read(meters, "near");
    staleReads = CacheMeters.read(meters, "stale");
    outageReads = CacheMeters.read(meters, "outage");
    staleAge = meters.timer("paddock.stale.age", "How long served values had been stale");
    outdated =
        meters.counter(
            "paddock.outdated", "Stored entries outdated by a tag, or by clearing the cache");
    markersLost =
        meters.counter("paddock.marker.lost", "Misses caused by a lost tag or cache marker");
    degradedFallback = CacheMeters.degraded(meters, Degraded.How.FALLBACK);
    degradedStale = CacheMeters.degraded(meters, Degraded.How.STALE);
    String invalidation = "paddock.invalidation";
    String aboutInvalidation =
        "Keys invalidated (hard) or made stale (soft), tags invalidated (tag), and the cache cleared"
            + " (all) by this process";
    invalidatedHard = meters.counter(invalidation, aboutInvalidation, "kind", "hard");
    invalidatedSoft = meters.counter(invalidation, aboutInvalidation, "kind", "soft");
    invalidatedTag = meters.counter(invalidation, aboutInvalidation, "kind", "tag");
    cleared = meters.counter(invalidation, aboutInvalidation, "kind", "all");
    failures = CacheMeters.failures(meters, "failed", OPERATIONS);
    unknownOutcomes = CacheMeters.failures(meters, "unknown", OPERATIONS);
  }

  static boolean counts(CacheEvent.StoreFailed failed) {
    return Arrays.stream(OPERATIONS).anyMatch(failed.operation()::equalsIgnoreCase);
  }

  void count(CacheEvent event) {
    if (event instanceof CacheEvent.NearHit) {
      hit(nearHits);
    } else if (event instanceof CacheEvent.Hit) {
      hit(negativeHits);
    } else if (event instanceof CacheEvent.StaleServed stale) {
      staleAge.record(stale.age());
      if (!stale.afterMiss()) {
        hit(staleReads);
      }
    } else if (event instanceof CacheEvent.OutageServed) {
      hit(outageReads);
    } else if (event instanceof CacheEvent.Outdated) {
      outdated.increment();
    } else if (event instanceof CacheEvent.MarkerLost) {
      markersLost.increment();
    } else if (event instanceof Degraded how) {
      (how.how() == Degraded.How.STALE ? degradedStale : degradedFallback).increment();
    } else if (event instanceof CacheEvent.Invalidated invalidated) {
      (invalidated.hard() ? invalidatedHard : invalidatedSoft).increment();
      if (invalidated.hard()) {
        spring.removal();
      }
    } else if (event instanceof CacheEvent.TagInvalidated by) {
      (by.tag() == null ? cleared : invalidatedTag).increment();
    } else if (event instanceof CacheEvent.StoreFailed failed) {
      Meters.named(
              failed.error().mayHaveHappened() ? unknownOutcomes : failures, failed.operation())
          .increment();
    }
  }

  private void hit(Counter result) {
    result.increment();
    spring.hit();
  }
}
