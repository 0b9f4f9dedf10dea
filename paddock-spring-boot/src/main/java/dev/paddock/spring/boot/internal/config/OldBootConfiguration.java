/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringFeatures;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

@ConditionalOnMissingBean(value = CacheManager.class, name = "cacheResolver")
@Conditional(OldBootConfiguration.OwnManagerUnsupported.class)
public final class OldBootConfiguration implements SmartInitializingSingleton {
  OldBootConfiguration() {}

  @Override
  public void afterSingletonsInstantiated() {
    Logs.named("PaddockAutoConfiguration")
        .warn(
            "Paddock's own cache manager needs Spring Boot 3.5 or later, and this is "
                + SpringBootVersion.getVersion()
                + ". Spring Boot's manager is used instead, which needs @EnableCaching."
                + " Depend on paddock-spring-boot-adopt to make that choice explicit.");
  }

  static final class OwnManagerUnsupported implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return OwnManagerConfiguration.wantsOwnManager(context)
          && !SpringFeatures.supportsOwnManager();
    }
  }
}
