/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outbox;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction.MAX_DEFERRED_FILLS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.fixture.CommandStats;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.internal.cache.outbox.Outboxes;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** With the outbox, a value that was read before a commit is not cached after it. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class OutboxLateValuesIT {

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final DataSource database =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
  private final List<Instance> started = new ArrayList<>();
  private volatile boolean crashing;
  private ClientResources resources;
  private final DataSourceTransactionManager manager =
      new DataSourceTransactionManager(database) {
        @Override
        protected void doCommit(DefaultTransactionStatus status) {
          super.doCommit(status);
          if (crashing) {
            throw new TransactionSystemException("crash");
          }
        }
      };

  @EnableTransactionManagement
  static class Prices {
    @Cacheable(cacheNames = "prices", key = "#p0")
    public String find(String id, String loaded) {
      return loaded;
    }

    @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
    public String findSynchronized(String id, String loaded) {
      return loaded;
    }

    @Cacheable(cacheNames = "prices", key = "#p0", unless = "true")
    public String preview(String id, Runnable body) {
      body.run();
      return "preview";
    }

    @Transactional
    @CacheEvict(cacheNames = "prices")
    public void change(String id) {}

    @Transactional
    @CacheEvict(cacheNames = "prices", allEntries = true)
    public void changeAll() {}

    @Transactional
    @CachePut(cacheNames = "prices", key = "#p0")
    public String replace(String id, String price, Runnable body) {
      body.run();
      return price;
    }

    @Transactional
    @CachePut(cacheNames = "prices", key = "#p0")
    public CompletableFuture<String> replaceLater(String id, CompletableFuture<String> price) {
      return price;
    }
  }

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private Instance start(int port, String mode, String... properties) throws SQLException {
    Outbox.createTable(database);
    List<String> all = new ArrayList<>(List.of("paddock.outbox.enabled=true"));
    all.addAll(List.of(properties));
    Instance app =
        new Instance(
            port,
            context -> {
              context.register(Prices.class, LenientErrors.class);
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(DataSourceTransactionManager.class, () -> manager);
              if (resources != null) {
                context.registerBean(
                    ClientResources.class,
                    () -> resources,
                    bean -> bean.setDestroyMethodName("shutdown"));
              }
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
            all.toArray(String[]::new));
    started.add(app);

    return app;
  }

  private Instance start(String mode) throws SQLException {
    return start(redis.port(), mode, "paddock.outbox.poll-interval=1m");
  }

  private static String cached(Instance app, String id) {
    return app.cache("prices").get(id, String.class);
  }

  private static void elsewhere(Runnable write) {
    later(
            () -> {
              write.run();
              return true;
            })
        .join();
  }

  private static void inSnapshot(DataSourceTransactionManager manager, Runnable body) {
    TransactionTemplate snapshot = new TransactionTemplate(manager);
    snapshot.setReadOnly(true);
    snapshot.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
    snapshot.executeWithoutResult(status -> body.run());
  }

  private static Runnable afterCommit(Runnable callback) {
    return () ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                callback.run();
              }
            });
  }

  @Test
  void interruptedPut_withAnUnknownOutcome_isEvicted() throws SQLException {
    Instance app = start("native");
    app.cache("prices").put("1", "first");
    assertThat(cached(app, "1")).isEqualTo("first");

    redis.pause();
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> app.cache("prices").put("1", "unchecked"))
          .isInstanceOf(PaddockInterruptedException.class);
    } finally {
      Thread.interrupted();
      redis.resume();
    }

    eventually(() -> cached(app, "1") == null);
  }

  @ParameterizedTest
  @ValueSource(strings = {"aware", "custom"})
  void transactionAwareOrCustomWriterManager_storesNoValueWhoseKeyALaterCommitChanged(String mode)
      throws SQLException {
    snapshotTransaction_cachesOnlyKeysUnchangedSinceItBegan(mode);
    put_isStoredUnlessALaterCommitHasChangedItsKey(mode);
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "adopted"})
  void snapshotTransaction_cachesOnlyKeysUnchangedSinceItBegan(String mode) throws SQLException {
    Instance app = start(mode);
    Prices prices = app.context.getBean(Prices.class);
    prices.change("earlier");

    inSnapshot(
        manager,
        () -> {
          elsewhere(() -> List.of("changed", "sync", "null").forEach(prices::change));
          assertThat(prices.find("changed", "old")).isEqualTo("old");
          assertThat(prices.findSynchronized("sync", "old")).isEqualTo("old");
          assertThat(prices.find("null", null)).isNull();
          prices.find("earlier", "kept");
          prices.find("untouched", "kept");
        });

    for (String id : List.of("changed", "sync", "null")) {
      assertThat(prices.find(id, "new")).as(id).isEqualTo("new");
    }
    eventually(() -> "kept".equals(cached(app, "earlier")));
    eventually(() -> "kept".equals(cached(app, "untouched")));

    inSnapshot(
        new DataSourceTransactionManager(database),
        () -> {
          elsewhere(() -> prices.change("no bean"));
          prices.find("no bean", "old");
          prices.find("also untouched", "kept");
        });
    assertThat(prices.find("no bean", "new")).isEqualTo("new");
    eventually(() -> "kept".equals(cached(app, "also untouched")));

    inSnapshot(
        manager,
        () -> {
          elsewhere(prices::changeAll);
          prices.find("cleared", "old");
        });
    assertThat(prices.find("cleared", "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "adopted"})
  void put_isStoredUnlessALaterCommitHasChangedItsKey(String mode) throws SQLException {
    Instance app = start(mode);
    Prices prices = app.context.getBean(Prices.class);
    Map<String, Runnable> laterWrites =
        Map.of(
            "put", () -> prices.replace("put", "second", () -> {}),
            "evict", () -> prices.change("evict"),
            "clear", prices::changeAll);

    laterWrites.forEach((id, write) -> {
      prices.replace(id, "first", afterCommit(() -> elsewhere(write)));
      assertThat(prices.find(id, "second")).as(id).isEqualTo("second");
    });

    CompletableFuture<String> slow = new CompletableFuture<>();
    CompletableFuture<String> result = prices.replaceLater("async", slow);
    elsewhere(() -> prices.change("async"));
    elsewhere(() -> slow.complete("first"));
    result.join();
    assertThat(prices.find("async", "second")).isEqualTo("second");

    for (int i = 0; i < 10; i++) {
      String price = "price " + i;
      prices.replace("alone", price, () -> {});
      eventually(() -> price.equals(cached(app, "alone")));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "adopted"})
  void lastPutOfATransaction_isStored_unlessItIsRolledBack(String mode) throws SQLException {
    Instance app = start(mode);
    Prices prices = app.context.getBean(Prices.class);
    TransactionTemplate transaction = new TransactionTemplate(manager);

    transaction.executeWithoutResult(status -> {
      prices.change("evicted");
      prices.replace("evicted", "last", () -> {});
      prices.replace("twice", "first", () -> {});
      prices.replace("twice", "last", () -> {});
      prices.replace("gone", "first", () -> {});
      prices.change("gone");
      if (mode.equals("adopted")) {
        Object savepoint = status.createSavepoint();
        prices.replace("savepoint", "undone", () -> {});
        status.rollbackToSavepoint(savepoint);
      }
    });
    assertThat(cached(app, "gone")).isNull();
    assertThat(cached(app, "evicted")).isEqualTo("last");
    assertThat(cached(app, "twice")).isEqualTo("last");
    assertThat(cached(app, "savepoint")).isNull();

    transaction.executeWithoutResult(status -> {
      prices.replace("rollback", "undone", () -> {});
      status.setRollbackOnly();
    });
    assertThat(cached(app, "rollback")).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "adopted"})
  void loadOrPutIfAbsentInASnapshotTransaction_doesNotStoreKeysEvictedSinceItBegan(String mode)
      throws SQLException {
    Instance app = start(mode);
    Prices prices = app.context.getBean(Prices.class);
    var cache = app.cache("prices");

    inSnapshot(
        manager,
        () -> {
          elsewhere(() -> {
            prices.change("absent");
            cache.evict("outside");
            new TransactionTemplate(manager)
                .executeWithoutResult(status -> afterCommit(() -> cache.evict("callback")).run());
          });
          prices.find("outside", "old");
          prices.find("callback", "old");
          assertThat(cache.putIfAbsent("absent", "old")).isNull();
          assertThat(cache.putIfAbsent("untouched", "kept")).isNull();
        });

    for (String id : List.of("outside", "callback", "absent")) {
      assertThat(prices.find(id, "new")).as(id).isEqualTo("new");
    }
    assertThat(cached(app, "untouched")).isEqualTo("kept");
  }

  @ParameterizedTest
  @ValueSource(strings = {"native", "aware"})
  void cachePut_afterTheThreadsOwnInnerCommit_isNotStored(String mode) throws SQLException {
    Instance app = start(mode);
    Prices prices = app.context.getBean(Prices.class);
    TransactionTemplate inner = new TransactionTemplate(manager);
    inner.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);

    new TransactionTemplate(manager)
        .executeWithoutResult(status -> {
          inner.executeWithoutResult(each -> prices.change("k"));
          app.cache("prices").put("k", "old");
          app.cache("prices").put("untouched", "kept");
        });

    eventually(() -> "kept".equals(cached(app, "untouched")));
    assertThat(prices.find("k", "new")).isEqualTo("new");
  }

  @Test
  void delayedPut_reachingRedisAfterAnotherInstancesEviction_isEvictedAgain() throws Exception {
    try (CloudRedisProxy proxy = new CloudRedisProxy(redis.port())) {
      Instance slow = start(proxy.port(), "adopted", "paddock.outbox.poll-interval=1m");
      Instance other = start("adopted");
      CompletableFuture<Boolean> overtaken = new CompletableFuture<>();
      proxy.commandRewriter =
          words -> {
            if (words.get(0).equals("SET")) {
              other.context.getBean(Prices.class).change("k");
              other.awaitIdle();
              overtaken.complete(true);
            }
            return words;
          };

      slow.context.getBean(Prices.class).replace("k", "old", () -> {});

      eventually(overtaken::isDone);
      slow.awaitIdle();
      eventually(() -> cached(other, "k") == null);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"off", "observe"})
  void unprotectedLoadThatIsStoredAfterItsRollback_isEvicted(String mode) throws Exception {
    Instance.assumeBackgroundPuts();
    try (CloudRedisProxy proxy = new CloudRedisProxy(redis.port())) {
      Instance app =
          start(
              proxy.port(),
              "adopted",
              "paddock.outbox.poll-interval=1m",
              "paddock.defaults.protection=" + mode);
      Prices prices = app.context.getBean(Prices.class);
      CompletableFuture<Boolean> rolledBack = new CompletableFuture<>();

      new TransactionTemplate(manager)
          .executeWithoutResult(status -> {
            prices.change("other");
            proxy.commandRewriter =
                words -> {
                  if (words.contains(ChangeLog.REDIS_KEY)) {
                    rolledBack.join();
                  }
                  return words;
                };
            prices.findSynchronized("k", "undone");
            status.setRollbackOnly();
          });
      // This read waits for the rollback's eviction. That eviction succeeds although the outbox's
      // change log (a Redis hash) is still blocked.
      assertThat(cached(app, "k")).isNull();
      long marks = CommandStats.calls(redis, "set");
      rolledBack.complete(true);

      eventually(() -> CommandStats.calls(redis, "set") > marks);
      eventually(() -> cached(app, "k") == null);
    }
  }

  @Test
  void manyPutsInOneTransaction_areAllStored_withFewInfoCommands() throws SQLException {
    Instance app = start("adopted");
    Prices prices = app.context.getBean(Prices.class);

    new TransactionTemplate(manager)
        .executeWithoutResult(
            status -> IntStream.range(0, 600).forEach(i -> prices.replace("k" + i, "p", () -> {})));

    eventually(() -> IntStream.range(0, 600).allMatch(i -> "p".equals(cached(app, "k" + i))));
    assertThat(CommandStats.calls(redis, "info")).isLessThan(300);
  }

  @Test
  void nestedResult_ofALoadBeyondTheTransactionsLeases_doesNotOutliveAnEviction()
      throws SQLException {
    Instance app = start("aware");
    Prices prices = app.context.getBean(Prices.class);

    new TransactionTemplate(manager)
        .executeWithoutResult(status -> {
          IntStream.range(0, MAX_DEFERRED_FILLS).forEach(id -> prices.find("" + id, "filler"));
          prices.preview(
              "changed",
              () -> {
                // The put of a sync method does not wait for the commit.
                prices.findSynchronized("changed", "old");
                elsewhere(() -> prices.change("changed"));
              });

          assertThat(cached(app, "changed")).isNull();
          status.setRollbackOnly();
        });
  }

  @Test
  void transactionOlderThanARestartOfRedis_storesNothing_butTheNextOneDoes() throws SQLException {
    Instance app = start("adopted");
    Prices prices = app.context.getBean(Prices.class);

    inSnapshot(
        manager,
        () -> {
          elsewhere(() -> prices.change("k"));
          redis.restart();
          prices.find("k", "old");
        });

    eventually(() -> {
      inSnapshot(manager, () -> prices.find("k", "new"));
      return cached(app, "k") != null;
    });
    assertThat(cached(app, "k")).isEqualTo("new");
  }

  @Test
  void aclDeniesTheChangeLogKey_evictionsAndCachingStillWork() throws SQLException {
    redis.console().command("ACL", "SETUSER", "default", "resetkeys", "~prices*", "~pdk:adopted:*");
    Instance app = start("adopted");
    Prices prices = app.context.getBean(Prices.class);

    prices.replace("put", "kept", () -> {});
    inSnapshot(manager, () -> prices.find("read", "kept"));

    eventually(() -> "kept".equals(cached(app, "put")) && "kept".equals(cached(app, "read")));
    assertThat(Outboxes.states(app.context.getBeanFactory()).values())
        .singleElement()
        .satisfies(state -> assertThat(state.failures()).isZero());
  }

  /** An instance whose connections, once broken, are not reconnected during the test. */
  private Instance startDisconnected(String... properties) throws SQLException {
    resources =
        ClientResources.builder().reconnectDelay(Delay.constant(Duration.ofHours(1))).build();
    Instance app = start(redis.port(), "adopted", properties);
    app.context.getBean(Prices.class).find("k", "old");
    app.cache("books").put("k", "old");
    eventually(() -> redis.console().command("EXISTS", "prices::k", "books::k").equals(2L));
    redis.console().command("CLIENT", "KILL", "TYPE", "normal");
    return app;
  }

  @Tag("full")
  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void relay_whileTheApplicationsConnectionIsDown_deliversOnANewOne(CapturedOutput log)
      throws SQLException {
    Instance app =
        startDisconnected("paddock.outbox.poll-interval=50ms", "paddock.command-timeout=500ms");

    crashing = true;
    assertThatThrownBy(() -> app.context.getBean(Prices.class).change("k")).hasMessage("crash");
    eventually(() -> redis.console().command("EXISTS", "prices::k").equals(0L));

    redis.console().command("SET", "prices::other", "old");
    assertThatThrownBy(app.context.getBean(Prices.class)::changeAll).hasMessage("crash");
    eventually(() -> redis.console().command("EXISTS", "prices::other").equals(0L));

    app.close();
    assertThat(log).doesNotContain("already closed");
  }

  @Tag("full")
  @Test
  void stop_whileTheApplicationsConnectionIsDown_sendsItsEvictionsOnANewOne() throws SQLException {
    Instance app =
        startDisconnected("paddock.outbox.enabled=false", "spring.data.redis.timeout=1s");
    for (Runnable write :
        List.<Runnable>of(() -> app.cache("prices").evict("k"), app.cache("books")::clear)) {
      try {
        write.run();
      } catch (DataAccessException blockingWriter) {
        // Expected from a blocking cache writer. Paddock queues the write for a retry anyway.
      }
    }

    app.close();

    assertThat(redis.console().command("EXISTS", "prices::k", "books::k")).isEqualTo(0L);
  }
}
