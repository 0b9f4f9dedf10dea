/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheEvent;
import dev.paddock.spring.boot.PaddockCustomizer;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Interrupts loads at specific moments. {@link EarlyEndingsIT} picks the moment at random. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class InterruptedLoadsIT {
  private static final Fleets FLEETS = new Fleets();

  @AfterAll
  static void stop() {
    FLEETS.close();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "LETTUCE",
        "JEDIS",
        "SYNC",
        "ASIDE",
        "CUSTOM_WRITER",
        "ALWAYS_COORDINATED",
        "ALWAYS_INTERCEPTED_ASIDE"
      })
  void interruptedLoad_doesNotUndoAnotherInstancesEviction(Front front) {
    assertEvictionWins(front, (key, query) -> key.here().read(query));
  }

  @Test
  void interruptedSyncLoad_inACoordinatedCache_doesNotUndoAnEviction() {
    assertEvictionWins(
        Front.ALWAYS_COORDINATED, (key, query) -> key.here().app().library.sync(key.id(), query));
  }

  @Test
  void syncMethodThatFailsByInterrupt_inACoordinatedCache_keepsAnotherInstancesPut() {
    FleetKey key = FLEETS.newKey(Front.ALWAYS_COORDINATED);
    HeldQuery query =
        new HeldQuery(() -> {
          Thread.currentThread().interrupt();
          throw new IllegalStateException("interrupted");
        });
    var call = Library.later(() -> key.here().app().library.sync(key.id(), query));
    query.awaitRuns(1);
    key.there().app().cache("books").put(key.id(), "new");
    key.there().app().awaitIdle();
    query.release();

    assertThatThrownBy(call::join).hasRootCauseMessage("interrupted");
    assertThat(key.cached()).isEqualTo("new");
  }

  private static void assertEvictionWins(Front front, BiConsumer<FleetKey, HeldQuery> read) {
    // Repeat, because Lettuce ignores the interrupt flag if the reply has already arrived.
    for (int round = 0; round < 10; round++) {
      FleetKey key = FLEETS.newKey(front);
      HeldQuery query = new HeldQuery(() -> interruptAndReturn("old"));
      CompletableFuture<Boolean> keptFlag =
          Library.later(() -> {
            try {
              read.accept(key, query);
            } catch (DataAccessException e) {
              // The application's own put fails on an interrupted thread without Paddock too.
              assertThat(front).isNotIn(Front.LETTUCE, Front.JEDIS, Front.SYNC, Front.ASIDE);
            }
            return Thread.interrupted();
          });
      query.awaitRuns(1);
      key.there().eviction().run();
      key.there().app().awaitIdle();
      query.release();

      assertThat(keptFlag.join()).isTrue();
      assertThat(key.cached()).isEqualTo("missed");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "SYNC", "ASIDE"})
  void interruptedLoad_withNoWriteMeanwhile_isStored(Front front) {
    FleetKey key = FLEETS.newKey(front);

    assertThat(key.here().read(() -> interruptAndReturn("Tides"))).isEqualTo("Tides");

    assertThat(Thread.interrupted()).isTrue();
    assertThat(key.cached()).isEqualTo("Tides");
  }

  @Test
  void threadThatStaysInterrupted_onJedis_stillFillsTheCache() {
    FleetKey key = FLEETS.newKey(Front.JEDIS);

    Thread.currentThread().interrupt();
    key.here().read(() -> "Tides");

    assertThat(Thread.interrupted()).isTrue();
    assertThat(key.cached()).isEqualTo("Tides");
  }

  /**
   * On Spring Boot 4, a lease is released over the reactive connection, so the release could
   * overtake the request for the lease.
   */
  @Test
  void interruptDuringASlowLeaseRequest_leavesNoLease_andIsNoStoreFailure() {
    AtomicReference<Runnable> onMiss = new AtomicReference<>(() -> {});
    List<CacheEvent> events = new CopyOnWriteArrayList<>();
    PaddockCustomizer listener =
        builder ->
            builder.listener(event -> {
              events.add(event);
              if (event instanceof CacheEvent.Miss) {
                onMiss.get().run();
              }
            });
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            CacheKind.LETTUCE.start(
                redis.port(),
                context -> context.registerBean(PaddockCustomizer.class, () -> listener));
        var connection = app.context.getBean(RedisConnectionFactory.class).getConnection()) {
      app.library.unless("warm", () -> "draft");
      app.awaitIdle();
      @SuppressWarnings("unchecked") // Spring's connections use byte arrays.
      var shared = (RedisAsyncCommands<byte[], byte[]>) connection.getNativeConnection();
      onMiss.set(() -> {
        var _ = shared.blpop(0, "gate".getBytes(StandardCharsets.UTF_8));
        Thread.currentThread().interrupt();
      });

      var call = Library.later(() -> app.library.sync("1", () -> "Tides"));
      eventually(call::isDone);
      // This read uses the reactive connection, so any release sent there has arrived once it ends.
      onMiss.set(() -> {});
      app.cache("books").retrieve("other").join();
      redis.console().command("LPUSH", "gate", "open");
      connection.ping();
      app.awaitIdle();

      assertThat(EarlyEndingsIT.heldInRedis(redis)).isEmpty();
      assertThat(call).isCompletedWithValue("Tides");
      assertThat(events).noneMatch(CacheEvent.StoreFailed.class::isInstance);
    }
  }

  /**
   * The interrupt makes Paddock send the fill again. Redis rejects that copy because it has stored
   * the first, and the rollback must still evict the value.
   */
  @Test
  void interruptDuringASlowFill_thenARollback_leavesNoUncommittedRow() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app = CacheKind.LETTUCE.start(redis.port(), context -> {})) {
      app.library.sync("1", () -> "committed");
      app.awaitIdle();
      redis.console().command("DEL", "books::1");
      CompletableFuture<Thread> caller = new CompletableFuture<>();
      Query query =
          () -> {
            redis.console().command("CLIENT", "PAUSE", "120000", "WRITE");
            caller.complete(Thread.currentThread());
            return "rolled back";
          };
      var call =
          Library.later(() ->
              Instance.TRANSACTION.execute(status -> {
                status.setRollbackOnly();
                return app.library.sync("1", query);
              }));
      Thread thread = caller.join();
      eventually(() -> awaitsReply(thread));

      thread.interrupt();
      eventually(() -> !awaitsReply(thread));
      redis.console().command("CLIENT", "UNPAUSE");

      assertThat(call.join()).isEqualTo("rolled back");
      app.awaitIdle();
      assertThat(app.library.sync("1", () -> "committed")).isEqualTo("committed");
    }
  }

  private static boolean awaitsReply(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .anyMatch(frame -> frame.getClassName().equals(LettuceFutures.class.getName()));
  }

  private static String interruptAndReturn(String value) {
    Thread.currentThread().interrupt();
    return value;
  }
}
