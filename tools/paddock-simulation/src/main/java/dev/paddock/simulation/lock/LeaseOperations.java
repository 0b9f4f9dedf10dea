/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static dev.paddock.simulation.lock.LeaseServers.LOCK_NAME;
import static dev.paddock.simulation.lock.LeaseServers.MAX_LEASE_TIME;

import dev.paddock.Lease;
import dev.paddock.LeaseOptions;
import dev.paddock.simulation.lock.LeaseHistory.Attempt;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Performs the lock operations of a plan: acquire, write to the register, extend and release. */
@SuppressWarnings("FutureReturnValueIgnored") // Callbacks check the results.
final class LeaseOperations {
  private final World world;
  private final LeaseHistory history;
  private final FencedRegister register;

  LeaseOperations(World world, LeaseHistory history, FencedRegister register) {
    this.world = world;
    this.history = history;
    this.register = register;
  }

  /** Runs one step of the plan, unless the process is still starting or is frozen. */
  void run(LeaseProcess process, Step step) {
    if (!process.isOpen() || process.machine.isFrozen()) {
      return;
    }
    if (step.kind() == Kind.READ_REGISTER) {
      register.read(process);
      return;
    }
    boolean wellBehaved = step.kind() == Kind.RUN;
    LeaseOptions options = options(step);
    world.trace.add(
        process.name,
        process.machine,
        () ->
            "acquires for "
                + options.leaseTime().toMillis()
                + " ms, waiting "
                + options.waitTime().toMillis()
                + ", holding at least "
                + options.holdAtLeast().toMillis()
                + (options.holdTimeMax() == null ? "" : ", renewed"));
    acquire(process, options)
        .thenAccept(
            lease -> lease.ifPresent(held -> scheduleHolderActions(process, held, wellBehaved)));
  }

  private LeaseOptions options(Step step) {
    LeaseOptions options =
        LeaseOptions.defaults()
            .leaseTime(Duration.ofMillis(100 + step.amount()))
            .waitTime(
                step.amount() % 3 == 0
                    ? Duration.ZERO
                    : Duration.ofMillis(world.random.nextInt(1, 1_500)));
    if (step.amount() % 5 == 0) {
      options = options.holdAtLeast(Duration.ofMillis(world.random.nextInt(1, 1_500)));
    }
    return step.amount() % 2 == 0 ? options.renewFor(Duration.ofSeconds(3)) : options;
  }

  /** Schedules work under a lease. A badly behaved holder may write long after the lease ends. */
  private void scheduleHolderActions(LeaseProcess process, Lease lease, boolean wellBehaved) {
    int writes = world.random.nextInt(3);
    for (int i = 0; i < writes; i++) {
      long delay = Duration.ofMillis(world.random.nextInt(1, wellBehaved ? 60 : 2_500)).toNanos();
      process.schedule(delay, () -> register.write(process, lease));
    }
    if (wellBehaved || world.random.nextInt(4) > 0) {
      long delay = Duration.ofMillis(world.random.nextInt(1, wellBehaved ? 100 : 1_500)).toNanos();
      // Sometimes delay the release, from less than a round trip to more than the longest lease.
      long holdMillis =
          world.random.nextInt(8) == 0 ? (long) Math.pow(3_000, world.random.nextDouble()) : 0;
      process.schedule(delay, () -> release(process, lease, Duration.ofMillis(holdMillis)));
    } else if (world.random.nextBoolean()) {
      process.schedule(
          Duration.ofMillis(world.random.nextInt(1, 300)).toNanos(),
          () -> {
            var _ = lease.extendAsync();
          });
    }
  }

  void release(LeaseProcess process, Lease lease, Duration delay) {
    var onResult = history.beginRelease(lease, delay);
    world.trace.add(
        process.name,
        process.machine,
        () -> "releases " + lease.fencingToken() + " after " + delay.toMillis() + " ms");
    lease.releaseAfter(delay).whenComplete(onResult);
  }

  /** Acquires with a long wait. The future completes only if the lease is granted. */
  CompletableFuture<Lease> acquireWithLongWait(LeaseProcess process) {
    LeaseOptions options =
        LeaseOptions.defaults()
            .leaseTime(Duration.ofSeconds(1))
            .waitTime(MAX_LEASE_TIME.multipliedBy(3));
    CompletableFuture<Lease> granted = new CompletableFuture<>();
    acquire(process, options).thenAccept(lease -> lease.ifPresent(granted::complete));
    return granted;
  }

  /** Tries once to acquire the lock. Renews the lease, so it outlasts other processes' attempts. */
  CompletableFuture<Optional<Lease>> acquireWithoutWaiting(LeaseProcess process) {
    return acquire(process, LeaseOptions.defaults().leaseTime(MAX_LEASE_TIME).renewUntilReleased());
  }

  private CompletableFuture<Optional<Lease>> acquire(LeaseProcess process, LeaseOptions options) {
    Attempt attempt = history.begin(process, options);
    return process.lock().tryAcquireAsync(LOCK_NAME, options).whenComplete(attempt::onAnswer);
  }
}
