/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration(proxyBeanMethods = false)
final class Boot4ManagerConfiguration {
  Boot4ManagerConfiguration() {}

  @Bean
  RedisCacheManagerBuilderCustomizer paddockAdoptableWriter(PaddockProperties properties) {
    return builder -> BootManagers.wrapDefaultWriter(builder, properties);
  }
}
