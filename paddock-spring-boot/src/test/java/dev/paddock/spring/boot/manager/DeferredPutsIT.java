/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.PaddockCacheCustomizer;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.cache.Cache;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests puts that wait for a commit on Paddock's own manager, while other writes pass them. */
@Timeout(120)
final class DeferredPutsIT {
  private static final String KEY = "1";
  private static RedisServerProcess redis;
  private static Instance here;
  private static Instance there;

  enum Change {
    PUT,
    EVICT,
    CLEAR;

    void commitOn(Instance instance) {
      TRANSACTION.executeWithoutResult(_ -> {
        switch (this) {
          case PUT -> instance.library.save(KEY, "new");
          case EVICT -> instance.library.evict(KEY);
          case CLEAR -> instance.library.evictAll();
        }
      });
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
    here = new Instance(redis.port(), "paddock.defaults.time-to-live=1h");
    there = new Instance(redis.port(), "paddock.defaults.time-to-live=1h");
  }

  @AfterAll
  static void stop() {
    here.close();
    there.close();
    redis.close();
  }

  @BeforeEach
  void evict() {
    books().evict(KEY);
  }

  private static Cache books() {
    return here.cache("books");
  }

  /** Runs another thread's work between this transaction's commit and its deferred writes. */
  private static void afterCommit(Runnable work) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public int getOrder() {
            return Ordered.HIGHEST_PRECEDENCE;
          }

