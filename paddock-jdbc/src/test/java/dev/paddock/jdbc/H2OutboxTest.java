/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryPaddock;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RequestFate;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the outbox contract on H2, along with the database-independent outbox tests. */
final class H2OutboxTest extends OutboxContract {
  private long clockStepMillis;

  @Override
  Connection connect() throws SQLException {
    return DriverManager.getConnection("jdbc:h2:mem:outbox;DB_CLOSE_DELAY=-1");
  }

  @Override
  long databaseMillis() {
    return super.databaseMillis() + clockStepMillis;
  }

  @Test
  void createTable_behindDruidsSqlFilter_createsTheIndex() throws SQLException {
    sql("DROP TABLE " + table);
    try (var filtered = DruidWall.around(pooled, this::connect)) {
      Outbox.createTable(filtered, table);
    }
    assertThat(count("information_schema.indexes WHERE LOWER(index_name) = '" + table + "_due'"))
        .isOne();
  }

  @Test
  void tableWithATimestampColumn_isRefused_withTheDatabasesError() throws SQLException {
    String name = table + "_wrong";
    Outbox.createTable(pool.dataSource(), name);
    sql("ALTER TABLE " + name + " DROP COLUMN created_at");
    sql("ALTER TABLE " + name + " ADD COLUMN created_at TIMESTAMP");

    assertThatThrownBy(new OutboxTable(pool.dataSource(), name, "shop")::requireTable)
        .hasMessageContaining("not comparable");
    assertThatThrownBy(() -> Outbox.createTable(pool.dataSource(), name))
        .hasStackTraceContaining("not comparable");
  }

  @Test
  void redisOutageLongerThanRowRetention_invalidationsAreStillDeliveredAfterRecovery()
      throws SQLException {
    put("before", "during");
    InMemoryRedis.Saved snapshot = redis.save();
    tx.invalidate(cache, "before");
    commit();
    Outbox relay = survivor();
    redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    tx.invalidate(cache, "during");
    connection.commit();
    pass(30);
    assertThat(relay.state().backlog()).isOne();
    assertThat(relay.state().oldestAge()).isEqualTo(Duration.ofSeconds(30));
    assertThat(relay.state().failures()).isBetween(1L, 15L);

    redis.restart(snapshot);
    redis.setInterceptor(request -> RequestFate.DELIVERED);
    pass(5);
    assertThat(read("before")).isNull();
    assertThat(read("during")).isNull();
    assertThat(relay.state().backlog()).isZero();
  }

  @Test
  void invalidationsQueuedLocallyWhileRedisIsReadOnly_stayInTheOutboxBacklog() throws SQLException {
    Paddock writer = fleet.newProcess();
    Cache<String, String> posts = posts(writer).returnWhenQueued(true).build();
    tx = start("shop", Invalidators.of(writer), null).on(connection);
    redis.setReadOnly(true);
    tx.invalidate(posts, "a");
    tx.clear(posts);
    assertThat(commit()).isFalse();
    pass(3);
    assertThat(outbox.state().backlog()).isEqualTo(2);
  }

  @Test
  void connectionPoolDown_commitStillInvalidates_andLeftoverRowsAreDeliveredAfterRecovery()
      throws SQLException {
    put("a", "abandoned");
    pool.down = true;
    outbox.on(connection).invalidate(cache, "abandoned");
    tx.invalidate(cache, "a");
    assertThat(commit()).isTrue();
    pass(30);
    assertThat(outbox.state().databaseAvailable()).isFalse();
    assertThat(read("a")).isNull();

    pool.down = false;
    pass(2);
    assertThat(read("abandoned")).isNull();
    assertThat(outbox.state().databaseAvailable()).isTrue();
    assertThat(outbox.state().backlog()).isZero();
  }

