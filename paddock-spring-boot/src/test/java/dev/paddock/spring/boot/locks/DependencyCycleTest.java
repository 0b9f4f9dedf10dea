/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpoint;
import org.springframework.jms.config.MethodJmsListenerEndpoint;
import org.springframework.jms.connection.SingleConnectionFactory;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Jobs and listeners take their locks although their beans are in a dependency cycle. */
final class DependencyCycleTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @EnableScheduling
  static class Runs {
    final CompletableFuture<Boolean> heldLock = new CompletableFuture<>();
    final AtomicInteger count = new AtomicInteger();

    void record() {
      count.incrementAndGet();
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
  }

  static class JobBesideAPrivateJob extends Job {
    @Scheduled(fixedDelay = 3_600_000)
    @SuppressWarnings("UnusedMethod") // Spring looks for it.
    private void tidy() {}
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
    @Leased("report")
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
    public void work() {
      runs.record();
    }
  }

  static class Listener implements ApplicationListener<ContextStartedEvent> {
    @Autowired ApplicationListener<ContextStartedEvent> self;
    @Autowired Runs runs;

    @Override
    @Leased("job")
    public void onApplicationEvent(ContextStartedEvent event) {
      runs.record();
    }
  }

  /** Registers its endpoint with a post-processor, as the listeners of Kafka and RabbitMQ do. */
  @EnableJms
  static class MessageListener {
    @Autowired MessageListener self;
    @Autowired Runs runs;

    @JmsListener(destination = "orders")
    @Leased(value = "job", waitTime = "10s")
    public void work(String order) {
      runs.record();
    }
  }

  @Component("jmsListenerContainerFactory")
  static class Broker extends DefaultJmsListenerContainerFactory {
    final List<Object> listeners = new ArrayList<>();

    Broker() {
      setConnectionFactory(new SingleConnectionFactory());
      setAutoStartup(false);
    }

    @Override
    public DefaultMessageListenerContainer createListenerContainer(JmsListenerEndpoint endpoint) {
      listeners.add(requireNonNull(((MethodJmsListenerEndpoint) endpoint).getBean()));
      return super.createListenerContainer(endpoint);
    }
  }

  static class CalledThroughItsProxy {
    @Autowired CalledThroughItsProxy self;
    @Autowired Runs runs;

    @EventListener
    @Leased(value = "job", waitTime = "10s")
    public void onEvent(Duration event) {
      runs.record();
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Job.class,
        JobBesideItsLock.class,
        LazilyInjectedJob.class,
        Listener.class,
        CalledThroughItsProxy.class
      })
  void jobOrEventListenerInACycle_runsOnceUnderItsLock(Class<?> type) {
    try (var application = new LeasedApplication(Runs.class, type)) {
      application.start();
      application.publishEvent(Duration.ZERO);

      Runs runs = application.getBean(Runs.class);
      assertThat(runs.heldLock).succeedsWithin(LIMIT).isEqualTo(true);
      assertThat(runs.count).hasValue(1);
    }
  }

  @Test
  void messageListenerInACycle_takesItsLock() {
    try (var application = new LeasedApplication(Runs.class, Broker.class, MessageListener.class)) {
      ((MessageListener) application.getBean(Broker.class).listeners.get(0)).work("order");

      assertThat(application.getBean(Runs.class).heldLock).isCompletedWithValue(true);
    }
  }

  @Test
  void privateJobInACycle_stopsTheStartup_asItDoesOutsideACycle() {
    assertThatThrownBy(() -> new LeasedApplication(Runs.class, JobBesideAPrivateJob.class).close())
        .hasStackTraceContaining("Need to invoke method 'tidy'");
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        JobWithTwoSchedules.class,
        DisabledJobs.class,
        JobWithoutScheduling.class,
        OverriddenJob.class
      })
  void disabledOrUnusedSchedule_doesNotStopTheStartup(Class<?> type) {
    assertThatNoException().isThrownBy(() -> new LeasedApplication(type).close());
  }
}
