/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;

/** The listener and the retried job of the guide to locks. */
@Tag("ci")
@Timeout(60)
final class ListenerAndRetryExamplesTest {
  static class Orders {
    final List<Long> shipped = new ArrayList<>();

    void ship(long id) {
      shipped.add(id);
    }
  }

  static class OrderListener {
    private final Orders orders;

    OrderListener(Orders orders) {
      this.orders = orders;
    }

    @JmsListener(destination = "paid-orders")
    @Leased(value = "order", key = "#id", waitTime = "2s", whenHeld = Leased.WhenHeld.FAIL)
    public void onPaid(long id) {
      orders.ship(id);
    }
  }

  static class Reports {
    int attempts;

    void write() {
      if (++attempts == 1) {
        throw new IllegalStateException("the database is restarting");
      }
    }
  }

  @EnableResilientMethods
  static class ReportJob {
    private final Reports reports;

    ReportJob(Reports reports) {
      this.reports = reports;
    }

    @Scheduled(cron = "0 0 3 * * *")
    @Leased(value = "nightly-report", atLeastFor = "2h")
    @Retryable(maxRetries = 3)
    public void report() {
      reports.write();
    }
  }

  @Test
  void listener_whoseLockIsTaken_throws_andHandlesTheRedelivery() {
    try (var application = new LeasedApplication(Orders.class, OrderListener.class)) {
      OrderListener listener = application.getBean(OrderListener.class);
      LeaseOptions options = LeaseOptions.defaults().renewUntilReleased();
      Lease other = application.getBean(LeaseLock.class).tryAcquire("order:17", options).get();
      assertThatThrownBy(() -> listener.onPaid(17)).isInstanceOf(LeaseTimeoutException.class);
      other.close();

      listener.onPaid(17);

      assertThat(application.getBean(Orders.class).shipped).containsExactly(17L);
    }
  }

  @Test
  void job_thatFailsOnce_isRetried_andThenNotRunAgain() {
    assumeTrue(ClassUtils.isPresent("org.springframework.resilience.annotation.Retryable", null));
    try (var application = new LeasedApplication(Reports.class, ReportJob.class)) {
      application.getBean(ReportJob.class).report();
      application.getBean(ReportJob.class).report();

      assertThat(application.getBean(Reports.class).attempts).isEqualTo(2);
    }
  }
}
