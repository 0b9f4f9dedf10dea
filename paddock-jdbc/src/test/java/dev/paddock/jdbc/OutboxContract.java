/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.InMemoryPaddock;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the outbox on a real database, with an in-memory Redis and virtual time. */
abstract class OutboxContract {
  static final int RETENTION_SECONDS = 8;
  private static final AtomicInteger TABLES = new AtomicInteger();

  final InMemoryPaddock fleet = InMemoryPaddock.virtual(1);
  final VirtualEnvironment time = fleet.environment();
  final InMemoryRedis redis = fleet.redis();
  final Cache<String, String> cache = posts(fleet.paddock()).build();
  final String table = "outbox_" + TABLES.incrementAndGet();
  Connection connection;
  Connection pooled;
  OneConnectionPool pool;
  Outbox outbox;
  OutboxTransaction tx;

  abstract Connection connect() throws SQLException;

  /** Returns a statement that sets the session's time zone to one far from UTC. */
  String setTimeZone() {
    return "SET TIME ZONE '+09:00'";
  }

  @BeforeEach
  void open() throws SQLException {
    connection = connect();
    connection.setAutoCommit(false);
    pooled = connect();
    pool = new OneConnectionPool(pooled);
    Outbox.createTable(pool.dataSource(), table);
    outbox = start("shop", Invalidators.of(fleet.paddock()), null);
    tx = outbox.on(connection);
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
    pooled.setAutoCommit(true);
    sql("DROP TABLE " + table);
    pooled.close();
    fleet.close();
  }

  static CacheBuilder<String, String> posts(Paddock paddock) {
    return paddock
        .<String, String>cache("posts", Codecs.string())
        .keyPrefix("shöp:")
        .timeToLive(Duration.ofDays(1))
        .tagLag(Duration.ZERO);
  }

  Outbox start(String name, Invalidator invalidator, Outbox.CustomHandler handler)
      throws SQLException {
    return start(name, invalidator, handler, UnaryOperator.identity());
  }

  private Outbox start(
      String name,
      Invalidator invalidator,
      Outbox.CustomHandler handler,
      UnaryOperator<OutboxStore> decorator)
      throws SQLException {
    OutboxTable rows = new OutboxTable(pool.dataSource(), table, name);
    OutboxStore store =
        OneConnectionPool.replacing(OutboxStore.class, rows, "nowMillis", this::databaseMillis);
    OutboxRelay relay =
        new OutboxRelay(
            name,
            decorator.apply(store),
            invalidator,
            handler,
            Duration.ofSeconds(RETENTION_SECONDS),
            Duration.ofMillis(500));
    relay.start();
    return new Outbox(rows, relay, invalidator);
  }

  long databaseMillis() {
    return time.wallMillis();
  }

  /** Stops the writer's relay, and starts one in a process that has built no cache. */
  Outbox survivor() throws SQLException {
    outbox.close();
    return start("shop", Invalidators.of(fleet.newProcess()), null);
  }

  <T> T await(CompletionStage<T> stage) {
    return time.await(stage, Duration.ofMinutes(1));
  }

  void pass(int seconds) {
    time.advance(Duration.ofSeconds(seconds));
  }

  void put(String... keys) {
    Stream.of(keys).forEach(key -> await(cache.putAsync(key, "old")));
  }

  String read(String key) {
    return await(cache.lookupAsync(key)).value();
  }

  boolean commit() throws SQLException {
    connection.commit();
    return await(tx.afterCommitAsync());
  }

  void sql(String sql) throws SQLException {
    try (Statement statement = pooled.createStatement()) {
      statement.execute(sql);
    }
  }

  long rows() throws SQLException {
    return count(table);
  }

  long count(String from) throws SQLException {
    try (Statement statement = pooled.createStatement();
        ResultSet count = statement.executeQuery("SELECT COUNT(*) FROM " + from)) {
      count.next();
      return count.getLong(1);
    }
  }

