/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.spring.boot.internal.lock.sharing.KeptLeases;
import dev.paddock.spring.boot.internal.lock.sharing.ReactiveTransactionLeases;
import dev.paddock.spring.boot.internal.lock.sharing.SharedLease;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Tests that a reactive transaction keeps the locks of the leased publishers that join it. */
@Timeout(120)
final class LeasedReactiveTransactionsTest {
  private final LeasedApplication application =
      new LeasedApplication(ReactiveTransactions.class, Accounts.class);
  private final Accounts accounts = application.getBean(Accounts.class);
  private final ReactiveTransactions manager = application.getBean(ReactiveTransactions.class);
  private final TransactionalOperator transaction = TransactionalOperator.create(manager);
  private final Mono<Boolean> isLocked =
      Mono.fromSupplier(() -> !application.getBean(LeaseLock.class).held().isEmpty());

  @EnableTransactionManagement
  static class Accounts {
    @Leased(value = "account", waitTime = "1m")
    @Transactional
    public Mono<Lease> book(Mono<?> work) {
      return work.then(Mono.deferContextual(context -> Mono.just(context.get(Lease.class))));
    }

    @Leased(value = "account", whenHeld = Leased.WhenHeld.FAIL)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public Mono<Lease> bookSeparately() {
      return book(Mono.empty());
    }

    @Leased(value = "mail", atLeastFor = "1h", waitTime = "0s")
    public Mono<String> mail(String address) {
      return Mono.just("sent");
    }
  }

  @AfterEach
  void stop() {
    application.close();
  }

  private Mono<Lease> book() {
    return accounts.book(Mono.empty());
  }

  @Test
  void transaction_thatKeepsTooManyLocks_failsAFurtherCall_andReleasesItsLock() {
    LeaseLock lock = application.getBean(LeaseLock.class);
    var filler =
        new SharedLease(lock, lock.tryAcquire("filler", LeaseOptions.defaults()).orElseThrow());
    Mono<Lease> fillThenBook =
        Mono.deferContextual(context -> {
          KeptLeases kept =
              ReactiveTransactionLeases.of(context).getOrRegister(context, Runnable::run);
          for (int i = 0; i < 50_000; i++) {
            kept.tryKeep(List.of(filler), Duration.ZERO);
          }
          var _ = filler.leave();
          return book();
        });

    assertThatThrownBy(transaction.transactional(fillThenBook)::block)
        .hasMessageContaining("smaller batches");
    assertThat(isLocked.block()).isFalse();
  }

  @Test
  void transaction_keepsTheLockDuringItsCommit() {
    CompletableFuture<Boolean> lockedInCommit = new CompletableFuture<>();
    manager.commit = isLocked.doOnNext(lockedInCommit::complete).then();

    transaction.transactional(book()).block();

    assertThat(lockedInCommit).isCompletedWithValue(true);
    assertThat(isLocked.block()).isFalse();
  }

  @Test
  void rollback_releasesTheLock() {
    Mono<Object> work = book().then(Mono.error(new ArithmeticException()));

    assertThatThrownBy(transaction.transactional(work)::block)
        .isInstanceOf(ArithmeticException.class);

    assertThat(isLocked.block()).isFalse();
  }

  @Test
  void cancellation_releasesTheLock() {
    CompletableFuture<Boolean> locked = new CompletableFuture<>();
    Mono<Object> work = book().then(isLocked).doOnNext(locked::complete).then(Mono.never());
    Disposable subscription = transaction.transactional(work).subscribe();
    assertThat(locked.join()).isTrue();

    subscription.dispose();

    await().atMost(Duration.ofMinutes(1)).until(isLocked::block, Boolean.FALSE::equals);
  }

  @Test
  void readOnlyTransactionAndMethodWithItsOwn_keepNoLock() {
    DefaultTransactionDefinition readOnly = new DefaultTransactionDefinition();
    readOnly.setReadOnly(true);
    TransactionalOperator reading = TransactionalOperator.create(manager, readOnly);

    assertThat(reading.transactional(book().then(isLocked)).block()).isFalse();
    assertThat(transaction.transactional(accounts.bookSeparately().then(isLocked)).block())
        .isFalse();
  }

  @Test
  void concurrentCallsOfOneTransaction_takeTurnsUnderOneLease() {
    AtomicInteger running = new AtomicInteger();
    Mono<Integer> work =
        Mono.fromSupplier(running::incrementAndGet)
            .publishOn(Schedulers.parallel())
            .doOnNext(count -> assertThat(running.getAndDecrement()).isOne());
    Flux<Lease> calls = Flux.range(0, 10).flatMap(call -> accounts.book(work));

    List<Lease> leases = transaction.transactional(calls).collectList().block();

    assertThat(leases).hasSize(10).containsOnly(leases.get(0));
    assertThat(isLocked.block()).isFalse();
  }

  @Test
  void suspendedTransaction_lendsItsLock_andStillKeepsIt() {
    TransactionalOperator separate =
        TransactionalOperator.create(
            manager,
            new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
    Flux<Lease> calls =
        Flux.concat(book(), accounts.bookSeparately(), separate.transactional(book()), book());

    List<Lease> leases = transaction.transactional(calls).collectList().block();

    assertThat(leases).hasSize(4).containsOnly(leases.get(0));
    assertThat(isLocked.block()).isFalse();
  }

  @Test
  void minimumHold_appliesWithinTheTransaction() {
    Mono<String> twice = accounts.mail("ann").then(accounts.mail("bob"));

    assertThatThrownBy(transaction.transactional(twice)::block)
        .isInstanceOf(LeaseTimeoutException.class);
  }
}
