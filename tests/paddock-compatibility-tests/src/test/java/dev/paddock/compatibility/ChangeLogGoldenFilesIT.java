/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.RedisSnapshot.CHANGE_LOG;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RedisServerProcess;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Checks that this version reads the recorded change logs. Each holds an eviction of the product
 * "evicted", and a clear of the offers.
 */
@ParameterizedClass
@EnumSource
final class ChangeLogGoldenFilesIT {
  /** Makes a recorded time later than the start of any transaction in the test. */
  private static final Duration AHEAD = Application.HOUR.negated();

  private static RedisServerProcess redis;
  private static OutboxDatabase database;
  private static AdoptedApplication application;

  private final RedisSnapshot log;

  ChangeLogGoldenFilesIT(OutboxManager manager) {
    log = Format.CHANGE_LOG.snapshot(Format.fileName(manager) + ".json");
    redis.console().command("FLUSHALL");
  }

  @BeforeParameterizedClassInvocation
  static void start(OutboxManager manager) throws SQLException {
    redis = RedisServerProcess.start();
    database = OutboxDatabase.empty();
    application = manager.start(redis.uri(), database.dataSource);
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    application.close();
    database.close();
    redis.close();
  }

  @Test
  void changesLoggedAfterATransactionBegan_preventCachingThoseKeys() {
    restoreOnThisServer(log.olderBy(Application.HOUR));
    log.hashes().get(CHANGE_LOG).keySet().removeAll(Set.of("since", "checked", "generation"));
    log.olderBy(AHEAD).restore(redis.console());
    assertThat(storedByATransaction()).containsExactly("untouched");
  }

  @Test
  void changesLoggedBeforeATransactionBegan_doNotPreventCaching() {
    restoreOnThisServer(log.olderBy(Application.HOUR));
    assertThat(storedByATransaction()).containsExactly("evicted", "untouched", "cleared");
  }

  @Test
  void transactionOlderThanTheChangeLog_cachesNothing() {
    restoreOnThisServer(log.olderBy(AHEAD));
    assertThat(storedByATransaction()).isEmpty();
  }

  /**
   * Restores a change log and uses it once. Paddock treats the first use of a log from another
   * server like a Redis restart, and that must not happen during a test.
   */
  private static void restoreOnThisServer(RedisSnapshot snapshot) {
    snapshot.restore(redis.console());
    transaction().execute(tx -> application.products.offer("first use", "value"));
    // Read again, which waits for the adopted cache to check and store the value in the background.
    application.products.offer("first use", "value");
    assertThat(redis.console().command("HEXISTS", CHANGE_LOG, "process")).isEqualTo(1L);
  }

  private static List<String> storedByATransaction() {
    Products products = application.products;
    List<String> stored = new ArrayList<>();
    for (String key : List.of("evicted", "untouched", "cleared")) {
      UnaryOperator<String> get =
          value ->
              key.equals("cleared")
                  ? products.offer(key, value)
                  : products.blocking(key, () -> completedFuture(value));
      assertThat(transaction().<String>execute(tx -> get.apply("snapshot"))).isEqualTo("snapshot");
      if (get.apply("later").equals("snapshot")) {
        stored.add(key);
      }
    }
    return stored;
  }

  /**
   * Returns a read-only, repeatable-read transaction, whose loads every cache manager may store.
   */
  private static TransactionTemplate transaction() {
    var template =
        new TransactionTemplate(application.context.getBean(JdbcTransactionManager.class));
    template.setReadOnly(true);
    template.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
    return template;
  }
}
