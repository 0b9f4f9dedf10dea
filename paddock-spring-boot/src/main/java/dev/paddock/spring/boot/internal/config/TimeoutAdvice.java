/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import java.time.Duration;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Suggests shortening Lettuce's one-minute default timeout. Jedis's default is short enough. */
public final class TimeoutAdvice {
  private static final Duration LETTUCE_DEFAULT_TIMEOUT = Duration.ofMinutes(1);
  private static final String BOOT_FACTORY_BEAN_NAME = "redisConnectionFactory";

  private TimeoutAdvice() {}

  /**
   * Returns advice to set a timeout, for appending to an outage warning. The text is empty unless
   * the factory uses Lettuce's default timeout of one minute. Creates no bean.
   */
  public static String forFactory(
      RedisConnectionFactory factory,
      ConfigurableListableBeanFactory beans,
      Environment environment) {
    Object target = SpringInternals.unwrapProxy(factory);
    if (!FactoryTraits.isLettuce(factory)
        || !(target instanceof LettuceConnectionFactory lettuce)
        || lettuce.getTimeout() != LETTUCE_DEFAULT_TIMEOUT.toMillis()) {
      return "";
    }
    String wait = " The Redis client's timeout is unset, so a command can wait a minute: set ";
    if (!isMadeByBoot(target, beans)) {
      return wait + "commandTimeout in the factory's LettuceClientConfiguration.";
    }
    String property = "spring.data.redis.timeout";
    return environment.containsProperty(property) ? "" : wait + property + "=2s, for example.";
  }

  /** Returns whether Spring Boot created the factory, so that its timeout property applies. */
  @SuppressWarnings("ReferenceEquality") // Compares beans by identity.
  private static boolean isMadeByBoot(Object factory, ConfigurableListableBeanFactory beans) {
    Object bean =
        beans.containsSingleton(BOOT_FACTORY_BEAN_NAME)
            ? beans.getSingleton(BOOT_FACTORY_BEAN_NAME)
            : null;
    return bean != null
        && SpringInternals.unwrapProxy(bean) == factory
        && beans.containsBeanDefinition(BOOT_FACTORY_BEAN_NAME)
        && String.valueOf(beans.getBeanDefinition(BOOT_FACTORY_BEAN_NAME).getFactoryBeanName())
            .startsWith("org.springframework.boot.");
  }
}
