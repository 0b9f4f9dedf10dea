/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import java.util.regex.Pattern;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/**
 * Hides the lock store's URI from the {@code env} and {@code configprops} endpoints if it has
 * credentials. Spring Boot masks either all values or none, depending on {@code show-values}.
 */
@ConditionalOnClass(SanitizingFunction.class)
public final class SecretsConfiguration {
  private static final Pattern URI_PROPERTY = Pattern.compile("(?i)paddock[._]leases[._]uri");

  SecretsConfiguration() {}

  /**
   * Registers the function after Spring has evaluated all conditions. As an ordinary bean, it could
   * switch off an application's own function that is {@code @ConditionalOnMissingBean}.
   */
  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static BeanFactoryPostProcessor paddockSecretsProcessor(Environment environment) {
    return beans -> {
      if (Binder.get(environment)
          .bind("paddock.leases.uri", String.class)
          .orElseGet(() -> "")
          .contains("@")) {
        beans.registerSingleton(
            "paddockSanitizingFunction", (SanitizingFunction) SecretsConfiguration::mask);
      }
    };
  }

  private static SanitizableData mask(SanitizableData data) {
    return URI_PROPERTY.matcher(data.getKey()).matches()
        ? data.withValue(SanitizableData.SANITIZED_VALUE)
        : data;
  }
}
