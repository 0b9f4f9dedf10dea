/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.internal.actuator.StartupMeters;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;

@ConditionalOnClass({PaddockMetrics.class, MeterRegistry.class})
public final class MetricsConfiguration {
  MetricsConfiguration() {}

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static StartupMeters paddockStartupMeters(ConfigurableApplicationContext context) {
    return new StartupMeters(context);
  }

  @Bean
  @ConditionalOnBean(MeterRegistry.class)
  @ConditionalOnMissingBean
  PaddockMetrics paddockMetrics(MeterRegistry registry, ConfigurableBeanFactory beans) {
    // Omit the cache.gets meter if Paddock only adopts caches, because Spring Boot then reports it.
    return PaddockMetrics.newBuilder(registry)
        .springNames(!OwnManagerConfiguration.hasOnlyAdoptArtifact(beans.getBeanClassLoader()))
        .build();
  }
}
