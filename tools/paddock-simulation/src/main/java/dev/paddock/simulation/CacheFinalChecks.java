/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.CacheSettings.FALLBACK;
import static dev.paddock.simulation.CacheSettings.TAG;
import static dev.paddock.simulation.CacheWorld.KEY;
import static dev.paddock.simulation.CacheWorld.PROCESSES;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.Lookup;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The end of a cache simulation. Once the faults have stopped, every process must get the current
 * value, and nothing may be left behind.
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
    if (!world.within(
        longest, () -> world.runningLoads() == 0 && world.allOpen() && operations.allAnswered())) {
      operations.checkAllAnswered();
      if (!world.isOver()) {
        world.violate(
            Invariant.I6,
            "after recovery: loads " + world.runningLoads() + ", open " + world.allOpen());
      }
      return;
    }
    for (CacheProcess process : processes) {
      process.opened().setEnabled(true);
    }
    checkServed();
    if (!world.isOver()) {
      checkWithoutHints();
    }
    if (!world.isOver()) {
      checkReloads();
    }
    if (!world.isOver() && FailSafeRule.appliesTo(processes.get(0).opened())) {
      FailSafeRule.check(
          world, world.values, world.truth.version(), processes.get(0).opened(), KEY, tagging());
    }
    if (!world.isOver()) {
      checkAtRest();
    }
    if (!world.isOver()) {
      checkLoads();
    }
  }

  private Duration longestLease() {
    return world.config().leaseMeasured() ? world.config().leaseCap() : world.config().leaseTime();
  }

  /** Checks that an invalidation succeeds, and that every process then reads the current value. */
  private void checkServed() {
    operations.change();
    Truth.Begun begun = world.truth.begin();
    boolean[] invalidated = {false};
    CacheProcess first = processes.get(0);
    CacheCall call = operations.begin(first, "last invalidate");
    first
        .opened()
        .invalidateAsync(KEY)
        .whenComplete(
            (nothing, error) -> {
              call.onAnswer(null, error);
              invalidated[0] = error == null;
              if (error == null) {
                first.returned(begun, false);
              }
            });
    if (!world.within(Duration.ofSeconds(5), () -> !call.isPending())) {
      world.violate(Invariant.I6, "the last invalidate was not answered");
      return;
    }
    if (!invalidated[0]) {
      world.violate(Invariant.I6, "an invalidate failed after recovery");
      return;
    }
    for (CacheProcess process : processes) {
      // Allow time for a dead holder's lease, a failure backoff and a hold-off to expire.
      long end =
          world.clockwork.now()
              + longestLease()
                  .plus(world.config().coolDown())
                  .plus(world.config().holdOff())
                  .plus(Duration.ofSeconds(4))
                  .toNanos();
      boolean served = false;
      while (!served && !world.isOver() && world.clockwork.now() < end) {
        CompletableFuture<@Nullable String> answer =
            operations.get(process, process.opened().options());
        if (!world.within(Duration.ofSeconds(30), answer::isDone)) {
          break;
        }
        served = !answer.isCompletedExceptionally() && !FALLBACK.equals(answer.getNow(FALLBACK));
        if (!served) {
          world.within(Duration.ofMillis(50), () -> false);
        }
      }
      if (!served && !world.isOver()) {
        world.violate(Invariant.I6, process.name + " gets no value after recovery");
      }
    }
  }

  /** Checks that a waiter finds another process's value by polling if no notification arrives. */
  private void checkWithoutHints() {
    world.network.dropHints();
    // Wait until the previous invalidation's hold-off and the cached value have expired.
    world.within(
        world.config().holdOff().plus(world.config().timeToLive()).plus(Duration.ofMillis(10)),
        () -> false);
    operations.change();
    CompletableFuture<@Nullable String> first =
        operations.get(processes.get(0), processes.get(0).opened().options().alwaysFresh());
    world.within(Duration.ofMillis(3), () -> false);
    Cache<String, String> cache = processes.get(1).opened();
    CompletableFuture<@Nullable String> second =
        operations.get(
            processes.get(1), cache.options().alwaysFresh().maxWait(Duration.ofSeconds(30)));
    if (!world.within(Duration.ofSeconds(10), () -> first.isDone() && second.isDone())) {
      world.violate(
          Invariant.I6,
          "without notifications, "
              + (first.isDone() ? "the waiter" : "the loader")
              + " is not answered");
    }
  }

  /** Checks that a refresh keeps the value's tags, and removes the value if it loads null. */
  private void checkReloads() {
    world.within(Duration.ofSeconds(10), () -> false);
    Cache<String, String> cache = processes.get(0).opened();
    CallOptions<String, String> options = tagging();
    if (world.values.isAbsent(world.truth.version())) {
      operations.change();
    }
    Supplier<@Nullable String> row =
        () -> world.values.put(world.truth.version(), world.config(), options);
    CompletableFuture<Lookup<String>> left =
        cache
            .putAsync(KEY, row.get(), options)
            .thenCompose(stored -> cache.refresh(KEY, (key, context) -> row.get()))
            .thenCompose(kept -> cache.refresh(KEY, (key, context) -> null))
            .thenCompose(gone -> cache.lookupAsync(KEY));
    if (!world.within(Duration.ofSeconds(10), left::isDone)) {
      world.violate(Invariant.I6, "a refresh is not answered after recovery");
    } else if (left.join().value() != null) {
      world.violate(Invariant.I15, "a reload found nothing and left " + left.join().value());
    }
  }

  /** Returns the default call options, with the tag if this run uses tags. */
  private CallOptions<String, String> tagging() {
    CallOptions<String, String> options = processes.get(0).opened().options();
    return world.settings.tagged ? options.tags(TAG) : options;
  }

  private void checkAtRest() {
    world.within(Duration.ofMinutes(60), () -> false);
    for (CacheProcess process : processes) {
      if (process.machine.pendingTimers() > 0) {
        world.violate(
            Invariant.I12,
            process.name + " has " + process.machine.pendingTimers() + " timers left");
      }
    }
    if (world.runningLoads() > 0) {
      world.violate(Invariant.I12, world.runningLoads() + " loads left");
    }
    // With tags or a near cache, each process keeps one subscription open.
    if (world.server.redis.subscriptionCount()
        > (world.settings.tagged || world.config().nearMaximum() > 0 ? PROCESSES : 0)) {
      world.violate(Invariant.I12, world.server.redis.subscriptionCount() + " subscriptions left");
    }
    for (StoreKey key : world.server.redis.snapshot().keySet()) {
      if (key.toString().startsWith("pdk:{") || key.toString().startsWith("pdk:adopted:")) {
        world.violate(Invariant.I12, "the lease record " + key + " is left");
      }
    }
  }

  private void checkLoads() {
    if (!world.plan.has(Kind.KILL)) {
      world.server.checkGranted(processes.stream().mapToInt(CacheProcess::leasedLoads).sum());
    }
  }
}