          @Override
          public void afterCommit() {
            elsewhere(work);
          }
        });
  }

  private static void overtakeWith(Change change) {
    afterCommit(() -> change.commitOn(there));
  }

  private static void elsewhere(Runnable work) {
    CompletableFuture.runAsync(work, Thread::startVirtualThread).join();
  }

  private static void assertCachedForItsTtl(String value) {
    assertThat(books().get(KEY, String.class)).isEqualTo(value);
    long softExpiry = Long.parseLong(redis.console().text("GETRANGE", "books:" + KEY, 15, 30));
    assertThat(Duration.ofMillis(softExpiry - System.currentTimeMillis()))
        .isGreaterThan(Duration.ofMinutes(30));
  }

  @ParameterizedTest
  @EnumSource
  void put_thatALaterCommitOvertakes_doesNotStayCached(Change change) {
    TRANSACTION.executeWithoutResult(_ -> {
      here.library.save(KEY, "old");
      overtakeWith(change);
    });

    eventually(() -> here.library.find(KEY, () -> "new").equals("new"));
  }

  @Test
  void put_thatAnEqualValueOvertakes_keepsItsTtl() {
    TRANSACTION.executeWithoutResult(_ -> {
      here.library.save(KEY, "new");
      overtakeWith(Change.PUT);
    });

    assertCachedForItsTtl("new");
  }

  @Test
  void puts_ofRequestsThatMissedTogether_keepTheirTtl_evenIfTheirValuesDiffer() {
    assertThat(books().get(KEY)).isNull();
    assertThat(there.cache("books").get(KEY)).isNull();

    TRANSACTION.executeWithoutResult(_ -> {
      books().put(KEY, "read at 10:00");
      afterCommit(() ->
          TRANSACTION.executeWithoutResult(_ -> there.cache("books").put(KEY, "read at 10:01")));
    });

    assertCachedForItsTtl("read at 10:00");
  }

  @Test
  void put_thatIsOvertaken_isNotServedAsAStaleValue() {
    try (Instance app = new Instance(redis.port(), "paddock.defaults.serve-stale-for=1h")) {
      TRANSACTION.executeWithoutResult(_ -> {
        app.library.save(KEY, "old");
        overtakeWith(Change.EVICT);
      });

      eventually(() -> redis.console().command("EXISTS", "books:" + KEY).equals(0L));
    }
  }

  @Test
  void put_whileAnotherRequestLoadsTheOldRow_keepsItsTtl() {
    TRANSACTION.executeWithoutResult(_ -> {
      here.library.save(KEY, "new");
      assertThat(later(() -> there.library.find(KEY, () -> "old")).join()).isEqualTo("old");
    });

    assertCachedForItsTtl("new");
  }

  @ParameterizedTest
  @EnumSource
  void put_afterAnEarlierCommit_keepsItsTtl(Change change) {
    change.commitOn(here);
    TRANSACTION.executeWithoutResult(_ -> here.library.save(KEY, "newer"));

    assertCachedForItsTtl("newer");
  }

  @ParameterizedTest
  @EnumSource
  void put_afterItsOwnTransactionsChange_keepsItsTtl(Change change) {
    TRANSACTION.executeWithoutResult(_ -> {
      change.commitOn(here);
      here.library.save(KEY, "newer");
    });

    assertCachedForItsTtl("newer");
  }

  @Test
  void put_thatTheOutboxRecords_keepsItsTtl() throws SQLException {
    DataSource database = new DriverManagerDataSource("jdbc:h2:mem:deferred;DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    var manager = new DataSourceTransactionManager(database);
    try (Instance app =
        new Instance(
            redis.port(),
            context -> {
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(DataSourceTransactionManager.class, () -> manager);
            },
            "paddock.defaults.time-to-live=1h",
            "paddock.outbox.enabled=true")) {
      new TransactionTemplate(manager).executeWithoutResult(_ -> app.library.save(KEY, "new"));
      assertCachedForItsTtl("new");

      new TransactionTemplate(manager)
          .executeWithoutResult(_ -> {
            app.library.evict(KEY);
            app.cache("books").put(KEY, "newer");
          });
      assertCachedForItsTtl("newer");
    }
  }

  @Test
  void put_ofAKeyThatIsTooLongForACustomFormat_failsOnlyAfterTheCommit() {
    PaddockCacheCustomizer format =
        (_, builder) -> builder.keyFormat(key -> key.toString().getBytes(UTF_8));
    AtomicBoolean committed = new AtomicBoolean();
    try (Instance app =
        new Instance(
            redis.port(),
            context -> context.registerBean(PaddockCacheCustomizer.class, () -> format))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() ->
              TRANSACTION.executeWithoutResult(_ -> {
                app.cache("books").put("k".repeat(100_000), "new");
                afterCommit(() -> committed.set(true));
              }));
    }
    assertThat(committed).isTrue();
  }

  @Test
  void put_afterItsOwnTransactionsNativeWrite_keepsItsTtl() {
    @SuppressWarnings("unchecked")
    var engine = (dev.paddock.Cache<Object, Object>) books().getNativeCache();
    List<Runnable> writes =
        List.of(() -> engine.put(KEY, "old"), () -> engine.invalidate(KEY), engine::clear);
    for (Runnable write : writes) {
      TRANSACTION.executeWithoutResult(_ -> {
        write.run();
        here.library.save(KEY, "new");
      });

      assertCachedForItsTtl("new");
    }
  }

  @ParameterizedTest
  @EnumSource
  void put_afterAChangeThatCommitsDuringItsTransaction_keepsItsTtl(Change change) {
    TRANSACTION.executeWithoutResult(_ -> {
      here.library.save(KEY, "newer");
      elsewhere(() -> change.commitOn(there));
    });

    assertCachedForItsTtl("newer");
  }

  @Test
  void put_thatRollsBack_leavesNothingInRedis() {
    TRANSACTION.executeWithoutResult(status -> {
      here.library.save("undone", "new");
      status.setRollbackOnly();
    });

    assertThat((List<?>) redis.console().command("KEYS", "*undone*")).isEmpty();
  }

  @Test
  void put_whileRedisIsFrozen_doesNotHoldUpTheCommit_orStayCached() {
    redis.pause();
    try {
      // The command timeout is a minute.
      assertTimeoutPreemptively(
          Duration.ofSeconds(30),
          () ->
              TRANSACTION.executeWithoutResult(_ -> {
                here.library.save(KEY, "old");
                afterCommit(redis::resume);
              }));
    } finally {
      redis.resume();
    }

    eventually(() -> books().get(KEY, () -> "new").equals("new"));
  }

  @Test
  void put_afterAnEarlierTransactionReadItsOwnPut_isStillChecked() {
    TRANSACTION.executeWithoutResult(_ -> {
      books().put(KEY, "oldest");
      assertThat(books().get(KEY)).isNull();
    });
    TRANSACTION.executeWithoutResult(_ -> {
      books().put(KEY, "old");
      overtakeWith(Change.PUT);
    });

    eventually(() -> here.library.find(KEY, () -> "new").equals("new"));
  }

  @Test
  void put_whosePreparationRedisRejects_commits_butDoesNotStayCached() {
    redis.console().command("CONFIG", "SET", "min-replicas-to-write", "1");
    TRANSACTION.executeWithoutResult(_ -> {
      here.library.save(KEY, "old");
      afterCommit(() -> {
        redis.console().command("CONFIG", "SET", "min-replicas-to-write", "0");
        Change.PUT.commitOn(there);
      });
    });

    eventually(() -> here.library.find(KEY, () -> "new").equals("new"));
  }
}