  @Test
  void unreadableRows_stayAndBlockNoOthers() throws SQLException {
    put("a");
    tx.invalidateAll(cache, Collections.nCopies(OutboxStore.BATCH_SIZE + 1, "damaged"));
    connection.commit();
    sql("UPDATE " + table + " SET payload = X'02', due_at = 0");
    tx.invalidate(cache, "a");
    connection.commit();
    pass(2);

    assertThat(read("a")).isNull();
    assertThat(outbox.state().backlog()).isEqualTo(OutboxStore.BATCH_SIZE + 1);
  }

  @Test
  void databaseClockStepsBack_rowsAreStillDelivered() throws SQLException {
    put("a");
    tx.invalidate(cache, "a");
    connection.commit();
    clockStepMillis = -3_600_000;
    pass(2);
    assertThat(read("a")).isNull();
  }

  @Test
  void redisRestartsUndetectable_invalidationIsResentOnASchedule() throws SQLException {
    outbox.close();
    Invalidator blind =
        OneConnectionPool.replacing(
            Invalidator.class,
            Invalidators.of(fleet.paddock()),
            "recentGeneration",
            () -> completedFuture(Generation.UNKNOWN));
    outbox = start("shop", blind, null);
    tx = outbox.on(connection);
    put("a");
    InMemoryRedis.Saved snapshot = redis.save();
    tx.invalidate(cache, "a");
    commit();
    for (int seconds : new int[] {6, 30, RETENTION_SECONDS + 2}) {
      redis.restart(snapshot);
      pass(seconds);
      assertThat(read("a")).isNull();
    }
    assertThat(outbox.state().repeated()).isEqualTo(3);
    assertThat(rows()).isZero();
  }

  @Test
  void rowWithOneResendLeft_isResentAndDeletedEvenIfRedisRestartsCanBeDetected()
      throws SQLException {
    tx.invalidate(cache, "a");
    commit();
    pass(1);
    sql("UPDATE " + table + " SET state = " + (OutboxRow.REPEATS_FINISHED - 1) + ", due_at = 0");

    pass(2);

    assertThat(outbox.state().repeated()).isOne();
    assertThat(rows()).isZero();
  }

  @Test
  void redisRestartCheck_stopsCachingTheServerIdOnceAProxyAlternatesBetweenServers() {
    AtomicLong server = new AtomicLong(1);
    Paddock proxied =
        Paddock.newBuilder()
            .environment(time)
            .closeOnShutdown(false)
            .store((env, options) ->
                OneConnectionPool.replacing(
                    FillStore.class,
                    InMemoryPaddock.storeOn(redis, "proxied").open(env, options),
                    "generation",
                    () -> completedFuture(new Generation(server.get(), true))))
            .build();
    Invalidator invalidator = Invalidators.of(proxied);
    Invalidation any = invalidator.ofKey(posts(proxied).build(), "a");
    List<Long> stamps = new ArrayList<>();
    for (long first : new long[] {1, 2, 1}) {
      server.set(first);
      await(invalidator.recentGeneration(any));
      server.set(3);
      stamps.add(await(invalidator.recentGeneration(any)).id());
      pass(2);
    }
    assertThat(stamps).containsExactly(1L, 2L, 3L);
  }

  @Test
  void twoBatchesOfCustomPayloadRows_areAllHandledWithAtMostSixRedisCommands() throws SQLException {
    outbox.close();
    AtomicInteger handled = new AtomicInteger();
    tx =
        start("shop", Invalidators.of(fleet.paddock()), (name, bytes) -> handled.incrementAndGet())
            .on(connection);
    for (int i = 0; i < 2 * OutboxStore.BATCH_SIZE; i++) {
      tx.custom(cache, "sample", Integer.toString(i).getBytes(UTF_8));
    }
    AtomicInteger commands = new AtomicInteger();
    redis.setInterceptor(request -> {
      commands.incrementAndGet();
      return RequestFate.DELIVERED;
    });
    assertThat(commit()).isTrue();
    assertThat(handled).hasValue(2 * OutboxStore.BATCH_SIZE);
    assertThat(commands).hasValueBetween(2, 6);
  }

