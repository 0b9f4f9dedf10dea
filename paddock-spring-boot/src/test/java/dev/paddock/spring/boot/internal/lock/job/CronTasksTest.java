/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.ZoneId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

@Tag("ci")
final class CronTasksTest {
  private static final ZoneId ZONE = ZoneId.of("Pacific/Chatham");

  @EnableScheduling
  static class Report implements SchedulingConfigurer, DisposableBean {
    private final SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();

    @Scheduled(cron = "0 0 3 * * *")
    public void write() {}

    @Override
    public void configureTasks(ScheduledTaskRegistrar tasks) {
      scheduler.setClock(Clock.system(ZONE));
      tasks.setTaskScheduler(scheduler);
    }

    @Override
    public void destroy() {
      scheduler.close();
    }
  }

  @Test
  void schedules_readBeforeAConfigurerSetsTheScheduler_takeItsZoneLater() {
    try (var context = new AnnotationConfigApplicationContext()) {
      context.register(Report.class);
      context.registerBean(
          CronTasks.class,
          () -> new CronTasks(context.getBeanFactory(), context.getBean(Report.class), "write"));
      context.registerBean(
          SmartInitializingSingleton.class,
          () -> () -> assertThat(context.getBean(CronTasks.class).schedules()).hasSize(1));

      context.refresh();

      assertThat(context.getBean(CronTasks.class).schedules())
          .extracting(CronTasks.Schedule::zone)
          .containsExactly(ZONE);
    }
  }
}
