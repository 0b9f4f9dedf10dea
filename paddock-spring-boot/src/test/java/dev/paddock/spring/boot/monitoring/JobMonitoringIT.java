/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;
import static org.awaitility.Awaitility.await;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.MapAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A cron job's record reaches the endpoint and the gauges. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class JobMonitoringIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final AtomicBoolean broken = new AtomicBoolean(true);

  @EnableScheduling
  static class Scheduling {}

  /** Is lazy, so that its watch begins after the other meters have been registered. */
  @Lazy
  static class Reports {
    private final AtomicBoolean broken;

    Reports(AtomicBoolean broken) {
      this.broken = broken;
    }

    @Scheduled(cron = "* * * * * *")
    @Leased("report")
    public void write() {
      if (broken.get()) {
        throw new IllegalStateException("the disk is full");
      }
    }
  }

  private static MapAssert<Object, Object> assertThatJobOf(Instance app) {
    var endpoint = new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of);
    return assertThat(endpoint.all().get("jobs")).asInstanceOf(LIST).singleElement(MAP);
  }

  private double gauge(String name, String... tags) {
    return meters
        .get(name)
        .tags("lease", "report", "task", "reports.write")
        .tags(tags)
        .gauge()
        .value();
  }

  @Test
  void lazyJob_showsItsFailure_untilARunSucceeds() {
    long start = Instant.now().getEpochSecond();
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(),
                context -> {
                  context.register(Scheduling.class);
                  context.registerBean(MeterRegistry.class, () -> meters);
                  context.registerBean("reports", Reports.class, broken);
                },
                Instance.ADOPTED,
                "paddock.leases.name-prefix=shop:")) {
      var _ = app.context.getBean(Reports.class);

      await().atMost(LIMIT).until(() -> gauge("paddock.job.problem", "reason", "failed") == 1);
      assertThat(gauge("paddock.job.last.success")).isNaN();
      assertThatJobOf(app)
          .containsEntry("job", "reports.write")
          .containsEntry("lock", "shop:report")
          .containsEntry("problem", "failed")
          .containsEntry("lastSuccess", null);

      broken.set(false);

      await().atMost(LIMIT).until(() -> gauge("paddock.job.problem", "reason", "failed") == 0);
      assertThat(gauge("paddock.job.last.success")).isGreaterThanOrEqualTo((double) start);
      assertThatJobOf(app).containsEntry("problem", null).doesNotContainEntry("lastSuccess", null);
    }
  }
}
