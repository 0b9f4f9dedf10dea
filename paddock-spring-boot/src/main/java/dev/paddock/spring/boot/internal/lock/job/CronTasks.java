/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.job;

import dev.paddock.internal.lock.job.JobWatch.Timer;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.SpringInternals;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.TaskSchedulerRouter;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * The tasks that Spring has made from one method's cron expressions. Ticks come from them, because
 * the annotation can resolve differently each time, and may leave the zone open. Thread-safe.
 */
public final class CronTasks {
  /** Allows for a wall clock that has been corrected since a timer was set. */
  private static final Duration TIMER_ERROR = Duration.ofMinutes(1);

  /** A task's expression, and the zone in which Spring reads it. */
  public record Schedule(CronExpression cron, ZoneId zone) {
    boolean hasTickNear(Instant time) {
      ZonedDateTime tick = cron.next(time.minus(TIMER_ERROR).atZone(zone));
      return tick != null && tick.toInstant().isBefore(time.plus(TIMER_ERROR));
    }
  }

  /** A task. Its scheduler is null until Spring has asked the application's configurers. */
  private record Found(ScheduledTask scheduled, @Nullable TaskScheduler scheduler) {
    CronTask task() {
      return (CronTask) scheduled.getTask();
    }

    /** Returns false for a date such as February 30, for which Spring sets no timer. */
    boolean everFires() {
      return task().getTrigger().nextExecution(new SimpleTriggerContext()) != null;
    }
  }

  private record Reading(List<Found> tasks, List<Schedule> schedules) {}

  private final ConfigurableListableBeanFactory beans;
  private final Object bean;
  private final String methodName;
  private final Supplier<List<ScheduledAnnotationBeanPostProcessor>> owners;

  /** Kept because a scheduler's zone needs a bean lookup, which fails during the shutdown. */
  private volatile Reading lastReading = new Reading(List.of(), List.of());

  public CronTasks(ConfigurableListableBeanFactory beans, Object bean, String methodName) {
    this.beans = beans;
    this.bean = bean;
    this.methodName = methodName;
    this.owners =
        Beans.memoize(
            () -> Beans.existingSingletons(beans, ScheduledAnnotationBeanPostProcessor.class));
  }

  boolean isSchedulingEnabled() {
    return !owners.get().isEmpty();
  }

  /** Looks each time, because an application can have a bean's tasks removed and made anew. */
  private List<Found> find() {
    return owners.get().stream()
        .flatMap(owner ->
            SpringInternals.cronTasks(owner, bean).stream()
                .filter(each -> each.toString().endsWith("." + methodName))
                .map(each -> new Found(each, SpringInternals.taskScheduler(owner))))
        .toList();
  }

  /** Returns the schedules, which are none if the job is switched off or has no known task. */
  public List<Schedule> schedules() {
    List<Found> tasks = find();
    Reading reading = lastReading;
    if (!reading.tasks().equals(tasks)) {
      reading = new Reading(tasks, tasks.stream().map(this::scheduleOf).toList());
      lastReading = reading;
    }
    return reading.schedules();
  }

  private Schedule scheduleOf(Found found) {
    return new Schedule(CronExpression.parse(found.task().getExpression()), zoneOf(found));
  }

  private ZoneId zoneOf(Found found) {
    ZoneId zone = SpringInternals.zone(found.task().getTrigger());
    if (zone != null) {
      return zone;
    }
    TaskScheduler scheduler = found.scheduler();
    try {
      return scheduler == null || scheduler instanceof TaskSchedulerRouter
          ? new ZoneRouter().zoneOf(found.task().getRunnable())
          : scheduler.getClock().getZone();
    } catch (RuntimeException mockOrMissing) {
      // If this guess is wrong, the timer shows it.
      return ZoneId.systemDefault();
    }
  }

  /** Spring's own router does not reveal the clock of the scheduler that it chooses. */
  private final class ZoneRouter extends TaskSchedulerRouter {
    ZoneId zoneOf(Runnable task) {
      setBeanFactory(beans);
      try {
        return determineTargetScheduler(task).getClock().getZone();
      } finally {
        destroy();
      }
    }
  }

  /** Returns the worst state of the tasks' timers, compared with the expected schedules. */
  Timer timer(List<Schedule> expected) {
    return find().stream()
        .filter(Found::everFires)
        .map(found -> timerOf(found.scheduled(), expected))
        .max(Timer::compareTo)
        .orElse(Timer.OFF);
  }

  private static Timer timerOf(ScheduledTask task, List<Schedule> expected) {
    Instant next = task.nextExecution();
    if (next != null) {
      return expected.stream().anyMatch(each -> each.hasTickNear(next)) ? Timer.SET : Timer.OFF;
    }
    Future<?> future = SpringInternals.future(task);
    return future != null && future.isCancelled() ? Timer.OFF : Timer.DUE;
  }

  /** Passes the job's task to a runner on its scheduler. Returns false if there is none. */
  boolean runNow(Consumer<Runnable> runner) {
    Found found = find().stream().findFirst().orElse(null);
    TaskScheduler scheduler = found == null ? null : found.scheduler();
    if (found == null || scheduler == null) {
      return false;
    }
    Runnable task = found.task().getRunnable();
    Runnable call =
        new SchedulingAwareRunnable() {
          @Override
          public void run() {
            runner.accept(task);
          }

          @Override
          public @Nullable String getQualifier() {
            return task instanceof SchedulingAwareRunnable aware ? aware.getQualifier() : null;
          }
        };
    var _ = scheduler.schedule(call, Instant.now());
    return true;
  }
}
