/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.job;

import dev.paddock.Lease;
import dev.paddock.internal.job.CronJob;
import dev.paddock.internal.job.Firing;
import dev.paddock.internal.job.JobWatch;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Method;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

/** A bean's leased method that has a cron expression, and its watch once that has begun. */
public final class ScheduledJob {
  final String leasedName;
  final String name;
  final Supplier<@Nullable CronJob> declaration;
  volatile @Nullable JobWatch watch;
  private final Object bean;
  private final Method method;
  private final Supplier<@Nullable String> schedulerName;
  private final ScopedValue<Firing> catchUp = ScopedValue.newInstance();

  /**
   * The suppliers are called only if Spring schedules the method, because the placeholders of an
   * unused schedule may not resolve.
   *
   * @param declaration returns null if the job cannot be watched
   */
  public ScheduledJob(
      String leasedName,
      String name,
      Object bean,
      Method method,
      Supplier<@Nullable CronJob> declaration,
      Supplier<@Nullable String> schedulerName) {
    this.leasedName = leasedName;
    this.name = name;
    this.bean = bean;
    this.method = method;
    this.declaration = declaration;
    this.schedulerName = schedulerName;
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

  /** Notes that a call for a tick did not get its lock. */
  public void onSkipped() {
    JobWatch current = watch;
    if (current != null) {
      current.onSkipped();
    }
  }

  boolean belongsTo(String beanName) {
    return name.equals(beanName + "." + method.getName());
  }

  JobStatus status() {
    JobWatch current = watch;
    return new JobStatus(leasedName, name, current == null ? null : current.record());
  }

  /** Compares names, because a task does not reveal its method in any other way. */
  boolean isRunBy(ScheduledTask task) {
    String suffix = "." + method.getName();
    String runs = task.getTask().toString();
    // A reactive method's task has the proxy's class name.
    return task.getTask() instanceof CronTask
        && runs.endsWith(suffix)
        && (runs.equals(bean.getClass().getName() + suffix)
            || runs.equals(invocableMethod().getDeclaringClass().getName() + suffix));
  }

  private Method invocableMethod() {
    return AopUtils.selectInvocableMethod(method, bean.getClass());
  }

  /** Calls the method through its proxy, as its schedule would. */
  CompletableFuture<?> catchUpOn(TaskScheduler scheduler, Firing firing) {
    CompletableFuture<Boolean> returned = new CompletableFuture<>();
    Runnable call =
        new ScheduledMethodRunnable(
            bean, invocableMethod(), schedulerName.get(), () -> ObservationRegistry.NOOP) {
          @Override
          public void run() {
            try {
              ScopedValue.where(catchUp, firing).run(super::run);
            } finally {
              returned.complete(true);
            }
          }
        };
    var _ = scheduler.schedule(call, Instant.now());
    return returned;
  }
}
