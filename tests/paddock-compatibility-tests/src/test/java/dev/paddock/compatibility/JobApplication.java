/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import dev.paddock.spring.boot.Leased;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** An application with one cron job. It uses only released API, so it runs on either version. */
final class JobApplication implements JobOperations, AutoCloseable {
  static final String RECORD_KEY = "pdk:lease:{cron-job}:report@jobs.report";

  static class Jobs {
    private final AtomicInteger runs = new AtomicInteger();
    private volatile CompletableFuture<Boolean> work = CompletableFuture.completedFuture(true);

    @Scheduled(cron = "${cron}", zone = "UTC")
    @Leased(value = "report", catchUpWithin = "6h")
    public void report() {
      runs.incrementAndGet();
      work.join();
    }

    public void hang() {
      work = new CompletableFuture<>();
    }

    public int runs() {
      return runs.get();
    }
  }

  @EnableAutoConfiguration
  @EnableScheduling
  static class Beans {
    @Bean
    Jobs jobs() {
      return new Jobs();
    }
  }

  private final ConfigurableApplicationContext context;
  private final Jobs jobs;

  JobApplication(String redisUri, String holder, String cron) {
    context =
        new SpringApplicationBuilder(Beans.class)
            .properties(
                "spring.data.redis.url=" + redisUri,
                // A busy machine must not make a command fail.
                "paddock.connect-timeout=30s",
                "paddock.command-timeout=30s",
                "paddock.leases.holder=" + holder,
                "cron=" + cron)
            .run();
    jobs = context.getBean(Jobs.class);
  }

  @Override
  public void run() {
    jobs.report();
  }

  @Override
  public void hang() {
    jobs.hang();
  }

  @Override
  public String runs() {
    return Integer.toString(jobs.runs());
  }

  @Override
  public void close() {
    context.close();
  }
}
