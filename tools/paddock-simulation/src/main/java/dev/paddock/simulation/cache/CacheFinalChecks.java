/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static dev.paddock.simulation.cache.CacheWorld.KEY;
import static dev.paddock.simulation.cache.CacheWorld.PROCESSES;
import static dev.paddock.simulation.cache.DrawnOptions.FALLBACK;
import static dev.paddock.simulation.cache.DrawnOptions.TAG;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.Lookup;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the last checks of a cache simulation. Once the faults have stopped, every process must get
 * the current value, and no timers, loads, subscriptions or leases may leak.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Callbacks check the results.
final class CacheFinalChecks {
  private final CacheWorld world;
  private final List<CacheProcess> processes;
  private final CacheOperations operations;

  CacheFinalChecks(CacheWorld world, List<CacheProcess> processes, CacheOperations operations) {
    this.world = world;
    this.processes = processes;
    this.operations = operations;
  }

  void run() {
    Duration longest = Duration.ofMinutes(1);
    if (!world.runUntil(
        longest, () -> world.runningLoads() == 0 && world.allOpen() && operations.allAnswered())) {
      operations.checkAllAnswered();
      if (!world.hasViolation()) {
        world.reportViolation(
            Invariant.I6,
            "after recovery: loads " + world.runningLoads() + ", open " + world.allOpen());
      }
      return;
    }
    for (CacheProcess process : processes) {
      process.cache().setEnabled(true);
    }
    checkCurrentValueServed();
    if (!world.hasViolation()) {
      checkWithoutNotifications();
    }
    if (!world.hasViolation()) {
      checkReloads();
    }
    if (!world.hasViolation() && FailSafeRule.appliesTo(processes.get(0).cache())) {
      FailSafeRule.check(
          world,
          world.values,
          world.oracle.version(),
          processes.get(0).cache(),
          KEY,
          callOptions());
    }
    if (!world.hasViolation()) {
      checkNoLeaks();
    }
    if (!world.hasViolation()) {
      checkLoads();
    }
  }

  private Duration longestLease() {
    return world.config().leaseMeasured() ? world.config().leaseCap() : world.config().leaseTime();
  }

  /** Checks that an invalidation succeeds, and that every process then reads the current value. */
  private void checkCurrentValueServed() {
    operations.changeRow();
    VersionOracle.WriteStart begun = world.oracle.beginWrite();
    boolean[] invalidated = {false};
    CacheProcess first = processes.get(0);
    CacheCall call = operations.begin(first, "last invalidate");
    first
        .cache()
        .invalidateAsync(KEY)
        .whenComplete((nothing, error) -> {
          call.onAnswer(null, error);
          invalidated[0] = error == null;
          if (error == null) {
            first.onWriteSucceeded(begun, false);
          }
        });
    if (!world.runUntil(Duration.ofSeconds(5), () -> !call.isPending())) {
      world.reportViolation(Invariant.I6, "the last invalidate was not answered");
      return;
    }
    if (!invalidated[0]) {
      world.reportViolation(Invariant.I6, "an invalidate failed after recovery");
      return;
    }
    for (CacheProcess process : processes) {
      // Retry for long enough that a dead process's lease, coolDown and holdOff can all expire.
      long end =
          world.scheduler.now()
              + longestLease()
                  .plus(world.config().coolDown())
                  .plus(world.config().holdOff())
                  .plus(Duration.ofSeconds(4))
                  .toNanos();
      boolean served = false;
      while (!served && !world.hasViolation() && world.scheduler.now() < end) {
        CompletableFuture<@Nullable String> answer =
            operations.get(process, process.cache().options());
        if (!world.runUntil(Duration.ofSeconds(30), answer::isDone)) {
          break;
        }
        served = !answer.isCompletedExceptionally() && !FALLBACK.equals(answer.getNow(FALLBACK));
        if (!served) {
          world.runUntil(Duration.ofMillis(50), () -> false);
        }
      }
      if (!served && !world.hasViolation()) {
        world.reportViolation(Invariant.I6, process.name + " gets no value after recovery");
      }
    }
  }

