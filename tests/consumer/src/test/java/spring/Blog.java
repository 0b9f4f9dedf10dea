/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package spring;

import java.io.Serializable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.stereotype.Component;

/** An application with one cached method. It imports nothing from Paddock. */
@SpringBootApplication
@EnableCaching
public class Blog {
  public record Post(long id) implements Serializable {}

  @Component
  static class Database {
    private final StringRedisTemplate redis;
    private int queries;
    private int leased;

    Database(StringRedisTemplate redis) {
      this.redis = redis;
    }

    Post findPost(long id) {
      queries++;
      if (!redis.keys("pdk:*posts::" + id).isEmpty()) {
        leased++;
      }
      return new Post(id);
    }
  }

  @Component
  public static class Posts {
    private final Database database;

    Posts(Database database) {
      this.database = database;
    }

    @Cacheable("posts")
    public Post find(long id) {
      return database.findPost(id);
    }
  }

  public static void main(String[] args) {
    try (var context = SpringApplication.run(Blog.class, args)) {
      Posts posts = context.getBean(Posts.class);
      if (!posts.find(42).equals(posts.find(42))) {
        throw new AssertionError("the hit differs from the miss");
      }
      Database database = context.getBean(Database.class);
      System.out.println(database.queries + " query, " + database.leased + " under a lease");
    }
  }
}
