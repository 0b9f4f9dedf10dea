/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.settings.InactiveSwitch;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyBinding;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;

/**
 * Lets an application that injects a {@link CacheAsideFactory} or {@link PaddockSwitch} start with
 * Paddock switched off, or in a {@code @DataRedisTest}.
 */
@AutoConfiguration(afterName = "dev.paddock.spring.boot.PaddockAutoConfiguration")
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnClass(name = "org.springframework.data.redis.core.RedisTemplate")
public final class PlainAsideAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  PaddockSwitch paddockInactiveSwitch() {
    return new InactiveSwitch();
  }

  @Bean
  @ConditionalOnMissingBean
  CacheAsideFactory paddockPlainCacheAsideFactory(Environment environment, BeanFactory beans) {
    return TemplateAsideFactory.unprotected(
        bindOrWarn(environment), () -> Beans.cacheErrorHandler(beans));
  }

  private static PaddockProperties bindOrWarn(Environment environment) {
    try {
      return PropertyBinding.bind(environment);
    } catch (BindException e) {
      // With Paddock switched off, an invalid Paddock property must not prevent startup.
      Logs.of(PlainAsideAutoConfiguration.class)
          .warn(
              "No time-to-live property applies to a cache-aside until you correct " + e.getName());
      return new PaddockProperties();
    }
  }
}
