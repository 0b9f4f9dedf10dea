/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.Lease;
import dev.paddock.internal.lock.DirectLeaseOps;
import dev.paddock.internal.lock.TickClaim;
import dev.paddock.simulation.lock.JobWorld.Instance;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Fires the job on a schedule, as the Spring module does, and checks that each tick runs at most
 * once (I53). A run does not count if Redis has failed its instance's request to record the tick.
 */
final class CronJobs {
  static final Duration PERIOD = Duration.ofSeconds(4);

  private record Firing(Instance instance, String recordName) {}

  private final JobWorld world;
  private final Set<Firing> fired = new HashSet<>();
  private final Set<Firing> unrecorded = new HashSet<>();
  private final Set<String> recordedRuns = new HashSet<>();

  CronJobs(JobWorld world) {
    this.world = world;
  }

  /** Fires the latest tick, however late, unless this instance has already done so. */
  CompletableFuture<?> fire(Instance instance, JobRules.Job job, Duration work) {
    long tick = world.scheduler.now() / PERIOD.toNanos();
    Firing firing = new Firing(instance, "tick" + tick);
    if (!fired.add(firing)) {
      return CompletableFuture.completedFuture(false);
    }
    TickClaim claim =
        new TickClaim(
            lockName -> firing.recordName(),
            () -> PERIOD.multipliedBy(tick + 1).minusNanos(world.scheduler.now()));
    return instance
        .lock()
        .tryAcquireAsync(LeaseServers.LOCK_NAME, job.options)
        .thenCompose(lease ->
            lease.isPresent()
                ? claim.claim(lease.get())
                : CompletableFuture.completedFuture(Optional.<Lease>empty()))
        .thenCompose(lease ->
            lease.isPresent()
                ? run(firing, claim, job, lease.get(), work)
                : CompletableFuture.completedFuture(false));
  }

  private CompletionStage<Boolean> run(
      Firing firing, TickClaim claim, JobRules.Job job, Lease lease, Duration work) {
    if (!unrecorded.contains(firing) && !recordedRuns.add(firing.recordName())) {
      world.reportViolation(Invariant.I53, firing.recordName() + " runs a second time");
    }
    DirectLeaseOps.keepOthersOutUntilReleased(lease);
    return world
        .run(job, lease, work)
        .thenCompose(done -> lease.releaseAfter(claim.holdInPlaceOfRecord()))
        .thenApply(outcome -> true);
  }

  void onAcquireFailed(Instance instance, String lockName) {
    unrecorded.add(new Firing(instance, lockName));
  }
}
