/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package spring;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import java.time.Duration;
import org.springframework.boot.CommandLineRunner;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.stereotype.Component;

/** The README's example of hand-written caching. It runs when {@link Blog} starts. */
@Component
class Names implements CommandLineRunner {
  private final CacheAsideFactory asides;
  private final StringRedisTemplate redis;

  Names(CacheAsideFactory asides, StringRedisTemplate redis) {
    this.asides = asides;
    this.redis = redis;
  }

  @Override
  public void run(String... args) {
    long id = 7;
    CacheAside<String, String> names = asides.create("names", redis);
    String name = names.get("name:" + id, Duration.ofMinutes(10), () -> findName(id));
    if (!name.equals(redis.opsForValue().get("name:7"))) {
      throw new AssertionError("the template does not read what was stored");
    }
    names.delete("name:" + id);
  }

  private static String findName(long id) {
    return "user " + id;
  }
}
