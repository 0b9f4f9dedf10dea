/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.catalog.Product;
import dev.paddock.testkit.RedisServerProcess;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.data.repository.Repository;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The outbox with JPA's transaction manager, annotated repositories and a schema script. */
@Tag("ci")
final class JpaOutboxIT {
  interface Products extends Repository<Product, Long> {
    @CachePut(cacheNames = "products", key = "#result.id")
    <S extends Product> S save(S product);

    @Cacheable("products")
    Optional<Product> findById(Long id);

    @CacheEvict("products")
    void deleteById(Long id);
  }

  @EnableAutoConfiguration
  @EnableCaching
  @EntityScan(basePackageClasses = Product.class)
  @EnableJpaRepositories(considerNestedRepositories = true)
  static class Application {}

  @ParameterizedTest
  @ValueSource(strings = {"spring.cache.type=redis", "spring.main.lazy-initialization=true"})
  void repositoryWrites_commitAndRollBackWithTheirOutboxRows(String setting) {
    try (RedisServerProcess redis = RedisServerProcess.start();
        var context =
            new SpringApplicationBuilder(Application.class)
                .properties(
                    setting,
                    "paddock.outbox.enabled=true",
                    "paddock.command-timeout=1m",
                    "spring.config.name=none",
                    "spring.main.web-application-type=none",
                    "spring.data.redis.host=127.0.0.1",
                    "spring.data.redis.port=" + redis.port(),
                    "spring.jpa.defer-datasource-initialization=true",
                    "spring.sql.init.schema-locations=classpath:dev/paddock/jdbc/outbox-h2.sql")
                .run()) {
      Products products = context.getBean(Products.class);
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      Cache cache = context.getBean(CacheManager.class).getCache("products");
      Supplier<Integer> rows =
          () -> jdbc.queryForObject("SELECT COUNT(*) FROM paddock_outbox", Integer.class);
      Product product = new Product();
      product.id = 7;

      products.save(product);
      assertThat(rows.get()).isEqualTo(1);
      assertThat(cache.get(7L)).isNotNull();

      new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
          .executeWithoutResult(status -> {
            products.deleteById(7L);
            status.setRollbackOnly();
          });
      assertThat(rows.get()).isEqualTo(1);

      product.tenant = "too long".repeat(100);
      assertThatThrownBy(() -> products.save(product))
          .as("flush at commit")
          .hasMessageContaining("too long");
      assertThat(rows.get()).isEqualTo(1);

      products.deleteById(7L);
      assertThat(rows.get()).isEqualTo(2);
      assertThat(cache.get(7L)).isNull();

      product.tenant = "old";
      products.save(product);
      // Bind an EntityManager to the thread, as open-in-view does for a request.
      EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
      EntityManager session = factory.createEntityManager();
      TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(session));
      try {
        session.find(Product.class, 7L);
        CompletableFuture.runAsync(() -> products.deleteById(7L)).join();
        assertThat(products.findById(7L)).as("from the session").isPresent();
      } finally {
        TransactionSynchronizationManager.unbindResource(factory);
        session.close();
      }
      assertThat(products.findById(7L)).isEmpty();
    }
  }
}
