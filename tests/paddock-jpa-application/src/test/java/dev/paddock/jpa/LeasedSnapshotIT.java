/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.DatabaseProcess;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that a leased method does not join a MySQL transaction that already has a snapshot. */
@Tag("ci")
final class LeasedSnapshotIT {
  private static DatabaseProcess mySql;
  @AutoClose private static RedisServerProcess redis;
  private static ConfigurableApplicationContext context;

  private final Accounts accounts = context.getBean(Accounts.class);
  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  private final JdbcTemplate sql = new JdbcTemplate(pool);
  private final TransactionTemplate transaction =
      new TransactionTemplate(new DataSourceTransactionManager(pool));

  @EnableAutoConfiguration(
      excludeName = "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration")
  static class Application {}

  static class Accounts {
    @Leased(value = "account", whenHeld = Leased.WhenHeld.FAIL, waitTime = "1s")
    public void locked(Runnable work) {
      work.run();
    }
  }

  @BeforeAll
  static void start() throws Exception {
    mySql = DatabaseProcess.startMySql();
    redis = RedisServerProcess.start();
    context =
        new SpringApplicationBuilder(Application.class, Accounts.class)
            .properties(
                "paddock.command-timeout=1m",
                "paddock.connect-timeout=1m",
                "spring.config.name=none",
                "spring.main.web-application-type=none",
                "spring.data.redis.url=" + redis.uri())
            .run();
  }

  @AfterAll
  static void stop() throws Exception {
    if (context != null) {
      context.close();
    }
    if (mySql != null) {
      mySql.stop();
    }
  }

  @BeforeEach
  void createAccount() {
    pool.setJdbcUrl(mySql.url());
    pool.setMaximumPoolSize(2);
    sql.execute("create table if not exists account (id int primary key, balance int)");
    sql.update("replace into account values (1, 0)");
  }

  private int balance() {
    return sql.queryForObject("select balance from account", Integer.class);
  }

  private void deposit() {
    accounts.locked(() -> sql.update("update account set balance = ?", balance() + 1));
  }

  private void readThenDeposit(TransactionTemplate template) {
    template.executeWithoutResult(_ -> {
      balance();
      deposit();
    });
  }

  private static void assertRefused(Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("Accounts.locked", "@Leased to the caller", "READ_COMMITTED");
  }

  @Test
  void transactionThatHasRead_isRefusedWithoutWaiting_andCanStillCommit() {
    LeaseLock lock = context.getBean(LeaseLock.class);
    try (var _ = lock.tryAcquire("account", LeaseOptions.defaults()).orElseThrow()) {
      transaction.executeWithoutResult(_ -> {
        sql.update("update account set balance = ?", balance() + 5);
        assertRefused(this::deposit);
      });
    }

    assertThat(balance()).isEqualTo(5);
  }

  @Test
  void transactionThatLocksFirst_canReuseItsLock() {
    transaction.executeWithoutResult(_ -> {
      deposit();
      deposit();
    });

    assertThat(balance()).isEqualTo(2);
  }

  @Test
  void readCommittedTransaction_mayReadFirst() {
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);

    readThenDeposit(transaction);

    assertThat(balance()).isEqualTo(1);
  }

  @Test
  void probe_keepsAnIsolationLevelThatWasSetWithSql() {
    transaction.executeWithoutResult(_ -> {
      sql.execute("set transaction isolation level read committed");
      accounts.locked(() -> {
        assertThat(balance()).isZero();
        // Another wrapper of the pool is outside the transaction.
        new JdbcTemplate(new DelegatingDataSource(pool)).update("update account set balance = 5");
        assertThat(balance()).isEqualTo(5);
      });
    });
  }

  @Test
  void otherAnswerToTheProbe_letsTheCallGoOn() {
    DataSource proxy =
        new DelegatingDataSource(pool) {
          @Override
          public Connection getConnection() throws SQLException {
            return withoutPlainStatements(super.getConnection());
          }
        };

    new TransactionTemplate(new DataSourceTransactionManager(proxy))
        .executeWithoutResult(_ -> deposit());

    assertThat(balance()).isEqualTo(1);
  }

  private static Connection withoutPlainStatements(Connection target) {
    return (Connection)
        Proxy.newProxyInstance(
            Connection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (_, method, arguments) -> {
              if (method.getName().equals("createStatement")) {
                throw new SQLException("not supported", "HY000");
              }
              return method.invoke(target, arguments);
            });
  }

  @Test
  void lazyDataSource_isProbedOnlyOnceItHasAConnection() {
    DataSource lazy = new LazyConnectionDataSourceProxy(pool);

    assertProbedOnlyOnceConnected(new DataSourceTransactionManager(lazy), lazy);
  }

  @Test
  void lazyHibernateSession_isProbedOnlyOnceItHasAConnection() {
    try (HikariDataSource manual = new HikariDataSource()) {
      manual.setJdbcUrl(mySql.url());
      manual.setMaximumPoolSize(1);
      manual.setAutoCommit(false);
      var entities = new LocalContainerEntityManagerFactoryBean();
      entities.setDataSource(manual);
      entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      entities.setManagedTypes(PersistenceManagedTypes.of());
      entities.setJpaPropertyMap(Map.of("hibernate.connection.provider_disables_autocommit", true));
      entities.afterPropertiesSet();
      try {
        assertProbedOnlyOnceConnected(new JpaTransactionManager(entities.getObject()), manual);
      } finally {
        entities.destroy();
      }
    }
  }

  private void assertProbedOnlyOnceConnected(
      PlatformTransactionManager manager, DataSource source) {
    TransactionTemplate template = new TransactionTemplate(manager);
    JdbcTemplate lazySql = new JdbcTemplate(source);
    template.executeWithoutResult(_ -> {
      lazySql.queryForList("select * from account");
      assertRefused(() -> accounts.locked(() -> {}));
    });
    template.executeWithoutResult(
        _ -> accounts.locked(() -> assertThat(activeConnections(source)).isZero()));
  }

  private int activeConnections(DataSource source) {
    return (source instanceof HikariDataSource own ? own : pool)
        .getHikariPoolMXBean()
        .getActiveConnections();
  }
}
