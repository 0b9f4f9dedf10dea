/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static java.util.concurrent.CompletableFuture.runAsync;
import static java.util.concurrent.CompletableFuture.supplyAsync;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Lookup;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.CacheManager;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Uses the result of {@code getNativeCache()} inside Spring's transactions. */
@Timeout(120)
@Tag("ci")
final class NativeCacheTransactionsIT {
  private static final long ID = 1;
  private static RedisServerProcess server;

  private final AtomicInteger loads = new AtomicInteger();
  private Cache<Object, Object> cache;
  private JdbcTemplate jdbc;
  private TransactionTemplate transaction;

  enum Read {
    GET,
    GET_ALL;

    Object from(Cache<Object, Object> cache, Supplier<Object> source) {
      return this == GET
          ? cache.get(ID, key -> source.get())
          : cache.getAll(List.of(ID), (keys, context) -> Map.of(ID, source.get())).get(ID);
    }
  }

  enum Removal {
    INVALIDATE,
    INVALIDATE_ASYNC,
    INVALIDATE_ALL,
    EXPIRE,
    TAG,
    CLEAR;

    void from(Cache<Object, Object> cache) {
      switch (this) {
        case INVALIDATE -> cache.invalidate(ID);
        case INVALIDATE_ASYNC -> cache.invalidateAsync(ID).join();
        case INVALIDATE_ALL -> cache.invalidateAll(List.of(ID));
        case EXPIRE -> cache.expire(ID);
        case TAG -> cache.invalidateTag("accounts");
        case CLEAR -> cache.clear();
      }
    }
  }

  @BeforeAll
  static void startRedis() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stopRedis() {
    server.close();
  }

  @SuppressWarnings("unchecked") // The manual shows this cast.
  private void run(Runnable test, String... properties) {
    server.console().command("FLUSHALL");
    Contexts.withDatabase(Contexts.runner(server.port()))
        .withPropertyValues("paddock.caches.balances.max-wait=1m")
        .withPropertyValues(properties)
        .withBean(
            DataSource.class,
            () -> new DriverManagerDataSource("jdbc:h2:mem:native;DB_CLOSE_DELAY=-1"))
        .run(context -> {
          jdbc = context.getBean(JdbcTemplate.class);
          jdbc.execute("DROP TABLE IF EXISTS account");
          jdbc.execute("CREATE TABLE account (balance INT) AS VALUES (100)");
          transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
          cache =
              (Cache<Object, Object>)
                  context.getBean(CacheManager.class).getCache("balances").getNativeCache();
          test.run();
        });
  }

  private Object query() {
    loads.incrementAndGet();
    return jdbc.queryForObject("SELECT balance FROM account", Integer.class);
  }

  private Object read() {
    return cache.get(ID, key -> query(), cache.options().tags("accounts").alwaysFresh());
  }

  private void update(Consumer<Runnable> work) {
    transaction.executeWithoutResult(status -> {
      jdbc.update("UPDATE account SET balance = 50");
      work.accept(status::setRollbackOnly);
    });
  }

  private static <T> CompletableFuture<T> elsewhere(Supplier<T> request) {
    return supplyAsync(request, Thread::startVirtualThread).orTimeout(30, SECONDS);
  }

  @ParameterizedTest
  @EnumSource
  void oldRowLoadedBeforeTheCommit_isRemovedByTheCommit(Removal removal) {
    run(() -> {
      update(_ -> {
        removal.from(cache);
        assertThat(elsewhere(this::read).join()).isEqualTo(100);
      });

      assertThat(read()).isEqualTo(50);
    });
  }

  @ParameterizedTest
  @EnumSource
  void oldRowThatReplacesAPut_isRemovedByTheCommit(Removal removal) {
    run(() -> {
      update(_ -> {
        cache.put(ID, 50, cache.options().tags("accounts"));
        removeElsewhere(removal);
        assertThat(elsewhere(this::read).join()).isEqualTo(100);
      });

      assertThat(read()).isEqualTo(50);
    });
  }

  @ParameterizedTest
  @EnumSource
  void oldRowStillLoadingAtTheCommitOfAPut_isNotStored(Removal removal) {
    run(() -> {
      var loading = new CompletableFuture<Void>();
      var finish = new CompletableFuture<Void>();
      List<CompletableFuture<Object>> readers = new ArrayList<>();
      update(_ -> {
        cache.put(ID, 50, cache.options().tags("accounts"));
        removeElsewhere(removal);
        readers.add(elsewhere(() -> readSlowly(loading, finish)));
        loading.join();
      });
      finish.complete(null);
      readers.getFirst().join();

      assertThat(read()).isEqualTo(50);
    });
  }

  private Object readSlowly(CompletableFuture<Void> loading, CompletableFuture<Void> finish) {
    return cache.get(
        ID,
        key -> {
          Object row = query();
          loading.complete(null);
          finish.join();
          return row;
        },
        cache.options().alwaysFresh());
  }