  @Test
  void commit_evictsTheKeyOnce_andTheOutboxRowIsDeletedAfterTheRetentionPeriod()
      throws SQLException {
    put("a");
    tx.invalidate(cache, "a");
    assertThat(read("a")).isEqualTo("old");
    assertThat(commit()).isTrue();
    assertThat(read("a")).isNull();

    put("a");
    pass(RETENTION_SECONDS - 1);
    assertThat(rows()).isOne();
    pass(3);
    assertThat(rows()).isZero();
    assertThat(read("a")).isEqualTo("old");
    assertThat(outbox.state()).isEqualTo(new OutboxState(0, Duration.ZERO, 1, 0, 0, true));
  }

  @Test
  void rollbackAndSavepoints_removeTheirRows() throws SQLException {
    put("rolled back", "kept");
    tx.invalidate(cache, "rolled back");
    tx.rollback();
    tx.invalidate(cache, "kept");
    Savepoint savepoint = connection.setSavepoint();
    tx.invalidate(cache, "nested");
    connection.rollback(savepoint);
    assertThat(commit()).isTrue();
    pass(2);

    assertThat(read("rolled back")).isEqualTo("old");
    assertThat(read("kept")).isNull();
    assertThat(rows()).isOne();
    assertThat(outbox.state().backlog()).isZero();
  }

  @Test
  void deferredOutboxInserts_surviveARollbackToASavepointAndBlockNoOtherTransaction()
      throws SQLException {
    put("before", "undone", "rolled back");
    survivor();
    tx.deferInserts().invalidate(cache, "rolled back");
    tx.rollback();
    tx.invalidate(cache, "before");
    Savepoint savepoint = connection.setSavepoint();
    tx.invalidate(cache, "undone");
    connection.rollback(savepoint);
    try (Connection other = connect()) {
      other.setAutoCommit(false);
      outbox.on(other).invalidate(cache, "other");
      other.commit();
    }
    tx.flush();
    connection.commit();
    pass(2);

    assertThat(rows()).isEqualTo(3);
    assertThat(read("before")).isNull();
    assertThat(read("undone")).isNull();
    assertThat(read("rolled back")).isEqualTo("old");
  }

  @Test
  void writerCrashesAfterCommit_anotherProcessDeliversItsKeyTagAndClearInvalidations()
      throws SQLException {
    List<String> keys = List.of("nul\0key", "日本語😀", "'; --", "A ", "x".repeat(1_000));
    keys.forEach(this::put);
    put("a");
    await(cache.putAsync("tagged", "old", cache.options().tags("größe😀")));
    survivor();
    tx.invalidateAll(cache, keys);
    tx.invalidateTag(cache, "größe😀");
    connection.commit();
    assertThat(read("tagged")).isEqualTo("old");
    pass(2);

    assertThat(keys).allSatisfy(key -> assertThat(read(key)).isNull());
    assertThat(read("tagged")).isNull();
    assertThat(read("a")).isEqualTo("old");

    tx.clear(cache);
    connection.commit();
    pass(2);
    assertThat(read("a")).isNull();
  }

  @Test
  void longOpenTransaction_delaysNoOtherRows_andItsOwnRowIsKeptForResendAfterCommit()
      throws SQLException {
    put("slow");
    InMemoryRedis.Saved snapshot = redis.save();
    try (Connection slow = connect()) {
      slow.setAutoCommit(false);
      outbox.on(slow).invalidate(cache, "slow");
      tx.invalidateAll(cache, IntStream.range(0, 40).mapToObj(i -> "fast" + i).toList());
      connection.commit();
      Outbox.createTable(pool.dataSource(), table);
      pass(RETENTION_SECONDS + 3);
      assertThat(rows()).isZero();
      assertThat(read("slow")).isEqualTo("old");
      slow.commit();
    }
    pass(3);
    assertThat(read("slow")).isNull();

    redis.restart(snapshot);
    pass(1);
    assertThat(read("slow")).isNull();
  }

