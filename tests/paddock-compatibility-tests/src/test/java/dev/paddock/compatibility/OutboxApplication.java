/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.util.TreeSet;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** An {@link AdoptedApplication} with an outbox in a database of its own. */
final class OutboxApplication implements OutboxOperations, AutoCloseable {
  private final OutboxDatabase database;
  private final AdoptedApplication application;
  private final JdbcTransactionManager transactions;
  private TransactionStatus transaction;

  OutboxApplication(String redisUri) throws SQLException {
    database = OutboxDatabase.empty();
    application = OutboxManager.ADOPTED.start(redisUri, database.dataSource);
    transactions = application.context.getBean(JdbcTransactionManager.class);
  }

  @Override
  public void begin() {
    var snapshot = new DefaultTransactionDefinition();
    snapshot.setReadOnly(true);
    snapshot.setIsolationLevel(DefaultTransactionDefinition.ISOLATION_REPEATABLE_READ);
    transaction = transactions.getTransaction(snapshot);
  }

  @Override
  public void commit() {
    transactions.commit(transaction);
  }

  @Override
  public String get(String key, String value) {
    return application.products.blocking(key, () -> completedFuture(value));
  }

  @Override
  public String evictThroughOutbox(String key) {
    new TransactionTemplate(transactions)
        .executeWithoutResult(status -> {
          application.evict(key);
          application.products.clearOffers();
        });
    await().atMost(TIMEOUT).until(database::isDelivered);
    return new TreeSet<>(database.states()).toString();
  }

  @Override
  public void close() {
    application.close();
    database.close();
  }
}
