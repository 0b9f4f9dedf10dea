/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.job;

import dev.paddock.Lease;
import dev.paddock.internal.lock.job.CronJob;
import dev.paddock.internal.lock.job.Firing;
import dev.paddock.internal.lock.job.JobWatch;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A bean's leased method that has a cron expression, and its watch once that has begun. */
public final class ScheduledJob {
  final String leasedName;
  final String name;
  final CronTasks tasks;
  final Function<List<CronTasks.Schedule>, @Nullable CronJob> declaration;
  volatile @Nullable JobWatch watch;
  private final ScopedValue<Firing> catchUp = ScopedValue.newInstance();

  /** The declaration returns null if the job cannot be watched. */
  public ScheduledJob(
      String leasedName,
      String name,
      CronTasks tasks,
      Function<List<CronTasks.Schedule>, @Nullable CronJob> declaration) {
    this.leasedName = leasedName;
    this.name = name;
    this.tasks = tasks;
    this.declaration = declaration;
  }

  /** Returns the catch-up for which this thread is calling the method, if any. */
  public @Nullable Firing currentCatchUp() {
    return catchUp.isBound() ? catchUp.get() : null;
  }

  /** Records a run that has got its lock. Returns null if the job is not watched. */
  public JobWatch.@Nullable Run begin(Lease lease, @Nullable Firing firing) {
    if (firing != null && firing.isCatchUp()) {
      Logs.of(Leased.class).info("The job " + name + " catches up on its tick at " + firing.tick());
    }
    JobWatch current = watch;
    return current == null ? null : current.begin(lease, firing);
  }

  boolean belongsTo(String beanName) {
    return name.substring(0, name.lastIndexOf('.')).equals(beanName);
  }

  JobStatus status() {
    JobWatch current = watch;
    return new JobStatus(leasedName, name, current == null ? null : current.record());
  }

  /** Runs Spring's own task for the job, and completes once that has returned. */
  CompletableFuture<?> catchUp(Firing firing) {
    CompletableFuture<Boolean> returned = new CompletableFuture<>();
    boolean queued =
        tasks.runNow(task -> {
          try {
            ScopedValue.where(catchUp, firing).run(task);
          } finally {
            returned.complete(true);
          }
        });
    return queued ? returned : CompletableFuture.completedFuture(false);
  }
}
