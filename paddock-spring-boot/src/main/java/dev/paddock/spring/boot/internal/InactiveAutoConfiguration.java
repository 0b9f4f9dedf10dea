/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.core.env.Environment;

/** Warns that nothing is cached or locked through Paddock without Spring Data Redis. */
@AutoConfiguration
@ConditionalOnMissingClass("org.springframework.data.redis.connection.RedisConnectionFactory")
public final class InactiveAutoConfiguration implements SmartInitializingSingleton {
  private final Environment environment;

  public InactiveAutoConfiguration(Environment environment) {
    this.environment = environment;
  }

  @Override
  public void afterSingletonsInstantiated() {
    if (environment.getProperty("paddock.enabled", Boolean.class, true)) {
      Logs.named("PaddockAutoConfiguration")
          .warn(
              "Paddock is inactive, because Spring Data Redis is not on the class path."
                  + " No cache is protected, and @Leased takes no lock.");
    }
  }
}
