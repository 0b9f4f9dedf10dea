/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOutcome;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** The meters of the locks that share a {@code lease} tag. */
final class LeaseMeters {
  private static final String[] STORE_OPERATIONS = {
    "acquire", "extend", "release", MeterFactory.OTHER_TAG_VALUE
  };

  private final Timer acquiredWaitTime;
  private final Timer refusedWaitTime;
  private final AtomicInteger activeLeases = new AtomicInteger();
  private final Map<LeaseOutcome, Timer> holdTimeByOutcome;
  private final Timer leaseTimeLeftAtEnd;
  private final Counter extensionCount;
  private final Map<LeaseEvent.LossReason, Counter> lossesByReason;
  private final Map<String, Counter> failuresByOperation;
  private final Map<String, Counter> unknownOutcomesByOperation;
  private final Counter cleanupsThatReleased;
  private final Counter cleanupsThatFoundNoLease;
  private final Counter cleanupsWithUnknownOutcome;

  LeaseMeters(MeterFactory meters) {
    String wait = "paddock.lease.wait";
    String aboutWait = "How long callers asked and waited for a lease, by outcome";
    acquiredWaitTime = meters.timer(wait, aboutWait, "outcome", "acquired");
    refusedWaitTime = meters.timer(wait, aboutWait, "outcome", "refused");
    meters.registerGauge("paddock.lease.active", "Leases held by this process", activeLeases);
    holdTimeByOutcome =
        MeterFactory.createPerConstant(
            LeaseOutcome.class,
            outcome ->
                meters.timer(
                    "paddock.lease.held", "How long leases were held", "outcome", outcome));
    leaseTimeLeftAtEnd =
        meters.timer(
            "paddock.lease.margin", "Validity remaining when leases were released; 0 if expired");
    extensionCount = meters.counter("paddock.lease.extended", "Extensions of leases");
    lossesByReason =
        MeterFactory.createPerConstant(
            LeaseEvent.LossReason.class,
            reason ->
                meters.counter(
                    "paddock.lease.lost", "Leases lost while they were held", "reason", reason));
    String failed = "paddock.lease.store.failed";
    String aboutFailed = "Operations that failed, or had no answer in time (unknown)";
    MeterFactory surelyFailed = meters.withTag("outcome", "failed");
    MeterFactory perhapsDone = meters.withTag("outcome", "unknown");
    failuresByOperation =
        MeterFactory.createPerName(
            STORE_OPERATIONS, op -> surelyFailed.counter(failed, aboutFailed, "operation", op));
    unknownOutcomesByOperation =
        MeterFactory.createPerName(
            STORE_OPERATIONS, op -> perhapsDone.counter(failed, aboutFailed, "operation", op));
    String cleaned = "paddock.lease.cleaned.up";
    String aboutCleaned = "Releases retried after an unknown outcome, by result";
    cleanupsThatReleased = meters.counter(cleaned, aboutCleaned, "outcome", "released");
    cleanupsThatFoundNoLease = meters.counter(cleaned, aboutCleaned, "outcome", "nothing");
    cleanupsWithUnknownOutcome = meters.counter(cleaned, aboutCleaned, "outcome", "unknown");
  }

  void count(LeaseEvent event) {
    if (event instanceof LeaseEvent.Acquired acquired) {
      activeLeases.incrementAndGet();
      acquiredWaitTime.record(acquired.waited());
    } else if (event instanceof LeaseEvent.Refused refused) {
      refusedWaitTime.record(refused.waited());
    } else if (event instanceof LeaseEvent.Extended) {
      extensionCount.increment();
    } else if (event instanceof LeaseEvent.Lost loss) {
      MeterFactory.meterFor(lossesByReason, loss.reason()).increment();
    } else if (event instanceof LeaseEvent.Ended ended) {
      activeLeases.decrementAndGet();
      MeterFactory.meterFor(holdTimeByOutcome, ended.outcome()).record(ended.held());
      leaseTimeLeftAtEnd.record(MeterFactory.atLeastZero(ended.margin()));
    } else if (event instanceof LeaseEvent.StoreFailed failed) {
      MeterFactory.meterForNameOrOther(
              failed.error().mayHaveHappened() ? unknownOutcomesByOperation : failuresByOperation,
              failed.operation())
          .increment();
    } else if (event instanceof LeaseEvent.CleanedUp cleaned) {
      Boolean released = cleaned.released();
      if (released == null) {
        cleanupsWithUnknownOutcome.increment();
      } else {
        (released ? cleanupsThatReleased : cleanupsThatFoundNoLease).increment();
      }
    }
  }
}
