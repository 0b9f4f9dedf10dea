/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package shop;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.context.ApplicationContext;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Hand-written caching, moved to Paddock's cache-aside. */
final class ByHand {
  private static final Duration TTL = Duration.ofMinutes(10);

  private ByHand() {}

  static String check(ApplicationContext one, ApplicationContext two) {
    StringRedisTemplate redis = one.getBean(StringRedisTemplate.class);
    CacheAside<String, String> here = aside(one);
    here.get("user:1", TTL, () -> {
      aside(two).delete("user:1");
      return "old";
    });
    String loaded = here.get("user:1", TTL, () -> "new");
    here.put("user:2", "put", TTL);
    return loaded + ", stored " + redis.opsForValue().get("user:1") + ", expires " + (redis.getExpire("user:1") > 0)
        + ", " + aside(two).get("user:2", TTL, () -> "not shared");
  }

  /** Deletes a key in a pipeline while the other instance loads it. */
  static String deleteInPipeline(ApplicationContext one, ApplicationContext two) {
    StringRedisTemplate redis = one.getBean(StringRedisTemplate.class);
    CacheAside<String, String> here = aside(one);
    List<Object> replies = new ArrayList<>();
    aside(two).get("user:3", TTL, () -> {
      replies.addAll(redis.executePipelined(new SessionCallback<Object>() {
        @Override
        public <K, V> Object execute(RedisOperations<K, V> session) {
          here.delete("user:3");
          return null;
        }
      }));
      return "old";
    });
    return "replies " + replies + ", stored " + redis.opsForValue().get("user:3");
  }

  private static CacheAside<String, String> aside(ApplicationContext instance) {
    return instance.getBean(CacheAsideFactory.class).create("users", instance.getBean(StringRedisTemplate.class));
  }
}
