/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package spring;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.Leased;
import org.springframework.boot.CommandLineRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** The README's scheduled job. It is called twice when {@link Blog} starts. */
@Component
class ReportJob {
  @Component
  static class Reports {
    private final LeaseLock locks;
    private int written;

    Reports(LeaseLock locks) {
      this.locks = locks;
    }

    void write() {
      if (locks.tryAcquire("nightly-report", LeaseOptions.defaults()).isPresent()) {
        throw new AssertionError("the job runs without its lock");
      }
      written++;
    }
  }

  private final Reports reports;

  ReportJob(Reports reports) {
    this.reports = reports;
  }

  @Scheduled(cron = "0 0 3 * * *")
  @Leased("nightly-report")
  public void report() {
    reports.write();
  }

  @Bean
  static CommandLineRunner reportTwice(ReportJob job, Reports reports) {
    return args -> {
      job.report();
      job.report();
      if (reports.written != 2) {
        throw new AssertionError(reports.written + " reports for two calls in turn");
      }
    };
  }
}
