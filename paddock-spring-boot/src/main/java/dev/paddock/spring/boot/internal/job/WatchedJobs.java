/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.job;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The cron jobs that this application watches. Thread-safe. */
public final class WatchedJobs {
  /** Returns the jobs, sorted by {@link JobStatus#job}. Sends no command. */
  public List<JobStatus> statuses() {
    return List.of();
  }

  /** Calls the listener once for each job, now or when its watch begins, with its live status. */
  public void forEachJob(Consumer<Supplier<JobStatus>> listener) {}
}
