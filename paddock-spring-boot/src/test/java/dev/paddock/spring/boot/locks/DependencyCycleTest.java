/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.EventListener;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** The startup warns of each job or listener that a dependency cycle leaves without its lock. */
@ExtendWith(OutputCaptureExtension.class)
final class DependencyCycleTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String WARNING = "this job or listener takes no lock";

  @EnableScheduling
  static class Runs {
    final CompletableFuture<Boolean> heldLock = new CompletableFuture<>();
    final CompletableFuture<Boolean> privateJobRan = new CompletableFuture<>();

    void record() {
      heldLock.complete(CurrentLease.get().isPresent());
    }
  }

  static class Job {
    @Autowired Job self;
    @Autowired Runs runs;

    @Scheduled(fixedDelay = 3_600_000)
    @Leased("job")
    public void work() {
      runs.record();
    }

    @Scheduled(fixedDelay = 3_600_000)
    @SuppressWarnings("UnusedMethod") // Spring calls it.
    private void tidy() {
      runs.privateJobRan.complete(true);
    }
  }

  static class LazilyInjectedJob {
    @Autowired @Lazy LazilyInjectedJob self;
    @Autowired Runs runs;

    @Scheduled(fixedDelay = 3_600_000)
    @Leased("job")
    public void work() {
      runs.record();
    }
  }

  @EnableScheduling
  static class JobWithTwoSchedules {
    @Autowired JobWithTwoSchedules self;

    @Scheduled(cron = Scheduled.CRON_DISABLED)
    @Scheduled(cron = "0 0 15 * * *")
    @Leased("job")
    public void work() {}
  }

  @EnableScheduling
  static class DisabledJobs {
    @Autowired DisabledJobs self;

    @Scheduled(cron = Scheduled.CRON_DISABLED)
    @Leased("job")
    public void work() {}

    @Scheduled(cron = "${report.cron:-}")
    @Leased("job")
    public void report() {}
  }

  static class JobWithoutScheduling {
    @Autowired JobWithoutScheduling self;

    @Scheduled(cron = "${undefined.cron}")
    @Leased("job")
    public void work() {}
  }

  @EnableScheduling
  static class InheritedJob {
    @Scheduled(cron = "${undefined.cron}")
    public void work() {}
  }

  static class OverriddenJob extends InheritedJob {
    @Autowired OverriddenJob self;

    @Override
    @Scheduled(cron = Scheduled.CRON_DISABLED)
    @Leased("job")
    public void work() {}
  }

  static class JobBesideItsLock {
    @Autowired Runs runs;

    @Bean
    @Primary
    LeaseLock ownLock() {
      return LeasedApplication.newLock();
    }

    @Scheduled(fixedDelay = 3_600_000)
    @Leased("job")
    public void work() {}

    @Scheduled(fixedDelay = 3_600_000)
    @SuppressWarnings("UnusedMethod") // Spring calls it.
    private void tidy() {
      runs.privateJobRan.complete(true);
    }
  }

  static class Listener {
    @Autowired Listener self;

    @JmsListener(destination = "orders")
    @Leased("job")
    public void work(String order) {}
  }

  static class CalledThroughItsProxy {
    @Autowired CalledThroughItsProxy self;
    @Autowired Runs runs;

    @EventListener
    @Leased("job")
    public void onEvent(Duration event) {
      runs.record();
    }

    @MessageMapping("orders")
    @Leased("job")
    public void handle(String order) {}
  }

  @Test
  void jobInACycle_warnsOnce_andTheApplicationStillRunsItsJobs(CapturedOutput output) {
    try (var application = new LeasedApplication(Runs.class, Job.class)) {
      Runs runs = application.getBean(Runs.class);
      assertThat(runs.heldLock).succeedsWithin(LIMIT).isEqualTo(false);
      assertThat(runs.privateJobRan).succeedsWithin(LIMIT);
    }
    assertThat(output).containsOnlyOnce(WARNING).contains("Job.work(): " + WARNING, "@Lazy");
  }

  @Test
  void jobInTheClassThatDeclaresTheLock_stillStarts_andTheAdviceFits(CapturedOutput output) {
    try (var application = new LeasedApplication(Runs.class, JobBesideItsLock.class)) {
      assertThat(application.getBean(Runs.class).privateJobRan).succeedsWithin(LIMIT);
    }
    assertThat(output).containsOnlyOnce(WARNING).contains("has no @Bean methods");
  }

  @ParameterizedTest
  @ValueSource(classes = {DisabledJobs.class, JobWithoutScheduling.class, OverriddenJob.class})
  void jobThatSpringNeverCalls_getsNoWarning(Class<?> type, CapturedOutput output) {
    new LeasedApplication(type).close();

    assertThat(output).doesNotContain(WARNING);
  }

  @ParameterizedTest
  @ValueSource(classes = {JobWithTwoSchedules.class, Listener.class})
  void listenerOrRepeatedScheduleInACycle_warnsOnce(Class<?> type, CapturedOutput output) {
    new LeasedApplication(type).close();

    assertThat(output).containsOnlyOnce(type.getName() + ".work(): " + WARNING);
  }

  @ParameterizedTest
  @ValueSource(classes = {LazilyInjectedJob.class, CalledThroughItsProxy.class})
  void methodThatStillGetsItsProxy_takesItsLockWithoutAWarning(
      Class<?> type, CapturedOutput output) {
    try (var application = new LeasedApplication(Runs.class, type)) {
      application.publishEvent(Duration.ZERO);
      assertThat(application.getBean(Runs.class).heldLock).succeedsWithin(LIMIT).isEqualTo(true);
    }
    assertThat(output).doesNotContain(WARNING);
  }
}
