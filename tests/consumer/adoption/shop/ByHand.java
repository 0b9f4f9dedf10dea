/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package shop;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import java.time.Duration;
import org.springframework.context.ApplicationContext;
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

  private static CacheAside<String, String> aside(ApplicationContext instance) {
    return instance.getBean(CacheAsideFactory.class).create("users", instance.getBean(StringRedisTemplate.class));
  }
}