  private void removeElsewhere(Removal removal) {
    runAsync(() -> removal.from(cache), Thread::startVirtualThread).join();
  }

  @Test
  void manyUnawaitedPuts_allOutliveTheCommit() {
    List<Long> ids = LongStream.range(0, 1_200).boxed().toList();
    run(() -> {
      List<CompletableFuture<?>> puts = new ArrayList<>();
      update(_ -> {
        // A blocking put makes the commit wait until it has checked all keys.
        cache.put(ID, 50);
        ids.forEach(id -> puts.add(cache.putAsync(id, 50)));
      });
      puts.forEach(CompletableFuture::join);

      assertThat(cache.getAll(ids, (keys, context) -> Map.of())).containsOnlyKeys(ids);
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void valuePutAndExpired_isStillServedStaleAfterTheCommit(boolean byAnotherThread) {
    run(
        () -> {
          update(_ -> {
            cache.put(ID, 50);
            if (byAnotherThread) {
              removeElsewhere(Removal.EXPIRE);
            } else {
              cache.expire(ID);
            }
          });

          assertThat(cache.lookup(ID)).isEqualTo(new Lookup<>(Lookup.State.PRESENT, 50, true));
        },
        "paddock.caches.balances.serve-stale-for=1h");
  }

  @Test
  void putThatIsGoneAtTheCommit_beginsNoHoldOff() {
    run(
        () -> {
          update(_ -> {
            cache.put(ID, 50);
            server.console().command("FLUSHALL");
          });

          read();
          read();
          assertThat(loads).hasValue(1);
        },
        "paddock.caches.balances.hold-off=1h");
  }

  @Test
  void redisFailsAtTheCommit_thePutStays() {
    run(() -> {
      try {
        update(_ -> {
          cache.put(ID, 50);
          server.console().command("ACL", "SETUSER", "default", "-@scripting");
        });
      } finally {
        server.console().command("ACL", "SETUSER", "default", "+@all");
      }

      assertThat(cache.queuedInvalidations()).isZero();
      assertThat(cache.getIfPresent(ID)).isEqualTo(50);
    });
  }

  @Test
  void valuePutAfterAnInvalidation_outlivesTheCommit() {
    run(() -> {
      update(_ -> {
        cache.invalidate(ID);
        cache.put(ID, 50);
      });

      assertThat(cache.getIfPresent(ID)).isEqualTo(50);
    });
  }

  @Test
  void clearAndRefillAfterTheCommit_isNotRepeated() {
    Runnable refill =
        () -> {
          cache.clear();
          cache.put(ID, 50);
        };
    run(() -> {
      update(_ ->
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  refill.run();
                }
              }));

      assertThat(cache.getIfPresent(ID)).isEqualTo(50);
    });
  }

  @Test
  void rollback_removesAPutValue() {
    run(() -> {
      update(rollBack -> {
        cache.put(ID, 50);
        rollBack.run();
      });

      assertThat(read()).isEqualTo(100);
    });
  }

  @ParameterizedTest
  @EnumSource
  void rollback_removesALoadedValue_butNotAHit(Read read) {
    run(() -> {
      update(rollBack -> {
        assertThat(read.from(cache, this::query)).isEqualTo(50);
        rollBack.run();
      });
      assertThat(read()).isEqualTo(100);

      update(rollBack -> {
        assertThat(read.from(cache, this::query)).isEqualTo(100);
        rollBack.run();
      });
      assertThat(cache.getIfPresent(ID)).isEqualTo(100);
    });
  }

  @ParameterizedTest
  @EnumSource
  void valueLoadedInACommittedTransaction_isCached(Read read) {
    run(() -> {
      update(_ -> read.from(cache, this::query));

      assertThat(read()).isEqualTo(50);
      assertThat(loads).hasValue(1);
    });
  }

  /** Turns hedging off, because a hedge would also run the transaction's loader. */
  @ParameterizedTest
  @EnumSource
  void transaction_duringAnotherLoad_readsItsOwnUpdate(Read read) {
    run(
        () -> {
          var loading = new CompletableFuture<Void>();
          var finish = new CompletableFuture<Void>();
          var other = elsewhere(() -> readSlowly(loading, finish));
          loading.join();
          try {
            var own = elsewhere(() -> transaction.execute(_ -> updateAndRead(read)));
            assertThat(own).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(50);
          } finally {
            finish.complete(null);
          }
          assertThat(other.join()).isEqualTo(100);
        },
        "paddock.caches.balances.adaptive-waiting=false");
  }

  private Object updateAndRead(Read read) {
    jdbc.update("UPDATE account SET balance = 50");
    return read.from(cache, this::query);
  }

  @Test
  void cacheThatIsNotTransactionAware_repeatsNothing() {
    run(
        () -> {
          update(_ -> {
            cache.invalidate(ID);
            elsewhere(this::read).join();
          });

          assertThat(read()).isEqualTo(100);
        },
        "paddock.caches.balances.transaction-aware=false");
  }
}
