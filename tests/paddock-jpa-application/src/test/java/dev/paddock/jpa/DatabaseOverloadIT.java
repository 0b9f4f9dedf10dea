/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import dev.paddock.internal.cache.load.waiting.BlankFailure;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import dev.paddock.testkit.internal.DatabaseProcess;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.R2dbcException;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.assertj.core.api.SoftAssertions;
import org.assertj.core.api.junit.jupiter.InjectSoftAssertions;
import org.assertj.core.api.junit.jupiter.SoftAssertionsExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tests which failures of real databases, drivers and transaction managers count as an overload.
 */
@Tag("ci")
@Timeout(300)
@ExtendWith(SoftAssertionsExtension.class)
final class DatabaseOverloadIT {
  /**
   * A slow query. A plain SELECT SLEEP would not do, because MySQL interrupts it without an error.
   */
  private static final String SLEEP =
      "SELECT 1 FROM (SELECT 1 AS n UNION SELECT 2) t WHERE SLEEP(30 * n) = 0";

  @InjectSoftAssertions private SoftAssertions softly;

  private record Access(String name, PlatformTransactionManager manager, Consumer<String> query) {
    void inTransaction(int timeoutSeconds, Runnable work) {
      TransactionTemplate transaction = new TransactionTemplate(manager);
      transaction.setTimeout(timeoutSeconds);
      transaction.executeWithoutResult(status -> work.run());
    }
  }

  @Test
  void postgres_timeoutsAreOverloads_andOtherErrorsAreNot() throws Exception {
    try (var server = EmbeddedPostgres.builder().setPGStartupWait(Duration.ofMinutes(2)).start()) {
      check(
          server.getJdbcUrl("postgres", "postgres"),
          "SET statement_timeout = 200",
          "SELECT 1 FROM pg_sleep(30)");
      checkR2dbc(
          "r2dbc:postgresql://%s@127.0.0.1:" + server.getPort() + "/postgres",
          "postgres",
          "SET statement_timeout = 200",
          "SELECT 1 FROM pg_sleep(30)");
    }
  }

  @Test
  void mySql_timeoutsAreOverloads_andOtherErrorsAreNot() throws Exception {
    DatabaseProcess server = DatabaseProcess.startMySql();
    try {
      check(server.url(), "SET max_execution_time = 200", SLEEP);
      checkR2dbc(r2dbcUrl(server), "root", "SET max_execution_time = 200", SLEEP);
    } finally {
      server.stop();
    }
  }

  @Test
  void mariaDb_timeoutsAreOverloads_withEitherDriver() throws Exception {
    DatabaseProcess server = DatabaseProcess.startMariaDb();
    try {
      for (String driver : List.of("mariadb", "mysql")) {
        check(server.url().replace("mariadb", driver), "SET max_statement_time = 0.2", SLEEP);
        checkR2dbc(
            r2dbcUrl(server).replace("mariadb", driver),
            "root",
            "SET max_statement_time = 0.2",
            SLEEP);
      }
    } finally {
      server.stop();
    }
  }

  /** Returns a URL with a placeholder for the user. */
  private static String r2dbcUrl(DatabaseProcess server) {
    return server.url().replaceFirst("^jdbc:(.*)//(.*)\\?.*", "r2dbc:$1//%s@$2?sslMode=disabled");
  }

  private void checkR2dbc(String url, String user, String limit, String slow) {
    var database = ConnectionFactories.get(url.formatted(user));
    DatabaseClient sql = DatabaseClient.create(database);
    var transaction = TransactionalOperator.create(new R2dbcTransactionManager(database));
    Mono<Void> limited = sql.sql(limit).then().then(sql.sql(slow).then());
    expect(false, url + ": a missing table", sql.sql("SELECT 1 FROM statement_timeout").then());
    expect(true, url + ": " + limit, transaction.transactional(limited));
    expect(
        true,
        url + ": " + limit + " without Spring",
        Mono.usingWhen(
            database.create(),
            connection ->
                Flux.just(limit, slow)
                    .concatMap(each -> connection.createStatement(each).execute())
                    .concatMap(result -> result.map((row, columns) -> 1))
                    .then(),
            connection -> connection.close()));

    if (!url.startsWith("r2dbc:postgresql")) {
      // For an unknown user, MySQL picks an authentication method at random, and one needs TLS.
      sql.sql("CREATE USER IF NOT EXISTS stranger IDENTIFIED BY 'secret'").then().block();
    }
    var stranger = DatabaseClient.create(ConnectionFactories.get(url.formatted("stranger")));
    softly
        .assertThat(catchThrowable(stranger.sql("SELECT 1").then()::block))
        .as(url + ": a refused login whose wrapper is listed", "stranger")
        .isInstanceOf(DataAccessResourceFailureException.class)
        .matches(failure -> !FailureClassifier.isOverload(failure, List.of(Exception.class)));
  }

