/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import dev.paddock.testkit.RedisServerProcess;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest
abstract class WithRedis {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @DynamicPropertySource
  static void useRedis(DynamicPropertyRegistry properties) {
    properties.add("spring.data.redis.url", REDIS::uri);
  }
}
