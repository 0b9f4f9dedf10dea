/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outbox;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.cache.outbox.Outboxes;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.StringUtils;

/** Tests that every outbox table that gets rows has a relay, and that a missing one is reported. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class OutboxTablesIT {

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final ThreadLocal<String> tenant = new ThreadLocal<>();
  private final List<Instance> started = new ArrayList<>();
  private boolean crashing;

  @EnableTransactionManagement
  static class Writer {
    @Transactional
    @CacheEvict("prices")
    public void change(String id) {}

    @CacheEvict(cacheNames = "prices", key = "#p0")
    public void around(String id, Runnable body) {
      body.run();
    }
  }

  /** A pool that waits for its database without a timeout. */
  private static final class SilentDatabase extends DelegatingDataSource {
    private volatile CompletableFuture<Void> answers = CompletableFuture.completedFuture(null);

    SilentDatabase(DataSource database) {
      super(database);
    }

    void goSilent() {
      answers = new CompletableFuture<>();
    }

    void recover() {
      answers.complete(null);
    }

    @Override
    public Connection getConnection() throws SQLException {
      answers.join();
      return super.getConnection();
    }
  }

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private static DriverManagerDataSource database() throws SQLException {
    var database =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    return database;
  }

  private DataSource withTenantSchema(DataSource database) {
    return new DelegatingDataSource(database) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = super.getConnection();
        connection.setSchema(tenant.get() == null ? "PUBLIC" : tenant.get());
        return connection;
      }
    };
  }

  private DataSourceTransactionManager manager(DataSource source) {
    return new DataSourceTransactionManager(source) {
      @Override
      protected void doCommit(DefaultTransactionStatus status) {
        super.doCommit(status);
        if (crashing) {
          throw new TransactionSystemException("crash");
        }
      }
    };
  }

  /**
   * Starts an application whose outbox uses {@code main} and whose transactions use {@code
   * written}.
   */
  private Instance start(DataSource main, DataSource written, String... properties) {
    List<String> all =
        new ArrayList<>(
            List.of(
                Instance.ADOPTED,
                "paddock.outbox.enabled=true",
                "paddock.outbox.data-source=main",
                "paddock.outbox.poll-interval=20ms"));
    all.addAll(List.of(properties));
    Instance app =
        new Instance(
            redis.port(),
            context -> {
              context.register(Writer.class);
              context.registerBean("main", DataSource.class, () -> main);
              context.registerBean("written", DataSource.class, () -> written);
              context.registerBean(DataSourceTransactionManager.class, () -> manager(written));
            },
            all.toArray(String[]::new));
    started.add(app);
    return app;
  }

  private void crashInChange(Instance app, String id) {
    redis.console().command("SET", "prices::" + id, "old");
    crashing = true;
    assertThatThrownBy(() -> app.context.getBean(Writer.class).change(id)).hasMessage("crash");
    crashing = false;
  }

  private void awaitEviction(String id) {
    eventually(() -> redis.console().command("EXISTS", "prices::" + id).equals(0L));
  }

  private static int count(DataSource source, String from) {
    return new JdbcTemplate(source).queryForObject("SELECT COUNT(*) FROM " + from, Integer.class);
  }

  @Test
  void routingDataSource_hasARelayForEachWritableTarget(CapturedOutput output) throws SQLException {
    DataSource north = database();
    DriverManagerDataSource south = database();
    new JdbcTemplate(south)
        .execute("CREATE USER reader PASSWORD ''; GRANT SELECT ON paddock_outbox TO reader");
    DataSource replica =
        new DriverManagerDataSource(south.getUrl().split(";", -1)[0], "reader", "");
    AbstractRoutingDataSource routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return tenant.get();
          }
        };
    routing.setTargetDataSources(Map.of("north", north, "south", south, "replica", replica));
    routing.afterPropertiesSet();
    DataSource source = new LazyConnectionDataSourceProxy(routing);
    Instance app = start(source, source);

    for (String id : List.of("north", "south")) {
      tenant.set(id);
      app.context.getBean(Writer.class).change("delivered");
      crashInChange(app, id);
    }

    List.of("north", "south").forEach(this::awaitEviction);
    for (DataSource each : List.of(north, south)) {
      eventually(() -> count(each, "paddock_outbox WHERE state > 1") == 2);
    }
    assertThat(Outboxes.states(app.context.getBeanFactory())).hasSize(2);
    assertThat(output).doesNotContain("has written rows");
  }

  @Test
  void silentDatabaseWithManyTables_shutdownWaitsForAllAtOnce() throws SQLException {
    DataSource database = database();
    List<String> schemas = IntStream.range(0, 15).mapToObj(i -> "TENANT" + i).toList();
    for (String schema : schemas) {
      new JdbcTemplate(database).execute("CREATE SCHEMA " + schema);
      Outbox.createTable(database, schema + ".paddock_outbox");
    }
    SilentDatabase source = new SilentDatabase(withTenantSchema(database));
    // Poll rarely, so that marking the delivered rows is left to the shutdown.
    Instance app =
        start(
            source,
            source,
            "paddock.outbox.schemas=" + String.join(",", schemas),
            "paddock.outbox.poll-interval=1h");
    for (String schema : schemas) {
      tenant.set(schema);
      app.context.getBean(Writer.class).change(schema);
    }

    source.goSilent();
    try (EngineLog log = new EngineLog()) {
      // One table after the other would take 30 seconds.
      assertThat(CompletableFuture.runAsync(app.context::close))
          .succeedsWithin(Duration.ofSeconds(20));
      assertThat(log.lines()).anyMatch(line -> line.contains("cannot mark its last rows"));
    } finally {
      source.recover();
    }
  }

  @Test
  void silentDatabase_doesNotKeepASchemaOfAnotherFromGettingARelay() throws SQLException {
    SilentDatabase main = new SilentDatabase(database());
    DataSource healthy = withTenantSchema(database());
    new JdbcTemplate(healthy).execute("CREATE SCHEMA north");
    Outbox.createTable(healthy, "north.paddock_outbox");
    Instance app = start(main, healthy, "paddock.outbox.other-data-sources=written");
    main.goSilent();
    try {
      tenant.set("NORTH");

      crashInChange(app, "k");

      awaitEviction("k");
    } finally {
      main.recover();
    }
  }

  @Test
  void readOnlyOrTablelessRoutingTarget_getsNoOutboxRows_andOneWarning(CapturedOutput output)
      throws SQLException {
    DriverManagerDataSource primary = database();
    DriverManagerDataSource copy = database();
    new JdbcTemplate(copy)
        .execute("CREATE USER reader PASSWORD ''; GRANT SELECT ON paddock_outbox TO reader");
    DataSource replica = new DriverManagerDataSource(copy.getUrl().split(";", -1)[0], "reader", "");
    DataSource bare = database();
    new JdbcTemplate(bare).execute("DROP TABLE paddock_outbox");
    AbstractRoutingDataSource routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return tenant.get();
          }
        };
    routing.setTargetDataSources(Map.of("primary", primary, "replica", replica, "bare", bare));
    routing.afterPropertiesSet();
    Instance app = start(routing, routing);
    assertThat(output)
        .contains("finds no table paddock_outbox in main.bare")
        .doesNotContain("main.replica");

    for (String id : List.of("replica", "bare")) {
      tenant.set(id);
      redis.console().command("SET", "prices::" + id, "old");
      app.context.getBean(Writer.class).change(id);
      awaitEviction(id);
    }

    assertThat(StringUtils.countOccurrencesOf(output.getAll(), "The outbox has no row")).isOne();
    assertThat(output).contains("its database is read-only").doesNotContain("has written rows");
  }

  @Test
  void tenantSchemasOutbox_isPolledIfWrittenToOrConfigured_otherwiseItsRowsAreLogged(
      CapturedOutput output) throws SQLException {
    DataSource database = database();
    for (String schema : List.of("north", "south")) {
      new JdbcTemplate(database).execute("CREATE SCHEMA " + schema);
      Outbox.createTable(database, schema + ".paddock_outbox");
    }
    DataSource source = withTenantSchema(database);
    Instance first = start(source, source);
    tenant.set("NORTH");
    crashInChange(first, "written");
    awaitEviction("written");
    eventually(() -> output.getAll().contains("has started a relay for main.NORTH"));
    first.close();

    tenant.remove();
    redis.console().command("SET", "prices::written", "old");
    new JdbcTemplate(database)
        .execute(
            "INSERT INTO south.paddock_outbox SELECT * FROM north.paddock_outbox;"
                + " UPDATE south.paddock_outbox SET state = 0, due_at = 0");
    start(source, source, "paddock.outbox.schemas=south,west");
    awaitEviction("written");
    assertThat(output)
        .contains("has rows in main.NORTH", "no writable table paddock_outbox in schema west")
        .doesNotContain("has rows in main.SOUTH");
  }

  @Test
  void secondDataSource_getsOutboxRowsIfListedInOtherDataSources_otherwiseOneWarning(
      CapturedOutput output) throws SQLException {
    DataSource main = database();
    DataSource other = database();
    Instance unlisted = start(main, other);
    List.of("a", "b").forEach(unlisted.context.getBean(Writer.class)::change);
    assertThat(StringUtils.countOccurrencesOf(output.getAll(), "The outbox has no row")).isOne();
    assertThat(output).contains("Writer.change, because Spring has bound no connection");
    unlisted.close();

    crashInChange(start(main, other, "paddock.outbox.other-data-sources=written"), "k");

    awaitEviction("k");
    assertThat(count(main, "paddock_outbox")).isZero();
  }

  @Test
  void commitByATransactionManagerThatIsNotABean_warnsOnceOfTheMissingRow(CapturedOutput output)
      throws SQLException {
    DataSource source = database();
    Instance app = start(source, source);
    Writer writer = app.context.getBean(Writer.class);
    var bean = app.context.getBean(DataSourceTransactionManager.class);

    writer.change("k");
    writer.around("k", () -> new TransactionTemplate(bean).execute(status -> true));
    new TransactionTemplate(manager(source))
        .executeWithoutResult(status -> writer.around("k", () -> {}));
    assertThat(count(source, "paddock_outbox")).isEqualTo(3);
    assertThat(output).doesNotContain("The outbox has no row");

    for (int i = 0; i < 2; i++) {
      writer.around("k", () -> new TransactionTemplate(manager(source)).execute(status -> true));
    }
    assertThat(StringUtils.countOccurrencesOf(output.getAll(), "The outbox has no row")).isOne();
    assertThat(output).contains("Writer.around");
  }
}
