/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.DatabaseProcess;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DuplicateKeyException;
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
@ParameterizedClass
@EnumSource(LeasedSnapshotIT.Driver.class)
final class LeasedSnapshotIT {
  private static DatabaseProcess mySql;
  @AutoClose private static RedisServerProcess redis;
  private static ConfigurableApplicationContext context;

  @Parameter private Driver driver;
  private final Accounts accounts = context.getBean(Accounts.class);
  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  private final JdbcTemplate sql = new JdbcTemplate(pool);
  private final TransactionTemplate transaction = transactionOn(pool);

  /** Each driver talks to its own maker's server. */
  enum Driver {
    CONNECTOR_J("com.mysql.cj.jdbc.Driver"),
    MARIADB("org.mariadb.jdbc.Driver");

    final String className;

    Driver(String className) {
      this.className = className;
    }
  }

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
  static void start() {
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
  static void stop() {
    if (context != null) {
      context.close();
    }
  }

  @BeforeParameterizedClassInvocation
  static void startDatabase(Driver driver) throws Exception {
    mySql =
        driver == Driver.MARIADB ? DatabaseProcess.startMariaDb() : DatabaseProcess.startMySql();
  }

  @AfterParameterizedClassInvocation
  static void stopDatabase() throws Exception {
    if (mySql != null) {
      mySql.stop();
      mySql = null;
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
        .hasMessageContainingAll(
            "Accounts.locked",
            "@Leased to the caller",
            "Isolation.READ_COMMITTED",
            "spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED");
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
  void check_keepsAnIsolationLevelThatWasSetWithSql() {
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
  void poolWithTheIsolationThatTheMessageNames_mayReadFirst() {
    try (HikariDataSource advised = newPool(mySql.url())) {
      advised.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
      JdbcTemplate advisedSql = new JdbcTemplate(advised);

      transactionOn(advised)
          .executeWithoutResult(_ -> {
            advisedSql.queryForList("select * from account");
            sql.update("update account set balance = 5");
            accounts.locked(() ->
                assertThat(advisedSql.queryForObject("select balance from account", Integer.class))
                    .isEqualTo(5));
          });
    }
  }

  @Test
  void transactionThatLocksFirst_sendsNothingForTheCheck() {
    try (HikariDataSource single = newPool(mySql.url())) {
      Runnable locking = () -> accounts.locked(() -> {});
      // A method's first call in a transaction asks for the isolation, to decide on a warning.
      countStatements(single, locking);

      assertThat(countStatements(single, locking)).isEqualTo(countStatements(single, () -> {}));
    }
  }

  /** Counts what the server receives on a pool's only connection, including the driver's SQL. */
  private static long countStatements(DataSource single, Runnable work) {
    LongSupplier received =
        () ->
            new JdbcTemplate(single)
                .queryForObject("show session status like 'Questions'", (row, _) -> row.getLong(2));
    long before = received.getAsLong();
    transactionOn(single).executeWithoutResult(_ -> work.run());
    return received.getAsLong() - before;
  }

  @Test
  void failedStatementAfterARead_doesNotHideTheSnapshot() {
    transaction.executeWithoutResult(_ -> {
      balance();
      assertThatThrownBy(() -> sql.update("insert into account values (1, 0)"))
          .isInstanceOf(DuplicateKeyException.class);
      assertRefused(this::deposit);
    });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "useServerPrepStmts=true&cachePrepStmts=false",
        "useServerPrepStmts=true&cachePrepStmts=true",
        "useServerPrepStmts=true&useCursorFetch=true&defaultFetchSize=1",
        "useLocalSessionState=true&useLocalTransactionState=true"
      })
  void driverOptions_doNotHideTheSnapshot(String options) {
    try (HikariDataSource tuned = newPool(mySql.url() + "&" + options)) {
      assertRefusedOnlyAfterARead(tuned);
    }
  }

  @Test
  void connectionForSeveralHosts_isChecked() {
    try (HikariDataSource balanced = newPool(mySql.url().replace("://", ":loadbalance://"))) {
      assertRefusedOnlyAfterARead(balanced);
    }
  }

  /** The firewall, {@code wall}, rejects statements such as {@code SET TRANSACTION}. */
  @Test
  void druidWithItsFirewall_isChecked() throws SQLException {
    try (DruidDataSource druid = new DruidDataSource()) {
      druid.setUrl(mySql.url());
      druid.setFilters("stat,wall");
      assertRefusedOnlyAfterARead(druid);
    }
  }

  @Test
  void dbcp_isChecked() throws SQLException {
    try (BasicDataSource dbcp = new BasicDataSource()) {
      dbcp.setUrl(mySql.url());
      assertRefusedOnlyAfterARead(dbcp);
    }
  }

  @Test
  void tomcatsPool_isChecked() {
    var tomcat = new org.apache.tomcat.jdbc.pool.DataSource();
    tomcat.setUrl(mySql.url());
    tomcat.setDriverClassName(driver.className);
    try {
      assertRefusedOnlyAfterARead(tomcat);
    } finally {
      tomcat.close();
    }
  }

  @Test
  void wrapperOfThePool_isChecked() {
    assertRefusedOnlyAfterARead(wrapperWithout("createStatement"));
  }

  @Test
  void wrapperThatHidesTheDriver_letsTheCallGoOn() {
    DataSource hiding = wrapperWithout("isWrapperFor", "unwrap");
    JdbcTemplate hiddenSql = new JdbcTemplate(hiding);

    transactionOn(hiding)
        .executeWithoutResult(_ -> {
          hiddenSql.queryForList("select * from account");
          accounts.locked(() -> hiddenSql.update("update account set balance = 1"));
        });

    assertThat(balance()).isEqualTo(1);
  }

  /** Runs each kind of transaction twice, so that a connection also comes back from the pool. */
  private void assertRefusedOnlyAfterARead(DataSource source) {
    JdbcTemplate own = new JdbcTemplate(source);
    Runnable increment = () -> own.update("update account set balance = balance + ?", 1);
    for (int i = 0; i < 2; i++) {
      transactionOn(source)
          .executeWithoutResult(_ -> {
            own.queryForList("select * from account where id = ?", 1);
            assertRefused(() -> accounts.locked(increment));
          });
      transactionOn(source).executeWithoutResult(_ -> accounts.locked(increment));
    }
    assertThat(balance()).isEqualTo(2);
  }

  private static HikariDataSource newPool(String url) {
    HikariDataSource single = new HikariDataSource();
    single.setJdbcUrl(url);
    single.setMaximumPoolSize(1);
    return single;
  }

  private static TransactionTemplate transactionOn(DataSource source) {
    return new TransactionTemplate(new DataSourceTransactionManager(source));
  }

  /** Wraps the pool's connections in proxies on which the named methods fail. */
  private DataSource wrapperWithout(String... unsupported) {
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection target = super.getConnection();
        return (Connection)
            Proxy.newProxyInstance(
                Connection.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (_, method, arguments) -> {
                  if (List.of(unsupported).contains(method.getName())) {
                    throw new SQLException("not supported", "HY000");
                  }
                  return method.invoke(target, arguments);
                });
      }
    };
  }

  @Test
  void lazyDataSource_isCheckedOnlyOnceItHasAConnection() {
    DataSource lazy = new LazyConnectionDataSourceProxy(pool);

    assertCheckedOnlyOnceConnected(new DataSourceTransactionManager(lazy), lazy);
  }

  @Test
  void lazyHibernateSession_isCheckedOnlyOnceItHasAConnection() {
    try (HikariDataSource manual = newPool(mySql.url())) {
      manual.setAutoCommit(false);
      var entities = new LocalContainerEntityManagerFactoryBean();
      entities.setDataSource(manual);
      entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      entities.setManagedTypes(PersistenceManagedTypes.of());
      entities.setJpaPropertyMap(Map.of("hibernate.connection.provider_disables_autocommit", true));
      entities.afterPropertiesSet();
      try {
        assertCheckedOnlyOnceConnected(new JpaTransactionManager(entities.getObject()), manual);
      } finally {
        entities.destroy();
      }
    }
  }

  private void assertCheckedOnlyOnceConnected(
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