  @Test
  void redisRestartFromASnapshot_twoNewRelaysResendEachRowOnce() throws SQLException {
    put("first", "last");
    InMemoryRedis.Saved snapshot = redis.save();
    tx.invalidate(cache, "first");
    tx.invalidateAll(cache, Collections.nCopies(OutboxStore.BATCH_SIZE, "hot"));
    tx.invalidate(cache, "last");
    assertThat(commit()).isTrue();
    outbox.close();
    pass(10 * RETENTION_SECONDS);
    redis.restart(snapshot);
    assertThat(read("first")).isEqualTo("old");

    Outbox one = survivor();
    Outbox two = survivor();
    pass(3);

    assertThat(read("first")).isNull();
    assertThat(read("last")).isNull();
    assertThat(one.state().repeated() + two.state().repeated())
        .isEqualTo(OutboxStore.BATCH_SIZE + 2);
  }

  @Test
  void sharedTable_outboxWithAnotherNameIgnoresTheRows() throws SQLException {
    outbox.close();
    Outbox other = start("SHOP", Invalidators.of(fleet.newProcess()), null);
    tx.invalidate(cache, "a");
    connection.commit();
    pass(3);

    assertThat(other.state()).isEqualTo(new OutboxState(0, Duration.ZERO, 0, 0, 0, true));
    assertThat(survivor().state())
        .isEqualTo(new OutboxState(1, Duration.ofSeconds(3), 0, 0, 0, true));
  }

  @Test
  void poolWithDirtyReadsAndNoAutoCommit_relaySeesOnlyCommittedRows() throws SQLException {
    int isolation = pooled.getTransactionIsolation();
    pooled.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
    pooled.setAutoCommit(false);
    Outbox relay = survivor();
    tx.invalidate(cache, "a");
    pass(2);
    assertThat(relay.state()).isEqualTo(new OutboxState(0, Duration.ZERO, 0, 0, 0, true));

    connection.commit();
    pass(1);
    pooled.rollback();
    pass(3);
    assertThat(relay.state()).isEqualTo(new OutboxState(0, Duration.ZERO, 1, 0, 0, true));
    pooled.setTransactionIsolation(isolation);
  }

  @ParameterizedTest
  @ValueSource(
      ints = {Connection.TRANSACTION_READ_UNCOMMITTED, Connection.TRANSACTION_SERIALIZABLE})
  void failedStatement_leavesTheConnectionUsable(int level) throws SQLException {
    int isolation = pooled.getTransactionIsolation();
    pooled.setTransactionIsolation(level);
    OutboxTable missing = new OutboxTable(pool.dataSource(), "missing", "shop");
    assertThatThrownBy(missing::findFirstDuePerState).isInstanceOf(SQLException.class);
    assertThat(rows()).isZero();
    pooled.setTransactionIsolation(isolation);
  }

  @Test
  void schemaScript_onAnExistingTable_waitsForNoWriter() throws SQLException {
    tx.invalidate(cache, "a");
    for (String statement : OutboxDialect.of(pooled).ddl(table).split(";\\s+", -1)) {
      sql(statement);
    }
    assertThat(commit()).isTrue();
    assertThat(rows()).isOne();
  }

  @Test
  void slowFullScansOfTheOutboxTable_runLessOften_butRowsAreStillDeliveredAndDeleted()
      throws SQLException {
    outbox.close();
    AtomicLong sweeps = new AtomicLong();
    Environment slowed =
        OneConnectionPool.replacing(
            Environment.class, time, "nanoTime", () -> time.nanoTime() + sweeps.get() * 20_000_000);
    outbox =
        start(
            "shop",
            OneConnectionPool.replacing(
                Invalidator.class, Invalidators.of(fleet.paddock()), "environment", () -> slowed),
            null,
            store ->
                OneConnectionPool.replacing(
                    OutboxStore.class,
                    store,
                    "findFirstDuePerState",
                    () -> {
                      sweeps.incrementAndGet();
                      return store.findFirstDuePerState();
                    }));
    tx = outbox.on(connection);
    put("abandoned", "late");
    InMemoryRedis.Saved snapshot = redis.save();
    try (Connection slow = connect()) {
      slow.setAutoCommit(false);
      outbox.on(slow).invalidate(cache, "late");
      pass(1);
      tx.invalidate(cache, "abandoned");
      connection.commit();
      pass(2);
      assertThat(read("abandoned")).isNull();
      redis.restart(snapshot);
      pass(2);
      assertThat(read("abandoned")).isNull();
      pass(20);
      assertThat(rows()).isZero();
      assertThat(sweeps).hasValue(2);
      slow.commit();
    }
    pass(7);
    assertThat(read("late")).isNull();
    assertThat(sweeps).hasValue(3);
  }

