/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

/** Rejects Lettuce versions below 6.6, such as those that Spring Boot provides before 3.5. */
final class LettuceVersion {
  private static final String CLASS_ADDED_IN_6_6 =
      "io.lettuce.core.ClientOptions$ReauthenticateBehavior";

  private LettuceVersion() {}

  static void requireSupported() {
    try {
      Class.forName(CLASS_ADDED_IN_6_6, false, LettuceVersion.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "Paddock needs Lettuce 6.6 or later to open its own connections. Upgrade lettuce-core, or"
              + " on Spring Boot use paddock-spring-boot-adopt, which uses the application's connections",
          e);
    }
  }
}
