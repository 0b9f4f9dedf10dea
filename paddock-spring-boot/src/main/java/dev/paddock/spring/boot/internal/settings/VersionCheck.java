/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Fails the startup on a version of Spring Boot or Lettuce that is too old. It is an initializer,
 * because Spring parses the class file of a configuration, and old versions reject Java 25's.
 */
public final class VersionCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  public static final String LETTUCE_CLASS = "io.lettuce.core.ClientOptions";
  public static final String CLASS_ADDED_IN_LETTUCE_6_6 = LETTUCE_CLASS + "$ReauthenticateBehavior";

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    checkBoot(SpringBootVersion.getVersion());
    ClassLoader loader = context.getClassLoader();
    if (ClassUtils.isPresent(LETTUCE_CLASS, loader)
        && !ClassUtils.isPresent(CLASS_ADDED_IN_LETTUCE_6_6, loader)) {
      throw new IllegalStateException(
          "Paddock needs Lettuce 6.6 or later. Let Spring Boot choose the version of lettuce-core.");
    }
  }

  static void checkBoot(@Nullable String version) {
    if (version != null && version.matches("(2|3\\.[0-4])\\..*")) {
      throw new IllegalStateException(
          "Paddock needs Spring Boot 3.5 or later, but this application runs on "
              + version
              + ". Upgrade Spring Boot.");
    }
  }
}