  @Test
  void invalidation_whoseDeferredOutboxInsertIsNeverFlushed_stillEvictsOnCommit()
      throws SQLException {
    put("a");
    tx.deferInserts().invalidate(cache, "a");
    assertThat(commit()).isTrue();
    assertThat(read("a")).isNull();
  }

  @Test
  void badInput_isRejectedBeforeAnyRowIsInserted() throws SQLException {
    Cache<String, String> foreign = posts(fleet.newProcess()).build();
    Cache<String, String> untagged =
        fleet
            .paddock()
            .<String, String>cache("plain", Codecs.string())
            .timeToLive(Duration.ofDays(1))
            .build();
    Outbox.Builder builder = Outbox.newBuilder("shop", pool.dataSource(), fleet.paddock());

    assertThatThrownBy(() -> tx.invalidate(foreign, "a")).hasMessageContaining("another Paddock");
    assertThatThrownBy(() -> tx.clear(untagged)).hasMessageContaining("tagLag");
    assertThatThrownBy(() -> tx.invalidateAll(cache, List.of("a", "x".repeat(100_000))))
        .hasMessageContaining("the limit is");
    assertThatThrownBy(() -> outbox.on(pooled).invalidate(cache, "a"))
        .hasMessageContaining("setAutoCommit(false)");
    assertThatThrownBy(() -> builder.table("a; b")).hasMessageContaining("table name");
    assertThatThrownBy(() -> builder.retention(Duration.ZERO)).hasMessageContaining("retention");
    assertThatThrownBy(() -> Outbox.newBuilder("", pool.dataSource(), fleet.paddock()))
        .hasMessageContaining("outbox name");
    connection.commit();
    assertThat(rows()).isZero();
  }

  @Test
  void warnings_containNeitherKeysNorPasswords() throws SQLException {
    try (CapturedLog log = new CapturedLog()) {
      pool.down = true;
      redis.setReadOnly(true);
      tx.invalidate(cache, "secret");
      commit();
      pass(5);

      assertThat(log.text())
          .containsOnlyOnce("cannot poll")
          .containsOnlyOnce("cannot deliver")
          .doesNotContain("secret");
    }
  }

  static Stream<Exception> failuresOfAMistypedUrl() {
    return Stream.of(
        new SQLException("FATAL: database shop;password=secret does not exist", "3D000"),
        new IllegalStateException("The driver does not accept postgres://shop:secret@db/shop"));
  }

  /** A data source can get a new URL while it is in use, as in Spring Cloud's refresh scope. */
  @ParameterizedTest
  @MethodSource("failuresOfAMistypedUrl")
  void urlMistypedAfterTheStart_isQuotedInNoWarning(Exception failure) throws SQLException {
    try (CapturedLog log = new CapturedLog()) {
      pool.failure = failure;
      pool.down = true;
      pass(1);
      tx.invalidate(cache, "a");
      commit();
      outbox.close();

      assertThat(log.text())
          .contains("cannot poll", "cannot mark", failure.getClass().getName())
          .doesNotContain("secret");
    }
  }

  @Test
  void statementThatFailsInAPoll_isQuoted() throws SQLException {
    try (CapturedLog log = new CapturedLog()) {
      sql("ALTER TABLE " + table + " DROP COLUMN payload");
      pass(1);

      assertThat(log.text()).contains("cannot poll", "\"PAYLOAD\" not found");
    }
  }

  @Test
  void outboxMessage_encodesToAFixedByteLayout() {
    StoreKey target = StoreKey.of("c:".getBytes(UTF_8), "t".getBytes(UTF_8));
    assertThat(
            new OutboxMessage(new Invalidation(Invalidation.Kind.TAG, "c", target, 2, 3), null)
                .encode())
        .asHexString()
        .isEqualTo(
            "0154"
                + "0000000000000002"
                + "0000000000000003"
                + "00000002633A"
                + "0000000174"
                + "00000000");
  }
}
