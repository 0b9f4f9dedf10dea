/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.stereotype.Service;

/** The Spring examples of the cache-aside guide. They only have to compile. */
interface CacheAsideGuide {
  record User(String name) {}

  interface Users {
    @Nullable User find(long id);

    void rename(long id, String name);
  }

  record Post(String title) {}

  interface Database {
    Map<Long, Post> findPosts(Set<Long> ids);
  }

  @SuppressWarnings("NullAway") // The guide's application has this cache.
  static Map<Long, Post> readPage(
      CacheAsideFactory asides, CacheManager cacheManager, Database database, List<Long> ids) {
    CacheAside<Long, Post> posts = asides.create(cacheManager.getCache("posts"));
    Map<Long, Post> page = posts.getAll(ids, missing -> database.findPosts(missing));
    return page;
  }

  static Map<Long, @Nullable Post> loadWithNulls(Database database, Set<Long> missing) {
    Map<Long, @Nullable Post> rows = new HashMap<>(database.findPosts(missing));
    missing.forEach(id -> rows.putIfAbsent(id, null));
    return rows;
  }

  @Service
  class CachedUsers {
    private final CacheAside<String, Object> aside;
    private final Users users;

    CachedUsers(CacheAsideFactory asides, RedisTemplate<String, Object> redis, Users users) {
      this.aside = asides.create("users", redis);
      this.users = users;
    }

    @Nullable User find(long id) {
      return aside.get("user:" + id, Duration.ofMinutes(10), () -> users.find(id));
    }

    void rename(long id, String name) {
      users.rename(id, name);
      aside.delete("user:" + id);
    }
  }
}
