/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Paddock;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Registers the {@code paddock} health indicator on Spring Boot 3. This class is compiled
 * separately, because Spring Boot 4 has moved the health classes.
 */
@AutoConfiguration(after = PaddockAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnBean(Paddock.class)
@ConditionalOnEnabledHealthIndicator("paddock")
public final class PaddockHealthBoot3AutoConfiguration {
  public PaddockHealthBoot3AutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean(name = "paddockHealthIndicator")
  HealthIndicator paddockHealthIndicator(ConfigurableListableBeanFactory beans) {
    return () -> {
      PaddockHealth health = PaddockHealth.of(beans);
      return Health.status(health.status()).withDetails(health.details()).build();
    };
  }
}
