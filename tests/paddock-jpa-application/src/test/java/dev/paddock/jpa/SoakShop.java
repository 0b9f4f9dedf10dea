/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The application of {@link SpringOutboxSoakIT}, with a table and a cache of its own per variant.
 */
final class SoakShop implements AutoCloseable {

  enum Variant {
    ADOPTED("spring.cache.type=redis", "paddock.outbox.enabled=true"),
    OWN_MANAGER("paddock.enabled=true", "paddock.outbox.enabled=true"),
    CONTROL("spring.cache.type=redis", "paddock.enabled=false");

    private final String manager;
    private final String outbox;

    Variant(String manager, String outbox) {
      this.manager = manager;
      this.outbox = outbox;
    }

    String table() {
      return "item_" + name();
    }
  }

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
        "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration"
      })
  @EnableCaching
  @Import(Items.class)
  static class Application {}

  static class Items {
    private final JdbcTemplate sql;

    Items(JdbcTemplate sql) {
      this.sql = sql;
    }

    @Cacheable(cacheNames = "items", key = "#p1")
    public String find(String table, int id) {
      return sql.queryForObject("SELECT version FROM " + table + " WHERE id = ?", String.class, id);
    }

    @Transactional
    @CacheEvict(cacheNames = "items", key = "#p1")
    public void change(String table, int id) {
      sql.update("UPDATE " + table + " SET version = version + 1 WHERE id = ?", id);
    }

    @Transactional
    @CachePut(cacheNames = "items", key = "#p1")
    public String replace(String table, int id, SplittableRandom random) {
      change(table, id);
      if (random.nextBoolean()) {
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                dawdle(random);
              }
            });
      }
      return find(table, id);
    }
  }

  private final String table;
  private final ConfigurableApplicationContext context;
  private final Items items;
  private final TransactionTemplate snapshot;

  SoakShop(Variant variant, List<String> settings) {
    List<String> all = new ArrayList<>(List.of(variant.manager, variant.outbox));
    all.addAll(
        List.of(
            "spring.config.name=soak",
            "spring.application.name=" + variant,
            "spring.cache.redis.key-prefix=" + variant + ":",
            "spring.cache.redis.time-to-live=1h",
            "spring.data.redis.timeout=2s",
            "spring.datasource.hikari.maximum-pool-size=6",
            "logging.level.root=error"));
    all.addAll(settings);
    table = variant.table();
    context =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties(all.toArray(String[]::new))
            .run();
    items = context.getBean(Items.class);
    snapshot = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    snapshot.setReadOnly(true);
    snapshot.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
  }

  /** Pauses for a random time, to simulate the application's own work. */
  private static void dawdle(SplittableRandom random) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(40)));
  }

  void operate(int id, SplittableRandom random) {
    switch (random.nextInt(4)) {
      case 0 -> items.change(table, id);
      case 1 -> items.replace(table, id, random);
      case 2 -> items.find(table, id);
      default ->
          snapshot.executeWithoutResult(status -> {
            context
                .getBean(JdbcTemplate.class)
                .queryForList("SELECT version FROM " + table + " WHERE id = 0");
            dawdle(random);
            items.find(table, id);
          });
    }
  }

  /** Returns null for a miss. */
  String cached(int id) {
    return context.getBean(CacheManager.class).getCache("items").get(id, String.class);
  }

  @Override
  public void close() {
    context.close();
  }
}
