/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.Lease;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Tests whether the attempts of Spring's {@code @Retryable} share one lock. */
@Timeout(60)
final class RetryableLeasedTest {
  private final LeasedApplication application = new LeasedApplication(Setup.class, Jobs.class);
  private final Jobs jobs = application.getBean(Jobs.class);

  /** The fencing token of each attempt. */
  private final List<Long> tokens = new CopyOnWriteArrayList<>();

  /** Whether the transaction of each attempt has committed. */
  private final List<Boolean> committed = new CopyOnWriteArrayList<>();

  @EnableAsync
  @EnableResilientMethods
  @EnableTransactionManagement
  static class Setup {
    @Bean
    DataSourceTransactionManager transactionManager() {
      DataSource database = new DriverManagerDataSource("jdbc:h2:mem:");
      return new DataSourceTransactionManager(database);
    }
  }

  @EnableResilientMethods
  @EnableTransactionManagement(order = 0)
  static class TransactionsFirst {
    @Bean
    DataSourceTransactionManager transactionManager() {
      return new Setup().transactionManager();
    }
  }

  @Retryable(maxRetries = 2, delay = 1)
  static class Jobs {
    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public void held(Runnable work) {
      work.run();
    }

    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public Mono<Void> publisher(Consumer<Lease> work) {
      return Mono.deferContextual(
          context -> Mono.fromRunnable(() -> work.accept(context.get(Lease.class))));
    }

    @Async
    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public CompletableFuture<Void> async(Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Transactional
    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public void transactional(Runnable work) {
      work.run();
    }

    @Leased(value = "job", waitTime = "10s")
    public void withoutHold(Runnable work) {
      work.run();
    }

    @Leased(value = "job", atLeastFor = "1ms", waitTime = "30s")
    public void waiting(Runnable work) {
      work.run();
    }

    @Retryable(maxRetries = 1_000, delay = 10)
    @Leased(value = "job", atLeastFor = "1ms", whenHeld = Leased.WhenHeld.FAIL)
    public void failingWhenHeld(Runnable work) {
      work.run();
    }

    public void unlocked(Runnable work) {
      work.run();
    }
  }

  @BeforeAll
  static void requireSpring7() {
    assumeTrue(ClassUtils.isPresent("org.springframework.resilience.annotation.Retryable", null));
  }

  @AfterEach
  void stop() {
    application.close();
  }

  private void failTwice() {
    failTwiceUnder(CurrentLease.get().orElseThrow());
  }

  private void failTwiceUnder(Lease lease) {
    tokens.add(lease.fencingToken());
    if (tokens.size() < 3) {
      throw new IllegalStateException("down");
    }
  }

  private void assertThreeAttemptsUnderOneLock() {
    assertThat(tokens).hasSize(3).containsOnly(tokens.get(0));
  }

  @Test
  void jobWithAMinimumHold_isRetriedUnderItsLock_whichThenKeepsOthersOut() {
    jobs.held(this::failTwice);

    assertThatThrownBy(() -> jobs.held(this::failTwice)).isInstanceOf(LeaseTimeoutException.class);
    assertThreeAttemptsUnderOneLock();
  }

  @Test
  void jobThatKeepsFailing_throwsAfterItsLastAttempt() {
    Runnable work =
        () -> {
          tokens.add(CurrentLease.get().orElseThrow().fencingToken());
          throw new IllegalStateException("down");
        };

    assertThatThrownBy(() -> jobs.held(work)).hasMessage("down");
    assertThreeAttemptsUnderOneLock();
  }

  @Test
  void jobThatHasLostItsLock_isNotRetried() {
    Runnable work =
        () -> {
          CurrentLease.get().orElseThrow().close();
          failTwice();
        };

    assertThatThrownBy(() -> jobs.held(work)).hasMessageContaining("not retried");
    assertThat(tokens).hasSize(1);
  }

  @Test
  void transactionThatStartsOutsideTheLock_neverCommitsAFailedAttempt() {
    try (var outside = new LeasedApplication(TransactionsFirst.class, Jobs.class)) {
      assertThatThrownBy(() -> runInTransactions(outside.getBean(Jobs.class)))
          .hasMessageContaining("the last run failed");
      assertThat(committed).containsExactly(false);
    }
  }

  @Test
  void publisher_isRetriedUnderItsLock() {
    jobs.publisher(this::failTwiceUnder).block();

    assertThreeAttemptsUnderOneLock();
  }

  @Test
  void asyncJob_isRetriedUnderItsLock() {
    jobs.async(this::failTwice).join();

    assertThreeAttemptsUnderOneLock();
  }

  @Test
  void transactionalJob_getsANewTransactionForEachAttempt() {
    runInTransactions(jobs);

    assertThat(committed).containsExactly(false, false, true);
    assertThreeAttemptsUnderOneLock();
  }

  private void runInTransactions(Jobs bean) {
    bean.transactional(() -> {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              committed.add(status == STATUS_COMMITTED);
            }
          });
      failTwice();
    });
  }

  @Test
  void methodWithoutAMinimumHold_takesTheLockForEachAttempt() {
    jobs.withoutHold(this::failTwice);

    assertThat(tokens).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void methodWithAWaitTime_takesTheLockForEachAttempt() {
    jobs.waiting(this::failTwice);

    assertThat(tokens).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void methodThatFailsWhenHeld_takesTheLockForEachAttempt() {
    jobs.failingWhenHeld(this::failTwice);

    assertThat(tokens).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void methodWithoutALock_isRetriedAsUsual() {
    Runnable work =
        () -> {
          tokens.add(0L);
          throw new IllegalStateException("down");
        };

    assertThatThrownBy(() -> jobs.unlocked(work)).hasMessage("down");
    assertThat(tokens).hasSize(3);
  }
}
