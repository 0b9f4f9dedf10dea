/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import java.time.Duration;
import java.time.Instant;
import java.util.function.UnaryOperator;

/**
 * What an application has declared about one cron job.
 *
 * @param name the job's {@code bean.method}
 * @param schedule describes the ticks, with the same text on all instances that have the same ticks
 * @param nextTick returns the first tick after a time
 * @param tickLease maps a tick's text to the name of the lease with which a run claims it
 * @param catchUpWithin zero if the job does not catch up
 */
public record CronJob(
    String lock,
    String name,
    String schedule,
    UnaryOperator<Instant> nextTick,
    UnaryOperator<String> tickLease,
    Duration waitTime,
    Duration minimumHold,
    Duration catchUpWithin) {

  /** How late a run may start, beyond its wait time, before its tick counts as missed. */
  private static final Duration GRACE = Duration.ofMinutes(2);

  /** Allows for a tick that is skipped while the lock is being released. */
  private static final Duration RELEASE_TIME = Duration.ofSeconds(2);

  /** Returns the first tick that can run if the job is busy, or not scheduled, until this time. */
  Instant firstTickFreeAfter(Instant busyUntil) {
    return nextTick.apply(busyUntil.plus(RELEASE_TIME));
  }

  /** Returns the time up to which ticks are missed by {@code now}, unless a run has begun. */
  Instant missedUpTo(Instant now) {
    return now.minus(GRACE).minus(waitTime);
  }

  /** Returns the latest tick after {@code floor} and not after {@code limit}, or else the floor. */
  Instant latestTick(Instant floor, Instant limit) {
    // Search backwards, because a frequent job may have millions of ticks since the floor.
    Instant latest = floor;
    Instant from = limit;
    for (long seconds = 1; latest.equals(floor) && from.isAfter(floor); seconds *= 2) {
      from = later(floor, limit.minusSeconds(seconds));
      for (Instant t = nextTick.apply(from); !t.isAfter(limit); t = nextTick.apply(t)) {
        latest = t;
      }
    }
    return latest;
  }

  static Instant later(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }

  @Override
  public String toString() {
    return "The job " + name + " with the lock \"" + lock + "\"";
  }
}