  /** Checks that a waiter finds another process's value by polling if no notification arrives. */
  private void checkWithoutNotifications() {
    world.network.dropNotifications();
    // Wait out holdOff and the TTL, so that the next read misses and may store its result.
    world.runUntil(
        world.config().holdOff().plus(world.config().timeToLive()).plus(Duration.ofMillis(10)),
        () -> false);
    operations.changeRow();
    CompletableFuture<@Nullable String> first =
        operations.get(processes.get(0), processes.get(0).cache().options().alwaysFresh());
    world.runUntil(Duration.ofMillis(3), () -> false);
    Cache<String, String> cache = processes.get(1).cache();
    CompletableFuture<@Nullable String> second =
        operations.get(
            processes.get(1), cache.options().alwaysFresh().maxWait(Duration.ofSeconds(30)));
    if (!world.runUntil(Duration.ofSeconds(10), () -> first.isDone() && second.isDone())) {
      world.reportViolation(
          Invariant.I6,
          "without notifications, "
              + (first.isDone() ? "the waiter" : "the loader")
              + " is not answered");
    }
  }

  /** Checks that a refresh keeps the value's tags, and removes the value if it loads null. */
  private void checkReloads() {
    world.runUntil(Duration.ofSeconds(10), () -> false);
    Cache<String, String> cache = processes.get(0).cache();
    CallOptions<String, String> options = callOptions();
    if (world.values.isRowAbsent(world.oracle.version())) {
      operations.changeRow();
    }
    Supplier<@Nullable String> row =
        () -> world.values.newPutValue(world.oracle.version(), world.config(), options);
    CompletableFuture<Lookup<String>> left =
        cache
            .putAsync(KEY, row.get(), options)
            .thenCompose(stored -> cache.refresh(KEY, (key, context) -> row.get()))
            .thenCompose(kept -> cache.refresh(KEY, (key, context) -> null))
            .thenCompose(gone -> cache.lookupAsync(KEY));
    if (!world.runUntil(Duration.ofSeconds(10), left::isDone)) {
      world.reportViolation(Invariant.I6, "a refresh is not answered after recovery");
    } else if (left.join().value() != null) {
      world.reportViolation(
          Invariant.I15, "a reload found nothing and left " + left.join().value());
    }
  }

  private CallOptions<String, String> callOptions() {
    CallOptions<String, String> options = processes.get(0).cache().options();
    return world.settings.tagged ? options.tags(TAG) : options;
  }

  private void checkNoLeaks() {
    world.runUntil(Duration.ofMinutes(60), () -> false);
    for (CacheProcess process : processes) {
      if (process.machine.pendingTimers() > 0) {
        world.reportViolation(
            Invariant.I12,
            process.name + " has " + process.machine.pendingTimers() + " timers left");
      }
    }
    if (world.runningLoads() > 0) {
      world.reportViolation(Invariant.I12, world.runningLoads() + " loads left");
    }
    // Allow one open subscription per process if the cache has tags or a near cache.
    if (world.server.redis.subscriptionCount()
        > (world.settings.tagged || world.config().nearMaximum() > 0 ? PROCESSES : 0)) {
      world.reportViolation(
          Invariant.I12, world.server.redis.subscriptionCount() + " subscriptions left");
    }
    for (StoreKey key : world.server.redis.snapshot().keySet()) {
      if (key.toString().startsWith("pdk:{") || key.toString().startsWith("pdk:adopted:")) {
        world.reportViolation(Invariant.I12, "the lease record " + key + " is left");
      }
    }
  }

  private void checkLoads() {
    if (!world.plan.has(Kind.KILL)) {
      world.server.checkGranted(processes.stream().mapToInt(CacheProcess::leasedLoads).sum());
    }
  }
}
