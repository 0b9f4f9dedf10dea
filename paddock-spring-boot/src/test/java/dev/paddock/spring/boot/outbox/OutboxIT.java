/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outbox;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.HotKeys;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.jdbc.Outbox;
import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import dev.paddock.spring.boot.internal.cache.outbox.Outboxes;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CommandCounter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.Advised;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the outbox with ordinary cache annotations, on H2. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class OutboxIT {
  private static final String ENABLED = "paddock.outbox.enabled=true";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final DataSource database =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
  private final JdbcTemplate jdbc = new JdbcTemplate(database);
  private final List<Instance> started = new ArrayList<>();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private Runnable beforeCommit = () -> {};
  private Runnable afterRelease = () -> {};
  private boolean crashing;

  /** While {@code crashing} is set, simulates a crash after the commit and before its callbacks. */
  private final DataSourceTransactionManager manager =
      new DataSourceTransactionManager(database) {
        @Override
        protected void doCommit(DefaultTransactionStatus status) {
          beforeCommit.run();
          super.doCommit(status);
          if (crashing) {
            throw new TransactionSystemException("crash");
          }
        }

        @Override
        protected void doCleanupAfterCompletion(Object transaction) {
          super.doCleanupAfterCompletion(transaction);
          afterRelease.run();
        }
      };

  private final DataSourceTransactionManager otherManager =
      new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));

  @EnableTransactionManagement(order = 0)
  static class TransactionOutside {}

  @EnableTransactionManagement
  static class CacheOutside {}

  /** Has no {@code toString}, so Redis caches reject it as a key. */
  static class Form {}

  static class Editor {
    @Transactional
    @CacheEvict(cacheNames = "forms", key = "#p0")
    public void save(Object form, Runnable body) {
      body.run();
    }

    @CacheEvict(cacheNames = "forms", allEntries = true)
    public void importAll(Runnable body) {
      body.run();
    }

    @CachePut(cacheNames = "forms", key = "#p0")
    public String put(String id, Runnable body) {
      body.run();
      return "new";
    }

    @Transactional
    public void uncached(Runnable body) {
      body.run();
    }
  }

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private Instance start(String mode, boolean cacheOutside, String... properties)
      throws SQLException {
    Outbox.createTable(database);
    Instance instance =
        new Instance(
            redis.port(),
            context -> {
              TestPropertyValues.of(ENABLED).applyTo(context);
              context.register(
                  Ledger.class,
                  Editor.class,
                  cacheOutside ? CacheOutside.class : TransactionOutside.class,
                  LenientErrors.class);
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(PaddockMetrics.class, () -> PaddockMetrics.of(meters));
              context.registerBean(DataSourceTransactionManager.class, () -> manager);
              context.registerBean(
                  "otherManager",
                  DataSourceTransactionManager.class,
                  () -> otherManager,
                  definition -> definition.setAutowireCandidate(false));
              context.registerBean(
                  "byArgument",
                  CacheResolver.class,
                  () ->
                      call ->
                          List.of(
                              context
                                  .getBean(CacheManager.class)
                                  .getCache((String) call.getArgs()[0])));
              if (!mode.equals("native")) {
                Instance.manager(
                        factory -> {
                          var builder =
                              mode.equals("custom")
                                  ? RedisCacheManager.builder(new TemplateWriter(factory))
                                  : RedisCacheManager.builder(factory);
                          return (mode.equals("aware") ? builder.transactionAware() : builder)
                              .build();
                        })
                    .accept(context);
              }
            },
            properties);
    started.add(instance);
    Advised proxy = (Advised) instance.context.getBean(Ledger.class);
    assertThat(proxy.getAdvisors()[0].getAdvice() instanceof CacheInterceptor)
        .isEqualTo(cacheOutside);
    return instance;
  }

  private void inTransaction(Runnable body) {
    new TransactionTemplate(manager).executeWithoutResult(status -> body.run());
  }

  private void inOtherDatabase(Runnable body) {
    new TransactionTemplate(otherManager).executeWithoutResult(status -> body.run());
  }

  private void rolledBack(Runnable body) {
    new TransactionTemplate(manager)
        .executeWithoutResult(status -> {
          body.run();
          status.setRollbackOnly();
        });
  }

  private void afterCommit(Runnable callback) {
    inTransaction(() ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                callback.run();
              }
            }));
  }

  private int rowsOf(Runnable write) {
    String count = "SELECT COUNT(*) FROM paddock_outbox";
    int before = jdbc.queryForObject(count, Integer.class);
    write.run();
    return jdbc.queryForObject(count, Integer.class) - before;
  }

  private static String value(Instance app, String id) {
    return app.cache(id).get(id, String.class);
  }

  /** Simulates a reader that caches the old row while the transaction is open. */
  private static void cacheOld(Instance app, String id) {
    later(
            () -> {
              eventually(() -> {
                app.cache(id).put(id, "old");
                return "old".equals(value(app, id));
              });
              return true;
            })
        .join();
  }

  private Map<String, Consumer<String>> writes(Instance app) {
    Ledger ledger = app.context.getBean(Ledger.class);
    Map<String, Consumer<String>> all = new TreeMap<>();
    all.put("evict", id -> ledger.evict(id, () -> {}));
    all.put("clear", ledger::clear);
    all.put("evictBefore", ledger::evictBefore);
    all.put("clearBefore", ledger::clearBefore);
    all.put("put", ledger::put);
    all.put("evictIf", id -> ledger.evictIf(id, true));
    all.put("around", id -> ledger.evictAround(id, () -> inTransaction(() -> {})));
    Map.copyOf(all)
        .forEach((name, write) ->
            all.put(name + "InOuter", id -> inTransaction(() -> write.accept(id))));
    all.put("manualEvict", id -> inTransaction(() -> app.cache(id).evict(id)));
    all.put("manual:clear", id -> inTransaction(app.cache(id)::clear));
    all.put("async", id -> inTransaction(() -> assertThat(ledger.evictLater(id)).isNotDone()));
    all.put("requiresNew", id -> rolledBack(() -> ledger.evictSeparately(id)));
    all.put(
        "twoDatabases", id -> inTransaction(() -> inOtherDatabase(() -> app.cache(id).evict(id))));
    return all;
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({"native,false", "adopted,false", "aware,true"})
  void cacheWrite_withOtherAdvisorOrdersAndCacheManagers_addsAnOutboxRowDeliveredAtCommit(
      String mode, boolean cacheOutside) throws SQLException {
    everyWrite_isOneRowOfItsTransaction_deliveredAtTheCommit(mode, cacheOutside);
  }

  @ParameterizedTest
  @CsvSource({"native,true", "adopted,true", "aware,false"})
  void everyWrite_isOneRowOfItsTransaction_deliveredAtTheCommit(String mode, boolean cacheOutside)
      throws SQLException {
    Instance app = start(mode, cacheOutside, "paddock.outbox.poll-interval=1m");
    Ledger ledger = app.context.getBean(Ledger.class);
    writes(app)
        .forEach((id, write) -> {
          beforeCommit = () -> cacheOld(app, id);
          // With two databases, a transaction-aware cache defers the inner transaction's
          // eviction. It then runs inside the outer transaction, which adds a second outbox
          // row.
          int rows = mode.equals("aware") && id.equals("twoDatabases") ? 2 : 1;
          assertThat(rowsOf(() -> write.accept(id))).as(id).isEqualTo(rows);
          assertThat(value(app, id)).as(id).isNotEqualTo("old");
          assertThat(rowsOf(() -> rolledBack(() -> write.accept(id))))
              .as(id + " rolled back")
              .isEqualTo(id.equals("requiresNew") ? 1 : 0);
        });
    beforeCommit = () -> {};

    ledger.put("kept");
    assertThat(value(app, "kept")).isEqualTo("new kept");
    assertThat(rowsOf(() -> ledger.evictIf("kept", false))).isZero();
    assertThat(rowsOf(() -> ledger.find("read"))).isZero();
    Runnable failure =
        () -> {
          throw new IllegalStateException("failed");
        };
    assertThat(
            rowsOf(
                () -> assertThatThrownBy(() -> ledger.evict("kept", failure)).hasMessage("failed")))
        .isZero();
    assertThat(value(app, "kept")).isEqualTo("new kept");

    for (Runnable rowless :
        List.<Runnable>of(
            () -> ledger.evictReadOnly("k"),
            () -> ledger.evictAround("k", () -> {}),
            () -> afterCommit(() -> app.cache("k").evictIfPresent("k")))) {
      cacheOld(app, "k");
      assertThat(rowsOf(rowless)).isZero();
      assertThat(value(app, "k")).isNull();
    }

    jdbc.execute("CREATE TABLE entry (id INT); DROP TABLE paddock_outbox");
    assertThatThrownBy(() -> ledger.evict("k", () -> jdbc.update("INSERT INTO entry VALUES (1)")))
        .as("despite a lenient error handler")
        .hasMessageContaining("outbox");
    assertThat(jdbc.queryForList("SELECT * FROM entry")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"native,true", "adopted,false"})
  @Tag("ci")
  void frozenRedis_writerReleasesItsDatabaseConnectionBeforeWaiting(
      String mode, boolean cacheOutside) throws Exception {
    Instance app = start(mode, cacheOutside, "paddock.outbox.poll-interval=1m");
    Ledger ledger = app.context.getBean(Ledger.class);
    CountDownLatch released = new CountDownLatch(1);
    afterRelease = released::countDown;
    beforeCommit =
        () -> {
          cacheOld(app, "k");
          redis.pause();
        };
    CompletableFuture<String> write =
        later(() -> {
          ledger.evict("k", () -> {});
          return value(app, "k");
        });
    try {
      eventually(() -> released.getCount() == 0);
    } finally {
      redis.resume();
    }
    assertThat(write.join()).isNull();
  }

  @Tag("ci")
  @ParameterizedTest
  @ValueSource(strings = {"adopted", "aware"})
  void frozenRedis_asyncPutsHoldNoDatabaseConnection_andKeepTheirOrder(String mode)
      throws Exception {
    Instance.assumeBackgroundPuts();
    Instance app =
        start(mode, true, "paddock.outbox.poll-interval=1m", "paddock.command-timeout=1m");
    Editor editor = app.context.getBean(Editor.class);
    editor.uncached(() -> editor.put("warm", () -> {}));
    eventually(() -> app.cache("forms").get("warm") != null);
    CountDownLatch released = new CountDownLatch(1);
    redis.pause();
    CompletableFuture<Boolean> evicted =
        later(() -> {
          for (String id : List.of("first", "kept", "evicted")) {
            inTransaction(() -> editor.put(id, () -> {}));
          }
          app.cache("forms").evict("evicted");
          released.countDown();
          return app.cache("forms").get("evicted") == null;
        });
    try {
      assertThat(released.await(20, TimeUnit.SECONDS)).isTrue();
    } finally {
      redis.resume();
    }
    assertThat(evicted.join()).isTrue();
    eventually(() -> "new".equals(app.cache("forms").get("kept", String.class)));
    assertThat(app.cache("forms").get("evicted")).isNull();
  }

  @Test
  void stoppedApplication_leavesItsRowsToTheRelay_withoutFailures() throws SQLException {
    Instance app = start("adopted", true, "paddock.outbox.poll-interval=20ms");
    Outboxes outboxes = app.context.getBean(Outboxes.class);
    beforeCommit = () -> cacheOld(app, "k");
    outboxes.stop();

    app.context.getBean(Editor.class).uncached(() -> app.cache("k").evict("k"));

    assertThat(value(app, "k")).isEqualTo("old");
    outboxes.start();
    eventually(() -> value(app, "k") == null);
    assertThat(Outboxes.states(app.context.getBeanFactory()).values())
        .singleElement()
        .satisfies(state -> assertThat(state.failures()).isZero());
  }

  @Test
  void transactionalMethodWithoutCacheAnnotations_returnsAfterItsEvictionsAreSent()
      throws SQLException {
    Instance app = start("adopted", true, "paddock.outbox.poll-interval=1m");
    beforeCommit = () -> cacheOld(app, "k");
    app.context.getBean(Editor.class).uncached(app.cache("k")::clear);
    assertThat(redis.console().command("EXISTS", "k::k")).isEqualTo(0L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "aware"})
  @Tag("ci")
  void putAfterTheCommit_isNotEvictedByTheOutbox(String mode) throws SQLException {
    Instance app = start(mode, true, "paddock.outbox.poll-interval=1m");
    Editor editor = app.context.getBean(Editor.class);
    for (int i = 0; i < 20; i++) {
      editor.put("inner" + i, () -> inTransaction(() -> {}));
      String deferred = "deferred" + i;
      editor.uncached(() -> editor.put(deferred, () -> {}));
    }
    for (int i = 0; i < 20; i++) {
      for (String key : List.of("inner" + i, "deferred" + i)) {
        eventually(() -> "new".equals(app.cache("forms").get(key, String.class)));
      }
    }
  }

  @Test
  void onMySql_rowsAreInsertedAfterTheLastSavepoint() throws SQLException {
    Instance app = start("adopted", true, "paddock.outbox.poll-interval=1m");
    Ledger ledger = app.context.getBean(Ledger.class);
    Runnable evict = () -> assertThat(rowsOf(() -> ledger.evict("k", () -> {}))).isZero();
    assertThat(rowsOf(() -> inTransaction(evict))).isOne();

    Editor editor = app.context.getBean(Editor.class);
    Runnable twoCommits = () -> Stream.of(1, 2).forEach(each -> inTransaction(() -> {}));
    assertThat(rowsOf(() -> editor.importAll(twoCommits))).isEqualTo(2);

    beforeCommit = () -> app.cache("k").evict("during the final flush");
    assertThat(rowsOf(() -> inTransaction(evict))).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "adopted"})
  @Tag("ci")
  void keyThatCannotBeConverted_goesToTheErrorHandler_andTheWriteCommits(String mode)
      throws SQLException {
    Editor editor = start(mode, true).context.getBean(Editor.class);
    jdbc.execute("CREATE TABLE entry (id INT)");
    editor.save(new Form(), () -> jdbc.update("INSERT INTO entry VALUES (1)"));
    assertThat(jdbc.queryForList("SELECT * FROM entry")).hasSize(1);
  }

  @Test
  @Tag("ci")
  void cacheClearAround200Commits_adds200OutboxRows_butScansRedisAtMost100Times()
      throws SQLException {
    Instance app = start("adopted", true, "paddock.outbox.poll-interval=1m");
    Editor editor = app.context.getBean(Editor.class);
    Runnable commits =
        () -> {
          for (int i = 0; i < 200; i++) {
            editor.uncached(() -> {});
          }
        };
    try (CommandCounter commands = CommandCounter.on(redis)) {
      assertThat(rowsOf(() -> editor.importAll(commits))).isEqualTo(200);
      assertThat(commands.counts().get("KEYS")).isBetween(2L, 100L);
    }
    assertThat(Outboxes.states(app.context.getBeanFactory()).values())
        .singleElement()
        .satisfies(state -> assertThat(state.delivered()).isEqualTo(200));
  }

  @ParameterizedTest
  @CsvSource({"off,false", "no,false", "0,false", "on,true", "TRUE,true"})
  @Tag("ci")
  void outboxEnabledProperty_acceptsBooleanSpellingsSuchAsOnOffNoAndZero(
      String value, boolean enabled) throws SQLException {
    Outbox.createTable(database);
    Contexts.runner(redis.port())
        .withBean(DataSource.class, () -> database)
        .withPropertyValues("paddock.outbox.enabled=" + value)
        .run(context -> assertThat(context.containsBean(Outboxes.BEAN_NAME)).isEqualTo(enabled));
  }

  @Test
  @Tag("ci")
  void evictionInAnotherDatabasesTransaction_withNoWritableOuterOne_evictsWithoutAnOutboxRow()
      throws SQLException {
    Instance app = start("native", true, "paddock.outbox.poll-interval=1m");
    Runnable evict = () -> inOtherDatabase(() -> app.cache("k").evict("k"));
    TransactionTemplate readOnly = new TransactionTemplate(manager);
    readOnly.setReadOnly(true);
    for (Runnable rowless :
        List.<Runnable>of(
            evict,
            () -> readOnly.executeWithoutResult(status -> evict.run()),
            () -> afterCommit(evict))) {
      cacheOld(app, "k");
      assertThat(rowsOf(rowless)).isZero();
      assertThat(value(app, "k")).isNull();
    }
  }

  @Tag("ci")
  @ParameterizedTest
  @CsvSource({"native,true", "adopted,false", "aware,true", "custom,false"})
  void crashAfterCommit_isRepairedByAProcessThatNeverUsedTheCaches(
      String mode, boolean cacheOutside) throws SQLException {
    Instance app = start(mode, cacheOutside, "paddock.outbox.poll-interval=1m");
    app.context.getBean(Ledger.class).put("untouched");
    crashing = true;
    writes(app)
        .forEach((id, write) -> {
          beforeCommit = () -> cacheOld(app, id);
          assertThatThrownBy(() -> write.accept(id)).hasMessage("crash");
        });
    app.close();
    meters.clear();

    Instance survivor = start(mode, cacheOutside, "paddock.outbox.poll-interval=50ms");
    Set<String> ids = writes(survivor).keySet();
    eventually(() ->
        meters.get("paddock.outbox.delivery").tag("outcome", "delivered").functionCounter().count()
                > 0
            && meters.get("paddock.outbox.backlog").gauge().value() == 0);
    ids.forEach(id -> eventually(() -> value(survivor, id) == null));
    assertThat(value(survivor, "untouched")).isEqualTo("new untouched");

    var beans = survivor.context.getBeanFactory();
    assertThat(PaddockHealth.of(beans).status()).isEqualTo(PaddockHealth.UP);
    jdbc.execute("DROP TABLE paddock_outbox");
    eventually(() -> PaddockHealth.of(beans).status().equals(PaddockHealth.DEGRADED));
    assertThat(new PaddockEndpoint(beans, HotKeys.create(), List::of).all().get("outbox"))
        .asString()
        .contains("databaseAvailable=false");
  }

  @Test
  void startup_withMissingOutboxPrerequisites_failsAndNamesThem() throws SQLException {
    var none = Contexts.runner(redis.port()).withPropertyValues(ENABLED);
    var one = none.withBean("orders", DataSource.class, () -> database);
    var two =
        one.withBean(
            "reports", DataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:"));
    assertFails(none, "needs a DataSource");
    assertFails(one, "CREATE TABLE");
    assertFails(
        one.withUserConfiguration(Instance.Setup.class).withPropertyValues(Instance.ADOPTED),
        "CREATE TABLE");
    assertFails(two, "paddock.outbox.data-source to one of the DataSource beans [orders, reports]");
    assertFails(one.withPropertyValues("paddock.outbox.table=a;b"), "paddock.outbox.table = a;b");
    assertFails(
        one.withPropertyValues("paddock.outbox.other-data-sources=missing"),
        "paddock.outbox.other-data-sources = missing");
    Outbox.createTable(database);
    two.withPropertyValues("paddock.outbox.data-source=orders")
        .run(context -> assertThat(context).hasNotFailed());
  }

  private static void assertFails(ApplicationContextRunner runner, String message) {
    runner.run(context -> assertThat(context).getFailure().hasMessageContaining(message));
  }

  @Test
  @Tag("ci")
  void deliveredEviction_alsoRevokesTheLeaseOfALoadThroughACustomWriter() throws SQLException {
    Instance app = start(Instance.ADOPTED, false, "paddock.outbox.poll-interval=50ms");
    byte[] lease =
        AdoptedForm.leaseKey(new KeyRange("books::1", false).toggleSignalPrefix().bytes());
    beforeCommit = () -> redis.console().command("SET", lease, "a load of the old row");
    crashing = true;

    assertThatThrownBy(() ->
            new TransactionTemplate(manager)
                .execute(status -> app.cache("books").evictIfPresent("1")))
        .hasMessage("crash");

    eventually(() -> redis.console().command("EXISTS", lease).equals(0L));
  }
}
