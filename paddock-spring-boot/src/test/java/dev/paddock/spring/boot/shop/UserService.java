/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.shop;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.core.RedisTemplate;

/** The examples of the cache-aside and migration guides, which nothing runs. */
final class UserService {
  private final CacheAside<String, Object> aside;
  private final Users users;

  record User(String name) {}

  interface Users {
    @Nullable User find(long id);
  }

  UserService(CacheAsideFactory asides, RedisTemplate<String, Object> redis, Users users) {
    this.aside = asides.create("users", redis);
    this.users = users;
  }

  @Nullable User find(long id) {
    User user = aside.get("user:" + id, Duration.ofMinutes(10), () -> users.find(id));
    return user;
  }

  @Nullable User byHand(RedisTemplate<String, Object> redis, long id) {
    User user = (User) redis.opsForValue().get("user:" + id);
    if (user == null) {
      user = users.find(id);
      if (user != null) {
        redis.opsForValue().set("user:" + id, user, Duration.ofMinutes(10));
      }
    }
    return user;
  }

  @Nullable User withALock(RedisTemplate<String, Object> redis, long id)
      throws InterruptedException {
    User user = (User) redis.opsForValue().get("user:" + id);
    while (user == null) {
      if (redis.opsForValue().setIfAbsent("lock:user:" + id, "1", Duration.ofSeconds(10))) {
        try {
          user = users.find(id);
          redis.opsForValue().set("user:" + id, user, Duration.ofMinutes(10));
          return user;
        } finally {
          redis.delete("lock:user:" + id);
        }
      }
      TimeUnit.MILLISECONDS.sleep(50);
      user = (User) redis.opsForValue().get("user:" + id);
    }
    return user;
  }
}