  @Test
  void customPayloadRow_isKeptUntilAHandlerExists_andRedeliveredAfterARedisRestart()
      throws SQLException {
    byte[] payload = new byte[100_000];
    new Random(1).nextBytes(payload);
    put("sample");
    tx.custom(cache, "sample", payload);
    assertThat(commit()).isFalse();
    outbox.close();
    List<byte[]> handled = new ArrayList<>();
    start("shop", Invalidators.of(fleet.newProcess()), (name, bytes) -> handled.add(bytes));
    pass(3);
    assertThat(handled).containsExactly(payload);

    redis.restart();
    pass(1);
    assertThat(handled).hasSize(2);
    assertThat(read("sample")).isEqualTo("old");
  }

  @Test
  void databaseClock_ignoresTheSessionTimeZone() throws SQLException {
    sql(setTimeZone());
    long before = System.currentTimeMillis();
    long now = new OutboxTable(pool.dataSource(), table, "shop").nowMillis();
    assertThat(now).isBetween(before - 60_000, System.currentTimeMillis() + 60_000);
  }

  @Test
  void missingTable_failsAtStartupWithItsDdl() throws SQLException {
    sql("CREATE SCHEMA IF NOT EXISTS paddock_other");
    String name = "paddock_other.out$box";
    Outbox.Builder builder =
        Outbox.newBuilder("shop", pool.dataSource(), fleet.paddock()).table(name);
    assertThatThrownBy(builder::build)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("is missing", "CREATE TABLE IF NOT EXISTS " + name);

    Outbox.createTable(pool.dataSource(), name);
    try (Outbox built = builder.build()) {
      tx = built.on(connection);
      tx.invalidate(cache, "a");
      assertThat(commit()).isTrue();
    }
    OutboxTable store = new OutboxTable(pool.dataSource(), name, "shop");
    OutboxRow row = store.findFirstDuePerState().get(0);
    store.delete(List.of(row.id()), row.state());
    assertThat(store.findFirstDuePerState()).isEmpty();
    sql("DROP TABLE " + name);
  }

  @Test
  void everyStatement_passesDruidsSqlFilter() throws SQLException {
    sql("DROP TABLE " + table);
    try (var filtered = DruidWall.around(pooled, this::connect);
        Connection writer = filtered.getConnection()) {
      Outbox.createTable(filtered, table);
      OutboxTable store = new OutboxTable(filtered, table, "shop");
      store.requireTable();
      long now = store.nowMillis();
      OutboxRow row = new OutboxRow(new byte[16], "posts", new byte[1], OutboxRow.NEW, now);
      List<byte[]> ids = List.of(row.id());
      store.insert(writer, List.of(row), now);

      assertThat(store.backlog(0).rows()).isOne();
      assertThat(store.findFirstDuePerState()).hasSize(1);
      assertThat(store.findFirstDue(OutboxRow.NEW, 0)).isNotNull();
      assertThat(store.findDueBatch(row, now, true)).hasSize(1);
      assertThat(store.claimForDelivery(ids, OutboxRow.NEW, now, now)).isOne();
      store.updateState(ids, OutboxRow.REPEATS_FINISHED, now);
      store.delete(ids, OutboxRow.REPEATS_FINISHED);
      assertThat(rows()).isZero();
    }
  }
}
