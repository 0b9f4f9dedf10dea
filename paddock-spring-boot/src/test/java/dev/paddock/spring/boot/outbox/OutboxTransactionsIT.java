/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outbox;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.fixture.CommandStats;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that with the outbox, committed values stay cached and uncommitted ones are evicted. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class OutboxTransactionsIT {
  private final RedisServerProcess redis = RedisServerProcess.start();
  private final DataSource database =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
  private boolean failingCommits;
  private Instance app;
  private Prices prices;
  private Cache cache;

  private final DataSourceTransactionManager manager =
      new DataSourceTransactionManager(database) {
        @Override
        protected void doCommit(DefaultTransactionStatus status) {
          if (failingCommits) {
            doRollback(status);
            throw new TransactionSystemException("invalid");
          }
          super.doCommit(status);
        }
      };

  static class Prices {
    @Cacheable(cacheNames = "prices", key = "#p0")
    public String find(String id, String loaded) {
      return loaded;
    }

    @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
    public String findSynchronized(String id, String loaded) {
      return loaded;
    }

    @CacheEvict(cacheNames = "prices", key = "#p0")
    public void change(String id, Runnable body) {
      body.run();
    }

    @CacheEvict(cacheNames = "prices", allEntries = true, beforeInvocation = true)
    public void reload(Runnable body) {
      body.run();
    }

    @CachePut(cacheNames = "prices", key = "#p0")
    public String replace(String id, String price) {
      return price;
    }
  }

  @AfterEach
  void stop() {
    if (app != null) {
      app.close();
    }
    redis.close();
  }

  private void start(String mode) throws SQLException {
    Outbox.createTable(database);
    app =
        new Instance(
            redis.port(),
            context -> {
              context.register(Prices.class);
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(DataSourceTransactionManager.class, () -> manager);
              if (!mode.startsWith("native")) {
                Instance.manager(
                        factory -> {
                          var builder = RedisCacheManager.builder(factory);
                          return (mode.equals("aware") ? builder.transactionAware() : builder)
                              .build();
                        })
                    .accept(context);
              }
            },
            "paddock.outbox.enabled=true",
            "paddock.outbox.poll-interval=1m",
            "paddock.defaults.protection=" + (mode.equals("off") ? "off" : "on"),
            mode.equals("native, immediate")
                ? "paddock.defaults.transaction-aware=false"
                : "test.unused=true");
    prices = app.context.getBean(Prices.class);
    cache = app.cache("prices");
  }

  private void inTransaction(Consumer<TransactionStatus> body) {
    new TransactionTemplate(manager).executeWithoutResult(body);
  }

  private static void elsewhere(Runnable write) {
    later(
            () -> {
              write.run();
              return true;
            })
        .join();
  }

  private String cached(String id) {
    return cache.get(id, String.class);
  }

  /** Checks that the value survives the outbox's evictions, which the first read waits for. */
  private void assertCached(String id, String value) {
    cached(id);
    eventually(() -> value.equals(cached(id)));
  }

  @Test
  void putIntoACacheWhoseNameIsEscapedOrShortened_survivesTheCommit() throws SQLException {
    start("adopted");
    for (String name : List.of("shop:prices", "prices".repeat(20))) {
      cache = app.cache(name);
      inTransaction(status -> {
        cache.evictIfPresent("evicted");
        cache.put("evicted", "new");
      });
      assertCached("evicted", "new");

      inTransaction(status -> {
        cache.invalidate();
        cache.put("cleared", "new");
      });
      assertCached("cleared", "new");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "aware", "native", "native, immediate"})
  void putAfterAnEvictionOrClear_survivesTheCommit(String mode) throws SQLException {
    start(mode);
    inTransaction(status -> {
      cache.evictIfPresent("put");
      cache.put("put", "new");
      prices.replace("replaced", "first");
      cache.put("replaced", "new");
      cache.evict("evicted");
      cache.put("evicted", "old");
      cache.evict("evicted");
    });
    assertCached("put", "new");
    assertCached("replaced", "new");
    assertThat(cached("evicted")).isNull();

    inTransaction(status -> {
      cache.put("before", "old");
      cache.invalidate();
      IntStream.range(0, 3).forEach(i -> cache.put("after" + i, "new"));
      elsewhere(() -> cache.put("reader", "old"));
      eventually(() -> cached("reader") != null || mode.equals("native"));
    });
    IntStream.range(0, 3).forEach(i -> assertCached("after" + i, "new"));
    assertThat(cached("reader")).isNull();
    if (!mode.equals("aware")) {
      // Not checked for a transaction-aware cache, where Spring defers the put but not the clear.
      assertThat(cached("before")).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "aware"})
  void jobThatClearsAndCommitsInChunks_keepsItsPuts_butNoOldValue(String mode) throws SQLException {
    start(mode);
    prices.reload(() -> {
      inTransaction(status -> {});
      inTransaction(status -> {});
      for (String id : List.of("first", "second", "evicted")) {
        inTransaction(status -> prices.replace(id, "new"));
        elsewhere(() -> prices.findSynchronized("reader of " + id, "old"));
      }
      cache.put("outside", "new");
      assertCached("outside", "new");
      cache.evictIfPresent("evicted");
      // Another client stores the same bytes that the job has put and then evicted.
      redis.console().command("COPY", "prices::outside", "prices::evicted");
      assertCached("evicted", "new");
    });

    List.of("first", "second", "outside").forEach(id -> assertCached(id, "new"));
    assertThat(Stream.of("reader of first", "reader of second", "evicted").map(this::cached))
        .containsOnlyNulls();
  }

  @Test
  void commitWithAClearOrThousandsOfEvictions_postponesBackgroundRedeliveryOfItsRows()
      throws SQLException {
    start("adopted");
    Function<Runnable, Long> secondsLeftToWriter =
        work -> {
          JdbcTemplate sql = new JdbcTemplate(database);
          sql.update("DELETE FROM paddock_outbox");
          inTransaction(status -> work.run());
          return sql.queryForObject(
                  "SELECT MIN(due_at - created_at) FROM paddock_outbox", Long.class)
              / 1_000;
        };

    // An outbox row is normally due for redelivery after two poll intervals (120 s). The time that
    // its insert takes can shorten that.
    assertThat(secondsLeftToWriter.apply(() -> cache.evict("k"))).isLessThanOrEqualTo(120);
    assertThat(
            secondsLeftToWriter.apply(() -> {
              cache.clear();
              cache.put("k", "new");
            }))
        .isBetween(121L, 129L);
    assertThat(secondsLeftToWriter.apply(() -> IntStream.range(0, 3_000).forEach(cache::evict)))
        .isBetween(121L, 129L);
  }

  @Test
  void outboxEviction_keepsOnlyTheValuesThatItsTransactionPutLast() throws SQLException {
    start("adopted");
    prices.reload(() ->
        inTransaction(status -> {
          cache.put("put", "new");
          cache.putIfAbsent("absent", "new");
          cache.put("overwritten", "new");
          assertCached("overwritten", "new");
          elsewhere(() -> cache.put("overwritten", "old"));
          assertCached("overwritten", "old");
        }));
    assertCached("put", "new");
    assertCached("absent", "new");
    assertThat(cached("overwritten")).isNull();

    inTransaction(status -> {
      cache.put("k", "old");
      cache.evict("k");
      elsewhere(() -> prices.find("k", "old"));
      assertCached("k", "old");
    });
    assertThat(cached("k")).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "native"})
  void readCommittedTransaction_cachesAKeyChangedSinceItBegan_unlessAnOrmSessionIsOpen(String mode)
      throws SQLException {
    start(mode);
    TransactionTemplate batch = new TransactionTemplate(manager);
    batch.setReadOnly(true);
    batch.executeWithoutResult(status -> {
      for (String id : List.of("k", "session")) {
        elsewhere(() -> prices.change(id, () -> inTransaction(inner -> {})));
      }
      prices.find("k", "new");
      TransactionSynchronizationManager.bindResource(this, new ResourceHolderSupport() {});
      prices.find("session", "old");
      TransactionSynchronizationManager.unbindResource(this);
    });
    assertCached("k", "new");
    assertThat(prices.find("session", "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "off"})
  void load_whileAnotherTransactionCommitsAnEvictionOfItsKey_isNotStored(String mode)
      throws SQLException {
    start(mode);
    for (Library.Shape shape : List.of(Library.Shape.PLAIN, Library.Shape.SYNC)) {
      String id = shape.name();
      shape.read(
          app.library,
          id,
          () -> {
            elsewhere(() -> {
              inTransaction(status -> app.library.evict(id));
              // This read waits until the outbox has delivered the eviction.
              app.cache("books").get(id);
            });
            return "old";
          });
      app.library.sync("later", () -> "value");

      assertThat(shape.read(app.library, id, () -> "new")).as(id).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "off", "native, immediate"})
  void valuesCachedAfterATransactionsFirstWrite_areEvictedOnRollbackAndKeptOnCommit(String mode)
      throws SQLException {
    start(mode);
    List<String> uncommitted = List.of("inside", "load", "sync", "put", "absent", "replaced");
    Consumer<TransactionStatus> work =
        status -> {
          prices.find("earlier", "committed");
          prices.change("k", () -> prices.find("inside", "uncommitted"));
          prices.find("load", "uncommitted");
          prices.findSynchronized("sync", "uncommitted");
          cache.put("put", "uncommitted");
          cache.putIfAbsent("absent", "uncommitted");
          prices.replace("replaced", "uncommitted");
          uncommitted.forEach(id -> assertCached(id, "uncommitted"));
        };
    inTransaction(work.andThen(TransactionStatus::setRollbackOnly));
    eventually(() -> uncommitted.stream().allMatch(id -> cached(id) == null));
    if (mode.equals("adopted")) {
      // A protected cache removes every value that the transaction has loaded.
      eventually(() -> cached("earlier") == null);
    } else {
      assertCached("earlier", "committed");
    }

    failingCommits = true;
    assertThatThrownBy(() -> inTransaction(work)).hasMessage("invalid");
    eventually(() -> uncommitted.stream().allMatch(id -> cached(id) == null));

    failingCommits = false;
    inTransaction(
        work.andThen(status -> {
          Object savepoint = status.createSavepoint();
          prices.replace("savepoint", "undone");
          status.rollbackToSavepoint(savepoint);
        }));
    uncommitted.forEach(id -> assertCached(id, "uncommitted"));
    eventually(() -> cached("savepoint") == null);
  }

  @Test
  void deferredPut_followedByALoadOfTheSameKey_leavesTheKeyCached() throws SQLException {
    start("aware");
    inTransaction(status -> {
      prices.replace("k", "put");
      prices.find("k", "loaded");
    });
    eventually(() -> cached("k") != null);
  }

  @Test
  void outboxEviction_runsOnlyOneScript_toUpdateTheChangeLog() throws SQLException {
    start("adopted");
    redis.console().command("CONFIG", "RESETSTAT");
    for (int i = 0; i < 100; i++) {
      prices.change("k" + i, () -> inTransaction(status -> {}));
    }
    // Expect one script call per eviction, plus at most one per second with which the outbox checks
    // for a Redis restart or failover.
    assertThat(CommandStats.calls(redis, "evalsha")).isBetween(100L, 199L);
  }

  /**
   * Spring sorts all synchronizations whenever it lists them, and each deferred eviction adds one.
   */
  @Test
  void deferredEvictions_doNotRepeatedlySortTheTransactionSynchronizations() throws SQLException {
    start("aware");
    AtomicInteger comparisons = new AtomicInteger();
    inTransaction(status -> {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public int getOrder() {
              comparisons.incrementAndGet();
              return LOWEST_PRECEDENCE;
            }
          });
      for (int i = 0; i < 200; i++) {
        prices.change("evicted" + i, () -> {});
        prices.replace("put" + i, "new");
      }
    });
    assertThat(comparisons).hasValueLessThan(100);
  }
}
