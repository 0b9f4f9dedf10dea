/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.lock.job.CronTasks.Schedule;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;
import org.springframework.util.function.SingletonSupplier;

/**
 * Tells for which tick the scheduler is calling one job. Thread-safe.
 *
 * <p>The job's tasks have its schedules, and an application may replace them. Paddock cannot find a
 * task that has lost its name to a wrapper, such as a tracing agent's. The job must still run only
 * once for each tick, so its annotations are then resolved again. That is enough for a claim, which
 * can only prevent a run, but not for a report or a catch-up.
 */
final class DueTicks {
  private final Supplier<List<Schedule>> ofTasks;
  private final Supplier<List<Schedule>> ofAnnotations;
  private volatile List<Schedule> followed = List.of();
  private Instant lastCall = Instant.now();
  private CronSchedules ticks = new CronSchedules(List.of(), lastCall);

  DueTicks(
      String job,
      Supplier<List<Schedule>> ofTasks,
      List<Scheduled> annotations,
      StringValueResolver placeholders) {
    this.ofTasks = ofTasks;
    this.ofAnnotations = SingletonSupplier.of(() -> resolve(job, annotations, placeholders));
  }

  /** See {@link CronSchedules#takeDueTick}. */
  @Nullable Tick take(Instant now) {
    List<Schedule> current = ofTasks.get();
    if (current.isEmpty()) {
      // Spring removes a bean's tasks when it destroys the bean, even if one is just starting.
      current = followed.isEmpty() ? ofAnnotations.get() : followed;
    }
    synchronized (this) {
      if (!current.equals(followed)) {
        followed = current;
        ticks = new CronSchedules(current, lastCall);
      }
      lastCall = now;
      return ticks.takeDueTick(now);
    }
  }

  private static List<Schedule> resolve(
      String job, List<Scheduled> annotations, StringValueResolver placeholders) {
    List<Schedule> schedules = new ArrayList<>();
    try {
      for (Scheduled annotation : annotations) {
        String cron = placeholders.resolveStringValue(annotation.cron());
        String zone = placeholders.resolveStringValue(annotation.zone());
        if (StringUtils.hasLength(cron) && !cron.equals(Scheduled.CRON_DISABLED)) {
          ZoneId id =
              StringUtils.hasText(zone)
                  ? StringUtils.parseTimeZoneString(zone).toZoneId()
                  : ZoneId.systemDefault();
          schedules.add(new Schedule(CronExpression.parse(cron), id));
        }
      }
    } catch (RuntimeException e) {
      Logs.of(Leased.class).warn("A late instance may repeat " + job + ": cannot read its cron", e);
    }
    if (!schedules.isEmpty()) {
      Logs.of(Leased.class)
          .warn(
              "The job "
                  + job
                  + " is not watched, and cannot catch up: Paddock cannot find its task in Spring."
                  + " If you wrap its Runnable, pass toString() on to it.");
    }
    return schedules;
  }
}
