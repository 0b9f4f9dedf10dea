/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static dev.paddock.simulation.mutation.Mutation.ENGINE;

import dev.paddock.simulation.plan.WorldType;
import java.util.List;

/** Deliberate bugs in how calls wait for a load limit's permit, and when they give up. */
final class PermitMutations {
  private static final String WAIT_POLICY_FILE = ENGINE + "cache/load/waiting/WaitPolicy.java";
  private static final String TIMEOUT_BALANCE_FILE = ENGINE + "cache/limit/TimeoutTracker.java";

  private PermitMutations() {}

  private static Mutation of(String name, String what, String file, String... fromAndTo) {
    return Mutation.of(name, what, file, WorldType.PERMITS, fromAndTo);
  }

  static List<Mutation> all() {
    return List.of(
        of(
            "permit-wait-never-ends",
            "a call waits for a permit although it would have timed out long ago",
            WAIT_POLICY_FILE,
            "timeoutTracker.hasOutlastedTimeouts(call.firstStartNanos(), 1)",
            "false"),
        of(
            "queued-callers-stay",
            "the callers of a process's own queued load never give up",
            ENGINE + "cache/load/LoadPermits.java",
            "context.responder().refuseFutilePermitWaits();",
            ""),
        of(
            "remote-callers-stay",
            "callers that wait for another process's queued load never give up",
            ENGINE + "cache/load/AcquireStage.java",
            "responder.refuseFutilePermitWaits();",
            ""),
        of(
            "one-timeout-ends-wait",
            "a single timeout ends the wait for a permit",
            WAIT_POLICY_FILE,
            "!timeoutTracker.hasRecentTimeouts(2)",
            "!timeoutTracker.hasRecentTimeouts(1)"),
        of(
            "caches-count-alone",
            "a cache ignores the timeouts of the other caches on its limit",
            WAIT_POLICY_FILE,
            "limiter.timeoutTracker.hasRecentTimeouts(2)",
            "false"),
        of(
            "shared-wait-too-short",
            "other caches' timeouts end a wait as soon as the cache's own",
            WAIT_POLICY_FILE,
            "SHARED_LIMIT_WAIT_FACTOR = 3;",
            "SHARED_LIMIT_WAIT_FACTOR = 1;"),
        of(
            "results-do-not-count",
            "rare timeouts add up, however many loads succeed between them",
            TIMEOUT_BALANCE_FILE,
            "timedOut ? share : -share",
            "timedOut ? share : 0"),
        of(
            "timeouts-never-lapse",
            "an idle process remembers an outage forever",
            TIMEOUT_BALANCE_FILE,
            "IDLE_EXPIRY_FACTOR = 10;",
            "IDLE_EXPIRY_FACTOR = 10_000;"),
        of(
            "old-timeouts-add-up",
            "one timeout revives an outage that has long ended",
            TIMEOUT_BALANCE_FILE,
            "isLastTimeoutRecent() ? netTimeouts : 0",
            "netTimeouts"),
        of(
            "healthy-keys-leave",
            "a key that has not timed out leaves the queue as soon as a slow one",
            WAIT_POLICY_FILE,
            "&& recentUnstored.isTimingOut(call.storeKey)",
            ""),
        of(
            "recovery-unnoticed",
            "calls give up long after their process has loaded a value again",
            TIMEOUT_BALANCE_FILE,
            "RECOVERY_EXPIRY_FACTOR = 2;",
            "RECOVERY_EXPIRY_FACTOR = 10;"),
        of(
            "permit-wait-too-short",
            "a healthy key does not wait for a permit while others time out",
            TIMEOUT_BALANCE_FILE,
            "env.nanoTime() - startNanos >= timeouts * lastTimeoutDurationNanos",
            "true"),
        of(
            "slow-keys-queue",
            "a key that has timed out queues as long as a healthy one",
            WAIT_POLICY_FILE,
            "timeoutTracker.hasRecentTimeouts(TimeoutTracker.MAX_NET_TIMEOUTS)",
            "false"),
        of(
            "other-arguments-queue",
            "a key that has timed out still queues for callers with other arguments",
            WAIT_POLICY_FILE,
            "&& recentUnstored.isTimingOut(call.storeKey)",
            "&& recentUnstored.sharableFailureFor(call) != null && recentUnstored.sharableFailureFor(call).exceptionFor(call.claimant()) != null"),
        of(
            "queue-any-arguments",
            "a caller that gets no permit takes a timeout with other arguments",
            ENGINE + "cache/load/waiting/FallbackHandler.java",
            "timeout.withExceptionForOthers(refusal)",
            "new Claim.Failure(timeout.blank(), null, null)"),
        of(
            "bypass-takes-no-permit",
            "a caller that bypasses its key ignores the load limit",
            ENGINE + "cache/load/LoadPermits.java",
            "this.limiter = cache.limiter();",
            "this.limiter = context.mode() == FlightMode.BYPASS ? null : cache.limiter();"));
  }
}
