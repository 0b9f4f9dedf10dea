/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

/** Rejects Jedis versions below 6.0, such as those that Spring Boot provides before 3.5. */
final class JedisVersion {
  private static final String CLASS_ADDED_IN_6_0 = "redis.clients.jedis.SslOptions";

  private JedisVersion() {}

  static void requireSupported() {
    try {
      Class.forName(CLASS_ADDED_IN_6_0, false, JedisVersion.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "Paddock needs Jedis 6.0 or later. Upgrade redis.clients:jedis, or replace"
              + " paddock-redis-jedis with paddock-redis-lettuce, which runs beside your Jedis",
          e);
    }
  }
}
