/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks that Redis keeps a running job's lock through an outage (I51), and otherwise frees it on
 * time (I52). These rules see only which requests succeed, and never read the stored fields.
 *
 * <p>A job is remembered from its first renewal, and for ten lease times beyond the end of its
 * lease. A rival's request reveals an outage if the server has restarted since that renewal, or if
 * an operation of the rival has failed within 30 seconds. The first such request after the end of
 * the lease is refused, and gives the job one more lease time.
 */
final class RetentionRules {
  private static final Duration RECENT_FAILURE = Duration.ofSeconds(30);

  /** A job must send its first renewal within 250 ms. */
  private static final Duration FIRST_RENEWAL_OVERDUE = Duration.ofMillis(251);

  /** The lock's last holder, until it releases the lock. Times are on the server's clock. */
  private final class Holder {
    final String owner;
    long endMillis;
    long restartsAtRenewal;
    JobRules.@Nullable Job rememberedJob;
    boolean hadCountdown;

    /** Whether only a minimum hold keeps the lease, which can then no longer be renewed. */
    boolean finished;

    Holder(String owner, long endMillis) {
      this.owner = owner;
      this.endMillis = endMillis;
    }

    long countdownMillis() {
      return rememberedJob == null ? 0 : rememberedJob.options.leaseTime().toMillis();
    }

    boolean isRememberedAt(long nowMillis) {
      return rememberedJob != null
          && nowMillis <= endMillis + LeaseRules.RETAINED_LEASE_TIMES * countdownMillis();
    }

    /** Returns whether the job is still running, and has certainly asked to be remembered. */
    boolean isProtected() {
      return rememberedJob != null
          && rememberedJob.isRunning()
          && !renewedBeforeStart.contains(owner);
    }
  }

  private final World world;
  private final JobRules jobRules;
  private final Map<String, JobRules.Job> keptJobsByOwner = new HashMap<>();
  private final Map<Machine, Long> lastFailureNanos = new HashMap<>();
  private final Set<String> ownersThatSawOutage = new HashSet<>();
  private final Set<String> renewedOwners = new HashSet<>();

  /** Owners for which a renewal may have been sent before the job began, and so be a plain one. */
  private final Set<String> renewedBeforeStart = new HashSet<>();

  private @Nullable Holder holder;

  RetentionRules(World world, JobRules jobRules) {
    this.world = world;
    this.jobRules = jobRules;
  }

  void onFailure(Machine machine) {
    lastFailureNanos.put(machine, machine.nanoTime());
  }

  /** Notes a request of this version. An older version's request reports no outage. */
  void onAcquireSent(Machine machine, String owner) {
    Long failed = lastFailureNanos.get(machine);
    if (failed != null && machine.nanoTime() - failed < RECENT_FAILURE.toNanos()) {
      ownersThatSawOutage.add(owner);
    }
  }

  void onRenewalSent(String owner) {
    renewedOwners.add(owner);
    jobRules.onRenewalSent(owner);
  }

  void onJobStart(String owner, JobRules.Job job) {
    if (job.makesWay) {
      return;
    }
    keptJobsByOwner.put(owner, job);
    if (renewedOwners.contains(owner)) {
      renewedBeforeStart.add(owner);
    }
    job.machine.schedule(
        () -> {
          if (job.isRunning() && !renewedOwners.contains(owner)) {
            world.reportViolation(Invariant.I51, "a running job has not asked to be remembered");
          }
        },
        FIRST_RENEWAL_OVERDUE.toNanos());
  }

  /** Checks a request on the job's lock that the server has executed without an error. */
  void afterRequest(RedisRequest request, List<String> reply, long nowMillis) {
    String owner = RedisText.arg(request, 0);
    Holder last = holder;
    switch (RedisText.name(request) + " " + reply.get(0)) {
      case "LEASE_ACQUIRE GRANTED" -> {
        if (last != null && !reply.contains("HANDED_OVER")) {
          checkTakeover(last, owner, nowMillis);
        }
        holder = new Holder(owner, nowMillis + millisOf(request));
      }
      case "LEASE_ACQUIRE HELD" -> checkRefusal(last, owner, nowMillis);
      case "LEASE_EXTEND EXTENDED" -> {
        if (last != null) {
          last.endMillis = Math.max(last.endMillis, nowMillis + millisOf(request));
          last.restartsAtRenewal = restarts();
          last.rememberedJob = keptJobsByOwner.get(owner);
          last.hadCountdown = false;
        }
      }
      case "LEASE_EXTEND LOST" -> {
        if (last != null && last.owner.equals(owner) && !last.finished) {
          checkForgotten(last, nowMillis);
          holder = null;
        }
      }
      case "LEASE_EXPIRE RELEASED" -> {
        if (last != null) {
          last.endMillis = nowMillis + millisOf(request);
          last.rememberedJob = null;
          last.finished = true;
        }
      }
      case "LEASE_RELEASE RELEASED" -> holder = null;
      default -> {}
    }
  }

  private void checkTakeover(Holder last, String rival, long nowMillis) {
    jobRules.onLockFreed(last.owner);
    if (nowMillis < last.endMillis) {
      world.reportViolation(
          last.hadCountdown ? Invariant.I51 : Invariant.I1,
          "the lock was taken " + (last.endMillis - nowMillis) + " ms early");
    } else if (last.isProtected() && isOwedCountdown(last, rival, nowMillis)) {
      world.reportViolation(Invariant.I51, "a rival took a running job's lock after an outage");
    }
  }

  private void checkRefusal(@Nullable Holder last, String rival, long nowMillis) {
    if (last != null && nowMillis <= last.endMillis) {
      return;
    }
    if (last != null && isOwedCountdown(last, rival, nowMillis)) {
      last.endMillis = nowMillis + last.countdownMillis();
      last.hadCountdown = true;
    } else {
      world.reportViolation(Invariant.I52, "a request was refused although the lease has ended");
    }
  }

  private void checkForgotten(Holder last, long nowMillis) {
    if (last.isProtected() && last.isRememberedAt(nowMillis)) {
      world.reportViolation(Invariant.I51, "Redis has forgotten a running job");
    }
  }

  private boolean isOwedCountdown(Holder last, String rival, long nowMillis) {
    return last.isRememberedAt(nowMillis)
        && !last.hadCountdown
        && (last.restartsAtRenewal != restarts() || ownersThatSawOutage.contains(rival));
  }

  private long restarts() {
    return world.faultCounts.getOrDefault(Kind.RESTART, 0L);
  }

  private static long millisOf(RedisRequest request) {
    return Long.parseLong(RedisText.arg(request, 1));
  }
}
