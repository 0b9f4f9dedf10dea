/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Paddock;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/**
 * The health indicator {@code paddock} on Spring Boot 4. That of Spring Boot 3.5 has the same words
 * in another package: {@code PaddockHealthBoot3AutoConfiguration}.
 */
@AutoConfiguration(after = PaddockAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnBean(Paddock.class)
@ConditionalOnEnabledHealthIndicator("paddock")
public final class PaddockHealthAutoConfiguration {
  /** Made by Spring. */
  public PaddockHealthAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean(name = "paddockHealthIndicator")
  HealthIndicator paddockHealthIndicator(ConfigurableListableBeanFactory beans) {
    return () -> {
      PaddockHealth health = PaddockHealth.of(beans);
      return Health.status(health.status()).withDetails(health.details()).build();
    };
  }
}
