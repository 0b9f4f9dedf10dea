/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.LeaseLock;
import dev.paddock.internal.lock.job.JobReport;
import dev.paddock.micrometer.JobMetrics;
import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.engine.ProtectionSwitch;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.lock.job.JobStatus;
import dev.paddock.spring.boot.internal.lock.job.WatchedJobs;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Registers the meters of the caches, locks and jobs that are known at startup. Otherwise
 * Prometheus would miss each counter's first increase, because it never saw the zero. Other caches
 * get meters at their first event. These are caches that start in mode {@code observe} or {@code
 * off}, and caches that Paddock discovers only after startup.
 */
public final class StartupMeters implements ApplicationListener<ContextRefreshedEvent> {
  private final ConfigurableApplicationContext context;
  private final LeaseTags leaseTags;

  /**
   * False if the application defines its own {@code PaddockMetrics}, which chooses its own tags.
   */
  private volatile boolean usesLeaseTags;

  public StartupMeters(ConfigurableApplicationContext context, LeaseTags leaseTags) {
    this.context = context;
    this.leaseTags = leaseTags;
  }

  /** Builds the auto-configured listener, which tags each lock with its annotation's name. */
  public PaddockMetrics buildWithLeaseTags(PaddockMetrics.Builder builder) {
    usesLeaseTags = true;
    return builder.leaseTag(leaseTags::tagOf).build();
  }

  @Override
  public void onApplicationEvent(ContextRefreshedEvent event) {
    // Ignore child contexts, such as Feign's, which may start before this one has all its beans.
    if (!context.equals(event.getApplicationContext())) {
      return;
    }
    ConfigurableListableBeanFactory beans = context.getBeanFactory();
    try {
      for (PaddockMetrics metrics : Beans.existingSingletons(beans, PaddockMetrics.class)) {
        metrics.registerCaches(protectedApplicationCaches(beans));
        if (!Beans.existingSingletons(beans, LeaseLock.class).isEmpty()) {
          metrics.registerLocks(usesLeaseTags ? leaseTags.tags() : List.of());
        }
        for (WatchedJobs jobs : Beans.existingSingletons(beans, WatchedJobs.class)) {
          jobs.forEachJob(status -> registerJob(metrics, status));
        }
      }
      var warning = new TenantMetersWarning(beans.getBean(ProtectionSwitch.class).aliases());
      Beans.existingSingletons(beans, MeterRegistry.class).forEach(warning::watch);
    } catch (RuntimeException | LinkageError e) {
      Logs.of(StartupMeters.class).warn("Cannot register Paddock's meters at startup", e);
    }
  }

  /** Catches its own failures, because it may run later, when the watch of a job begins. */
  private static void registerJob(PaddockMetrics metrics, Supplier<JobStatus> status) {
    JobStatus job = status.get();
    try {
      JobMetrics.monitor(
          metrics,
          job.name(),
          job.job(),
          () -> JobReport.word(status.get().problem()),
          () -> status.get().lastSuccess());
    } catch (RuntimeException e) {
      Logs.of(StartupMeters.class).warn("Cannot register the meters of " + job.job(), e);
    }
  }

  private static List<String> protectedApplicationCaches(ConfigurableListableBeanFactory beans) {
    ProtectionSwitch protection = beans.getBean(ProtectionSwitch.class);
    if (!(beans.getBean(ProtectionContext.class).summary().describe().get("caches")
        instanceof Map<?, ?> modes)) {
      return List.of();
    }
    return modes.entrySet().stream()
        .filter(cache -> !List.of("native", "unprotected").contains(cache.getValue().toString()))
        .map(cache -> cache.getKey().toString())
        .filter(name -> protection.get(name) == ProtectionMode.ON)
        .map(CacheOptions::engineCacheName)
        .toList();
  }
}
