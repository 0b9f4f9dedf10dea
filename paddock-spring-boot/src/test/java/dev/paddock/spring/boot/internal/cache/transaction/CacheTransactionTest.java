/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getResourceMap;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getSynchronizations;
import static org.springframework.transaction.support.TransactionSynchronizationManager.registerSynchronization;

import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionTemplate;

class CacheTransactionTest {
  private final TransactionTemplate transactions =
      new TransactionTemplate(
          new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
  private final List<String> done = new ArrayList<>();
  private final CommitRevocations.Revoker cache =
      ranges -> {
        ranges.forEach(range -> done.add("revoke " + range.text()));
        return null;
      };

  CacheTransactionTest() {
    transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
  }

  @AfterEach
  void nothingStaysBound() {
    assertThat(getResourceMap()).isEmpty();
  }

  @Test
  void commit_revokesEachKeysLeaseOnce_beforeApplyingDeferredPuts() {
    transactions.executeWithoutResult(status -> {
      put("a");
      evict("b");
      evict("b");
      assertThat(getSynchronizations()).containsOnlyOnce(CacheTransaction.current());
      assertThat(done).isEmpty();
    });

    assertThat(done).containsExactly("revoke b", "put a");
  }

  @Test
  void innerTransaction_appliesOnlyItsOwnEvictionsAtCommit_andTheOuterOnesWait() {
    transactions.executeWithoutResult(outer -> {
      evict("outer");
      transactions.executeWithoutResult(inner -> evict("inner"));
      transactions.executeWithoutResult(inner -> {
        evict("rolled back");
        inner.setRollbackOnly();
      });
      assertThat(done).containsExactly("revoke inner");
      evict("outer");
    });

    assertThat(done).containsExactly("revoke inner", "revoke outer");
  }

  @Test
  void changesAfterTheCommit_areApplied_withoutRevokingLeasesAgain() {
    transactions.executeWithoutResult(status -> {
      evict("early");
      registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              evict("late");
              put("late");
            }
          });
    });

    assertThat(done).containsExactly("revoke early", "put late");
  }

  @Test
  void transactionBegunInAfterCompletionOfARollback_appliesItsOwnPutButNotTheRolledBackOne() {
    transactions.executeWithoutResult(status -> {
      put("rolled back");
      registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public int getOrder() {
              return Ordered.HIGHEST_PRECEDENCE;
            }

            @Override
            public void afterCompletion(int outcome) {
              transactions.executeWithoutResult(next -> put("next"));
            }
          });
      status.setRollbackOnly();
    });

    assertThat(done).containsExactly("put next");
  }

  private void evict(String key) {
    CommitRevocations.revokeAgainLater(cache, new KeyRange(key, false));
  }

  private void put(String key) {
    CacheTransaction.getOrRegister().afterCommit("cache", key, () -> done.add("put " + key));
  }
}
