/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.Lease;
import dev.paddock.LeaseOptions;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.World;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Checks that no job starts beside another whose process could have kept the lock (I49), and that
 * no other lock is renewed.
 *
 * <p>A running job may lose its lock in the store only after {@code renewFor}, or if its process
 * was still sending renewals that did not arrive. Time in which the process was frozen does not
 * count. A job with {@code interruptOnLoss} or {@code renewUntilReleased} must instead make way as
 * soon as its lease is lost.
 */
final class JobRules {
  private final World world;
  private final Map<String, Job> jobsByOwner = new LinkedHashMap<>();

  JobRules(World world) {
    this.world = world;
  }

  /** One call that runs a job if it gets the lock. */
  final class Job {
    final Machine machine;
    final LeaseOptions options;
    final boolean makesWay;
    private final long calledNanos = world.scheduler.now();
    private long lastSentNanos;
    private long startedNanos;
    private boolean lost;
    private boolean ended;
    private boolean gaveUpLock;

    Job(Machine machine, LeaseOptions options, boolean makesWay) {
      this.machine = machine;
      this.options = options;
      this.makesWay = makesWay;
    }

    void onStart(Lease lease) {
      for (Job other : jobsByOwner.values()) {
        if (other.isRunning() && other.gaveUpLock) {
          world.reportViolation(
              Invariant.I49, lease.fencingToken() + " starts beside a job that gave up its lock");
        }
      }
      startedNanos = unfrozenNanos();
      lastSentNanos = startedNanos;
      jobsByOwner.put(lease.uniqueId(), this);
      lease.onLost(() -> lost = true);
    }

    void onEnd() {
      ended = true;
    }

    boolean isRunning() {
      return !ended && !machine.isDead();
    }

    private long unfrozenNanos() {
      return world.scheduler.now() - machine.totalFrozenNanos();
    }

    private long renewForNanos() {
      return requireNonNull(options.holdTimeMax()).toNanos();
    }
  }

  void onRenewalSent(String owner) {
    Job job = jobsByOwner.get(owner);
    if (job == null) {
      return;
    }
    job.lastSentNanos = job.unfrozenNanos();
    // Allow for a slow clock.
    boolean overdue = (job.lastSentNanos - job.startedNanos) * 0.99 > job.renewForNanos();
    if (job.ended || overdue || (job.makesWay && job.lost)) {
      world.reportViolation(Invariant.I49, "a lock is renewed although its job must make way");
    }
  }

  void onLockFreed(String owner) {
    Job job = jobsByOwner.get(owner);
    if (job == null || job.makesWay || !job.isRunning()) {
      return;
    }
    Duration longestPause = job.options.leaseTime().plus(JobWorld.COMMAND_TIMEOUT);
    job.gaveUpLock =
        world.scheduler.now() - job.calledNanos < job.renewForNanos()
            && job.unfrozenNanos() - job.lastSentNanos > longestPause.toNanos();
  }
}
