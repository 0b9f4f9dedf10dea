/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.lock.JobStore;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * What the watches of one application share, so that many jobs cause neither bursts of commands nor
 * a flood of warnings. Thread-safe.
 */
public final class JobWatchGroup {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /** The time between the checks of two jobs, until they fill the interval. */
  private static final Duration SPACING = Duration.ofMillis(100);

  final JobStore store;

  /** The watches whose last command failed. An outage lasts until there is none. */
  private final Set<JobWatch> failing = new HashSet<>();

  private long started;

  public JobWatchGroup(JobStore store) {
    this.store = store;
  }

  /** Returns the delay of a new watch's first check, which its later checks keep. */
  synchronized Duration nextOffset() {
    return SPACING.multipliedBy(started++ % JobWatch.INTERVAL.dividedBy(SPACING));
  }

  void noteFailure(JobWatch watch, CronJob job, Throwable error) {
    boolean beginsOutage;
    synchronized (this) {
      beginsOutage = failing.isEmpty();
      failing.add(watch);
    }
    if (beginsOutage) {
      warn(
          job
              + " still runs, but its record cannot be kept up. This is not logged for other jobs"
              + " until the store works again: "
              + FutureErrors.unwrap(error));
    }
  }

  /** Notes that a watch has reached the store, or has stopped. */
  synchronized void clearFailure(JobWatch watch) {
    failing.remove(watch);
  }

  void warn(String message) {
    store.executor().execute(() -> LOGGER.log(System.Logger.Level.WARNING, message));
  }
}
