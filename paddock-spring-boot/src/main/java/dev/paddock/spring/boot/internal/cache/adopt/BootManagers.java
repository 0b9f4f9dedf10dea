/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.data.redis.cache.RedisCacheManager.RedisCacheManagerBuilder;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ClassUtils;

/**
 * Wraps the writer of Spring Boot's cache manager while the manager is being built, so that
 * adoption need not set a final field. Spring Boot 3 and 4 get different configurations, because
 * the customizer interface has moved.
 */
public final class BootManagers implements ImportSelector {
  private static final String BOOT_4_CACHE_PACKAGE = "org.springframework.boot.cache.autoconfigure";
  private static final String BOOT_3_CACHE_PACKAGE = "org.springframework.boot.autoconfigure.cache";

  BootManagers() {}

  @Override
  public String[] selectImports(AnnotationMetadata importing) {
    String own = BootManagers.class.getPackageName();
    return hasCustomizer(BOOT_4_CACHE_PACKAGE)
        ? new String[] {own + ".Boot4ManagerConfiguration"}
        : hasCustomizer(BOOT_3_CACHE_PACKAGE)
            ? new String[] {own + ".Boot3ManagerConfiguration"}
            : new String[0];
  }

  private static boolean hasCustomizer(String name) {
    return ClassUtils.isPresent(
        name + ".RedisCacheManagerBuilderCustomizer", BootManagers.class.getClassLoader());
  }

  static void wrapDefaultWriter(RedisCacheManagerBuilder builder, PaddockProperties properties) {
    RedisCacheWriter writer = SpringInternals.writerOf(builder);
    if (writer != null
        && SpringInternals.isDefaultWriter(writer)
        && AdoptedOptions.adoptsAnyCache(properties)) {
      builder.cacheWriter(AdoptedWriter.wrapInProxy(writer));
    }
  }
}