  private void expect(boolean overload, String what, Mono<?> call) {
    softly
        .assertThat(catchThrowable(call::block))
        .as(what.replace("%s@", ""))
        .matches(failure -> isTreatedAs(overload, failure));
  }

  /**
   * An overload protects the database only if waiters can get an exception of the same class. That
   * is impossible for an R2DBC driver's exception that Spring has not translated.
   */
  private static boolean isTreatedAs(boolean overload, Throwable failure) {
    if (failure == null || FailureClassifier.isOverload(failure, List.of()) != overload) {
      return false;
    }
    Throwable blank = new BlankFailure(failure, List.of()).create();
    return !overload || failure instanceof R2dbcException || failure.getClass().isInstance(blank);
  }

  private void check(String url, String limit, String slow) {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(url);
      pool.setMaximumPoolSize(1);
      var entities = new LocalContainerEntityManagerFactoryBean();
      entities.setDataSource(pool);
      entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      entities.setManagedTypes(PersistenceManagedTypes.of());
      // Hibernate cannot read MariaDB's metadata through MySQL's driver.
      entities.setJpaPropertyMap(
          Map.of(
              "hibernate.boot.allow_jdbc_metadata_access",
              "false",
              "jakarta.persistence.database-product-name",
              url.startsWith("jdbc:postgresql")
                  ? "PostgreSQL"
                  : url.startsWith("jdbc:mysql") ? "MySQL" : "MariaDB"));
      entities.afterPropertiesSet();
      var shared = SharedEntityManagerCreator.createSharedEntityManager(entities.getObject());
      JdbcTemplate jdbc = new JdbcTemplate(pool);
      String driver = url.split(":", -1)[1];
      check(
          new Access(driver + " JDBC", new JdbcTransactionManager(pool), jdbc::execute),
          pool,
          limit,
          slow);
      check(
          new Access(
              driver + " JPA",
              new JpaTransactionManager(entities.getObject()),
              sql -> shared.createNativeQuery(sql).getResultList()),
          pool,
          limit,
          slow);
      entities.destroy();
    }
  }

  private void check(Access access, HikariDataSource pool, String limit, String slow) {
    JdbcTemplate jdbc = new JdbcTemplate(pool);
    Runnable query = () -> access.query.accept(slow);
    Runnable limited =
        () -> {
          jdbc.execute(limit);
          query.run();
        };
    Runnable disconnected =
        () -> {
          jdbc.execute((Connection connection) -> {
            connection.setNetworkTimeout(Runnable::run, 200);
            return null;
          });
          query.run();
        };
    expect(
        false,
        access,
        "a missing table",
        () ->
            access.inTransaction(-1, () -> access.query.accept("SELECT 1 FROM statement_timeout")));
    if (pool.getJdbcUrl().startsWith("jdbc:postgresql")) {
      String duplicate =
          "CREATE TABLE t (n int UNIQUE INITIALLY DEFERRED); INSERT INTO t VALUES (1), (1)";
      expect(
          false,
          access,
          "a commit that violates a constraint",
          () -> access.inTransaction(-1, () -> jdbc.execute(duplicate)));
    } else {
      expect(
          false, access, "a procedure's own error", () -> jdbc.execute("SIGNAL SQLSTATE '45000'"));
    }
    expect(true, access, "a transaction timeout", () -> access.inTransaction(1, query));
    expect(true, access, "a deadline that has passed", () -> access.inTransaction(0, query));
    expect(
        true,
        access,
        "a socket timeout, which makes the rollback fail",
        () -> access.inTransaction(-1, disconnected));
    expect(true, access, limit, limited);
    expect(true, access, limit + " in a transaction", () -> access.inTransaction(-1, limited));
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  private void expect(boolean overload, Access access, String what, Runnable call) {
    softly
        .assertThat(catchThrowable(call::run))
        .as("%s: %s", access.name, what)
        .matches(failure -> isTreatedAs(overload, failure));
  }

  @Test
  void securityException_isNotClassifiedAsOverload_evenIfConfiguredOrHiddenByARollbackError() {
    var database = new DriverManagerDataSource("jdbc:h2:mem:");
    Access access = new Access("H2", new DataSourceTransactionManager(database), sql -> {});
    for (RuntimeException own : List.of(new IllegalStateException(), new SecurityException())) {
      Throwable hidden =
          catchThrowable(() ->
              access.inTransaction(
                  -1,
                  () -> {
                    JdbcUtils.closeConnection(DataSourceUtils.getConnection(database));
                    throw own;
                  }));

      assertThat(hidden).isInstanceOf(TransactionSystemException.class);
      assertThat(FailureClassifier.isOverload(hidden, List.of())).isFalse();
      assertThat(List.of(own, hidden))
          .map(each -> FailureClassifier.isOverload(each, List.of(RuntimeException.class)))
          .containsOnly(!(own instanceof SecurityException));
    }
  }
}
