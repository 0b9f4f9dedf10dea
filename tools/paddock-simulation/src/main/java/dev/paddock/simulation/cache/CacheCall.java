/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static dev.paddock.simulation.cache.DrawnOptions.FALLBACK;

import dev.paddock.CallOptions;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Checks that one cache call is answered once, in time, and with no invalidated value. */
final class CacheCall {
  private final CacheWorld world;
  private final CacheProcess process;
  private final String description;
  private final long beganNanos;
  private final long localStartNanos;
  private final long frozenNanosAtStart;
  private final long ownMinVersion;
  private final long fleetMinVersion;
  private final long rollbacksAtStart;
  private final boolean cacheEnabled;
  private int answerCount;

  CacheCall(CacheWorld world, CacheProcess process, String description) {
    this.world = world;
    this.process = process;
    this.description = description;
    this.beganNanos = world.scheduler.now();
    this.fleetMinVersion = world.oracle.minVersion();
    this.rollbacksAtStart = world.oracle.redisRollbacks();
    this.ownMinVersion = process.ownMinVersion();
    this.cacheEnabled = process.cache().isEnabled();
    this.localStartNanos = process.machine.nanoTime();
    this.frozenNanosAtStart = process.machine.totalFrozenNanos();
    world.trace.add(process.name, process.machine, () -> description);
  }

  long beganNanos() {
    return beganNanos;
  }

  boolean isPending() {
    return answerCount == 0 && !process.machine.isDead();
  }

  void checkAnswered() {
    if (isPending()) {
      world.reportViolation(
          Invariant.I13, description + " of " + process.name + " was never answered");
    }
  }

  void onAnswer(@Nullable Object value, @Nullable Throwable error) {
    world.trace.add(
        process.name,
        process.machine,
        () -> description + " is answered: " + (error == null ? value : error));
    if (++answerCount > 1) {
      world.reportViolation(
          Invariant.I13,
          description + " of " + process.name + " was answered " + answerCount + " times");
    }
  }

  private long tookNanos() {
    return process.machine.nanoTime()
        - localStartNanos
        - (process.machine.totalFrozenNanos() - frozenNanosAtStart);
  }

  /** Returns the oldest acceptable version. In an outage, only the process's own writes count. */
  private long oldestAllowedVersion() {
    if (rollbacksAtStart != world.oracle.redisRollbacks()) {
      return 0;
    }
    return process.storeFailedSince(beganNanos)
        ? ownMinVersion
        : Math.max(ownMinVersion, fleetMinVersion);
  }

  void checkValue(@Nullable String value) {
    long floor = oldestAllowedVersion();
    if (value == null) {
      boolean possible = false;
      for (long version = Math.max(1, floor); version <= world.oracle.version(); version++) {
        possible |= world.values.isRowAbsent(version);
      }
      if (!possible) {
        world.reportViolation(
            Invariant.I9,
            description + " found no value, but there was one since version " + floor);
      }
      return;
    }
    if (value.equals(FALLBACK)) {
      return;
    }
    long version = Values.versionOf(value);
    if (version < floor) {
      world.reportViolation(
          Invariant.I9,
          description
              + " of "
              + process.name
              + " returned version "
              + version
              + "; an invalidation of version "
              + floor
              + " had returned before it began");
    }
    if (version < 1 || version > world.oracle.version()) {
      world.reportViolation(
          Invariant.I9, description + " returned version " + version + ", which was never written");
    }
  }

  /** Reports a lookup that missed although Redis had a fresh value that it could use (I14). */
  void checkMiss(long loadStartMillis) {
    // Skip the check if the process was frozen, because the value may have expired meanwhile.
    boolean frozen = process.machine.totalFrozenNanos() > frozenNanosAtStart;
    if (!world.plan.has(Kind.SERVER_STEP)
        && !world.settings.tagged
        && !world.settings.twoSchemas
        && cacheEnabled
        && !frozen
        && !process.mayRejectValue(loadStartMillis, beganNanos)
        && world.server.isFreshSince(beganNanos)) {
      world.reportViolation(
          Invariant.I14,
          "lookup of " + process.name + " found nothing while a fresh value was there");
    }
  }

  /** Checks a bulk call's duration. Each chunk may wait for a hung load and then for its own. */
  void checkBulkWait(int keys, CallOptions<String, String> options) {
    int chunks = (keys + world.config().maxBulkSize() - 1) / world.config().maxBulkSize();
    checkWait(
        options,
        options
            .maxWait()
            .plus(world.settings.commandTimeout.multipliedBy(8))
            .plus(world.config().maxLoadTime().multipliedBy(3))
            .multipliedBy(chunks));
  }

  void checkWait(CallOptions<String, String> options) {
    boolean loaded = process.loaders.loadedSince(beganNanos);
    checkWait(
        options,
        options
            .maxWait()
            .plus(world.settings.commandTimeout.multipliedBy(4))
            .plus(loaded ? world.config().maxLoadTime() : Duration.ZERO));
  }

  private void checkWait(CallOptions<String, String> options, Duration cap) {
    // Exempt calls that skip the cache, because they take as long as their loader does.
    if (cacheEnabled && !options.isBypassed() && tookNanos() > cap.toNanos()) {
      world.reportViolation(
          Invariant.I11,
          description
              + " of "
              + process.name
              + " took "
              + tookNanos() / 1_000_000
              + " ms, more than "
              + cap.toMillis());
    }
  }

  CompletableFuture<@Nullable String> checkRead(CompletableFuture<@Nullable String> future) {
    return future.whenComplete((value, error) -> {
      onAnswer(value, error);
      if (error == null) {
        checkValue(value);
      }
    });
  }
}
