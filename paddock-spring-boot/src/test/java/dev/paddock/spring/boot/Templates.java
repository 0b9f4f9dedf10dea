/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.CacheAside;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Templates of an {@link Instance}, and cache-asides on them. */
final class Templates {
  private Templates() {}

  static StringRedisTemplate plain(Instance app) {
    return app.context.getBean(StringRedisTemplate.class);
  }

  /** Paddock cannot know where this template leads, so it takes the signalled route. */
  static StringRedisTemplate intercepted(Instance app) {
    return new StringRedisTemplate(app.context.getBean(RedisConnectionFactory.class)) {
      @Override
      protected RedisConnection preProcessConnection(RedisConnection connection, boolean bound) {
        return connection;
      }
    };
  }

  static CacheAside<String, String> aside(Instance app, StringRedisTemplate template) {
    return app.context.getBean(CacheAsideFactory.class).create("users", template);
  }

  static void inPipeline(StringRedisTemplate template, Runnable writes) {
    template.executePipelined(
        new SessionCallback<Object>() {
          @Override
          public <K, V> Object execute(RedisOperations<K, V> operations) {
            writes.run();
            return null;
          }
        });
  }
}
