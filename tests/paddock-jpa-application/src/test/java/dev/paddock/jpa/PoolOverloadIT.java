/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests which failures of real JDBC connection pools count as an overload. */
@Tag("ci")
@Timeout(120)
final class PoolOverloadIT {
  /** The shortest connection timeout that HikariCP allows. */
  private static final int WAIT_MILLIS = 250;

  private static EmbeddedPostgres server;

  private DataSource pool;

  enum Pool {
    HIKARI,
    DRUID,
    TOMCAT,
    DBCP2;

    /** Returns a pool of one connection, which connects when it is first used. */
    DataSource open(String url) {
      return switch (this) {
        case HIKARI -> {
          var pool = new HikariDataSource();
          pool.setJdbcUrl(url);
          pool.setMaximumPoolSize(1);
          pool.setConnectionTimeout(WAIT_MILLIS);
          // Start without a connection. A refused login is then wrapped in a timeout, as it is in a
          // running pool.
          pool.setInitializationFailTimeout(-1);
          yield pool;
        }
        case DRUID -> {
          var pool = new DruidDataSource();
          pool.setUrl(url);
          pool.setMaxActive(1);
          pool.setMaxWait(WAIT_MILLIS);
          yield pool;
        }
        case TOMCAT -> {
          var pool = new TomcatPool();
          pool.setUrl(url);
          pool.setDriverClassName("org.postgresql.Driver");
          pool.setInitialSize(0);
          pool.setMaxActive(1);
          pool.setMaxWait(WAIT_MILLIS);
          yield pool;
        }
        case DBCP2 -> {
          var pool = new BasicDataSource();
          pool.setUrl(url);
          pool.setMaxTotal(1);
          pool.setMaxWait(Duration.ofMillis(WAIT_MILLIS));
          yield pool;
        }
      };
    }
  }

  private static final class TomcatPool extends org.apache.tomcat.jdbc.pool.DataSource
      implements AutoCloseable {}

  @BeforeAll
  static void start() throws IOException {
    server = EmbeddedPostgres.builder().setPGStartupWait(Duration.ofMinutes(2)).start();
  }

  @AfterEach
  void closePool() throws Exception {
    if (pool instanceof AutoCloseable open) {
      open.close();
    }
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @ParameterizedTest
  @EnumSource
  void exhaustedPool_isAnOverload_inAndOutsideATransaction(Pool kind) throws Exception {
    pool = kind.open(server.getJdbcUrl("postgres", "postgres"));
    // On a busy machine, the first connection can take longer than the pool waits.
    Connection only = patiently().ignoreExceptions().until(pool::getConnection, any -> true);

    assertThat(failures()).allMatch(failure -> FailureClassifier.isOverload(failure, List.of()));
    only.close();
  }

  @ParameterizedTest
  @EnumSource
  void refusedDatabaseLogin_isNotClassifiedAsOverload_evenIfItsExceptionTypeIsConfigured(
      Pool kind) {
    pool = kind.open(server.getJdbcUrl("stranger", "postgres"));
    // Retry, because a pool that connects in the background reports a plain timeout until its login
    // has been refused.
    patiently().until(() -> catchThrowable(pool::getConnection), PoolOverloadIT::isRefused);

    assertThat(failures())
        .allMatch(PoolOverloadIT::isRefused)
        .noneMatch(failure -> FailureClassifier.isOverload(failure, List.of(Exception.class)));
  }

  @Test
  void applicationsNoSuchElementException_isNotMistakenForADbcp2Timeout() {
    Throwable missing = new SQLException("no such customer", new NoSuchElementException());

    assertThat(FailureClassifier.isOverload(missing, List.of())).isFalse();
  }

  private static ConditionFactory patiently() {
    return await().pollDelay(Duration.ZERO).atMost(Duration.ofMinutes(1));
  }

  private static boolean isRefused(Throwable failure) {
    return Stream.iterate(failure, each -> each != null, Throwable::getCause)
        .anyMatch(each -> each instanceof SQLException sql && "28000".equals(sql.getSQLState()));
  }

  /**
   * Returns the pool's exception, both raw and as JdbcTemplate and the transaction managers wrap
   * it.
   */
  private List<Throwable> failures() {
    var entities = new LocalContainerEntityManagerFactoryBean();
    entities.setDataSource(pool);
    entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    entities.setManagedTypes(PersistenceManagedTypes.of());
    entities.setJpaPropertyMap(
        Map.of(
            "hibernate.boot.allow_jdbc_metadata_access",
            "false",
            "jakarta.persistence.database-product-name",
            "PostgreSQL"));
    entities.afterPropertiesSet();
    try {
      return List.of(
          catchThrowable(pool::getConnection),
          catchThrowable(() -> new JdbcTemplate(pool).execute("SELECT 1")),
          inTransaction(new JdbcTransactionManager(pool)),
          inTransaction(new JpaTransactionManager(entities.getObject())));
    } finally {
      entities.destroy();
    }
  }

  private static Throwable inTransaction(PlatformTransactionManager manager) {
    return catchThrowable(() -> new TransactionTemplate(manager).executeWithoutResult(any -> {}));
  }
}
