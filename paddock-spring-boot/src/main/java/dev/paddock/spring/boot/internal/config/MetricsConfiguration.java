/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.internal.actuator.LeaseTags;
import dev.paddock.spring.boot.internal.actuator.StartupMeters;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

@ConditionalOnClass({PaddockMetrics.class, MeterRegistry.class})
public final class MetricsConfiguration {
  /** Only this key counts, so that a setting for {@code all} meters leaves Paddock's buckets. */
  private static final String HISTOGRAM_PROPERTY =
      "management.metrics.distribution.percentiles-histogram.paddock";

  MetricsConfiguration() {}

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static StartupMeters paddockStartupMeters(
      ConfigurableApplicationContext context, LeaseTags tags) {
    return new StartupMeters(context, tags);
  }

  @Bean
  @ConditionalOnBean(MeterRegistry.class)
  @ConditionalOnMissingBean
  PaddockMetrics paddockMetrics(
      MeterRegistry registry,
      ConfigurableBeanFactory beans,
      Environment environment,
      StartupMeters startup) {
    boolean histograms =
        Binder.get(environment).bind(HISTOGRAM_PROPERTY, Boolean.class).orElseGet(() -> true);
    // Omit the cache.gets meter if Paddock only adopts caches, because Spring Boot then reports it.
    return startup.buildWithLeaseTags(
        PaddockMetrics.newBuilder(registry)
            .histograms(histograms)
            .springNames(
                !OwnManagerConfiguration.hasOnlyAdoptArtifact(beans.getBeanClassLoader())));
  }
}
