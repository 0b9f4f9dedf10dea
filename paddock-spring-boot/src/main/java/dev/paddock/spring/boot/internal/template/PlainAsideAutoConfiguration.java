/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.template;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.internal.InactiveSwitch;
import dev.paddock.spring.boot.internal.load.CallTrace;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

/**
 * Lets an application that injects a {@link CacheAsideFactory} or {@link PaddockSwitch} start with
 * Paddock switched off.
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
  CacheAsideFactory paddockPlainCacheAsideFactory() {
    return new TemplateAsides(null, () -> CallTrace.NONE);
  }
}
