/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.spring.boot.internal.lock.sharing.SharedLease;
import dev.paddock.spring.boot.internal.lock.sharing.TransactionLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that a blocking transaction keeps the locks of the leased methods that join it. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
final class LeasedTransactionsTest {
  private final LeasedApplication application = new LeasedApplication(Setup.class, Accounts.class);
  private final Accounts accounts = application.getBean(Accounts.class);
  private final LeaseLock lock = application.getBean(LeaseLock.class);

  @EnableTransactionManagement
  static class Setup {
    @Bean
    PlatformTransactionManager transactionManager() {
      return Instance.TRANSACTION.getTransactionManager();
    }
  }

  record Committed(Runnable action) {}

  static class Accounts {
    @Leased(value = "plain", whenHeld = Leased.WhenHeld.SKIP)
    public void plain() {}

    @Leased(value = "nested", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional(propagation = Propagation.NESTED)
    public void nested() {}

    @Leased(value = "suspending", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    public void suspending() {}

    @Leased(value = "account", key = "#id", leaseTime = "1h", whenHeld = Leased.WhenHeld.FAIL)
    @Transactional
    public Lease book(int id) {
      return CurrentLease.get().orElseThrow();
    }

    @Leased(value = "account", key = "#id", whenHeld = Leased.WhenHeld.FAIL)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public Lease bookSeparately(int id) {
      return CurrentLease.get().orElseThrow();
    }

    @Leased(value = "account", key = "#id", whenHeld = Leased.WhenHeld.FAIL)
    public CompletableFuture<Lease> bookLater(int id) {
      return CompletableFuture.completedFuture(CurrentLease.get().orElseThrow());
    }

    @Leased(value = "export", whenHeld = Leased.WhenHeld.FAIL)
    public Future<String> export(Future<String> work) {
      return work;
    }

    @Leased(value = "mail", atLeastFor = "1h", whenHeld = Leased.WhenHeld.SKIP)
    public String mail() {
      return "sent";
    }

    @TransactionalEventListener
    public void on(Committed event) {
      event.action().run();
    }
  }

  @AfterEach
  void stop() {
    application.close();
  }

  private List<String> heldLocks() {
    return lock.held().stream().map(held -> held.name()).toList();
  }

  private static void inTransaction(Runnable work) {
    inTransaction(template -> {}, work);
  }

  private static void inTransaction(Consumer<TransactionTemplate> settings, Runnable work) {
    var template = new TransactionTemplate(Instance.TRANSACTION.getTransactionManager());
    settings.accept(template);
    template.executeWithoutResult(status -> work.run());
  }

  private static void inNewTransaction(Runnable work) {
    inTransaction(
        template -> template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW),
        work);
  }

  private static void afterCommit(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            action.run();
          }
        });
  }

  private CompletableFuture<Lease> bookOnAnotherThread(int id) {
    return CompletableFuture.supplyAsync(() -> accounts.book(id), task -> new Thread(task).start());
  }

  private void callEachKind() {
    accounts.plain();
    accounts.nested();
    accounts.suspending();
    accounts.book(1);
    accounts.bookSeparately(2);
  }

  @Test
  void transaction_keepsTheLocksOfMethodsThatJoinIt_untilAfterItsCommit() {
    List<String> heldAfterCommit = new ArrayList<>();

    inTransaction(() -> {
      callEachKind();
      afterCommit(() -> heldAfterCommit.addAll(heldLocks()));
    });

    assertThat(heldAfterCommit).containsExactlyInAnyOrder("plain", "nested", "account:1");
    assertThat(heldLocks()).isEmpty();
  }

  @Test
  void rollback_releasesTheLocks() {
    Instance.TRANSACTION.executeWithoutResult(status -> {
      accounts.book(1);
      assertThat(heldLocks()).containsExactly("account:1");
      status.setRollbackOnly();
    });

    assertThat(heldLocks()).isEmpty();
  }

  @Test
  void readOnlyTransaction_keepsNoLock() {
    inTransaction(
        template -> template.setReadOnly(true),
        () -> {
          callEachKind();
          assertThat(heldLocks()).isEmpty();
        });
  }

  @Test
  void keptLock_isReusedByTheTransactionsCalls_andKeepsOtherThreadsOut() {
    inTransaction(() -> {
      Lease kept = accounts.book(1);

      assertThat(accounts.book(1)).isSameAs(kept);
      assertThat(accounts.bookSeparately(1)).isSameAs(kept);
      assertThat(accounts.bookLater(1).join()).isSameAs(kept);
      inNewTransaction(() -> assertThat(accounts.book(1)).isSameAs(kept));
      assertThatThrownBy(bookOnAnotherThread(1)::join)
          .hasCauseInstanceOf(LeaseTimeoutException.class);
    });

    assertThat(heldLocks()).isEmpty();
  }

  @Test
  void innerTransaction_releasesOnlyItsOwnLocks() {
    inTransaction(() -> {
      accounts.book(1);
      inNewTransaction(() -> accounts.book(2));
      accounts.book(3);

      assertThat(heldLocks()).containsExactlyInAnyOrder("account:1", "account:3");
    });
  }

  @Test
  void keptLockThatHasEnded_isAcquiredAgain() {
    inTransaction(() -> {
      accounts.book(1).close();

      assertThat(accounts.book(1).isValid()).isTrue();
    });

    assertThat(heldLocks()).isEmpty();
  }

  @Test
  void minimumHold_appliesWithinTheTransaction_andOutlastsIt() {
    inTransaction(() -> {
      assertThat(accounts.mail()).isEqualTo("sent");
      assertThat(accounts.mail()).isNull();
    });

    assertThat(accounts.mail()).isNull();
  }

  @Test
  void callsOfOneTransaction_neverOverlap() {
    inTransaction(() -> {
      CompletableFuture<String> work = new CompletableFuture<>();
      var first = (CompletableFuture<String>) accounts.export(work);
      assertThatThrownBy(() -> accounts.export(work).get())
          .isInstanceOf(LeaseTimeoutException.class);

      work.complete("done");
      first.join();

      assertThat(((CompletableFuture<String>) accounts.export(work)).join()).isEqualTo("done");
    });
  }

  @Test
  void commitCallbacksAndListeners_getTheLock() {
    List<Lease> leases = new ArrayList<>();
    Runnable onAnotherThread = () -> leases.add(bookOnAnotherThread(1).join());

    inTransaction(() -> {
      application.publishEvent(new Committed(onAnotherThread));
      accounts.book(1);
      afterCommit(() -> leases.addAll(List.of(accounts.bookSeparately(1), accounts.book(2))));
    });

    assertThat(leases).hasSize(3);
    assertThat(heldLocks()).isEmpty();
  }

  @Test
  void transaction_keeps50000Locks_andRefusesAFurtherOne() {
    inTransaction(() -> {
      // One lease stands for most of the locks, because acquiring them all would take a minute.
      Lease first = accounts.book(1);
      SharedLease filler =
          new SharedLease(lock, lock.tryAcquire("filler", LeaseOptions.defaults()).orElseThrow());
      for (int i = 0; i < 49_998; i++) {
        TransactionLeases.getOrRegister().tryKeep(List.of(filler), Duration.ZERO);
      }
      var _ = filler.leave();
      accounts.book(2);

      assertThatThrownBy(() -> accounts.book(3))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll("account:3", "50000 locks", "smaller batches");
      assertThat(accounts.book(1)).isSameAs(first);
      assertThat(heldLocks()).containsExactlyInAnyOrder("account:1", "filler", "account:2");
    });

    assertThat(heldLocks()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void joinedTransaction_getsOneWarning_ifItReadsFromASnapshot(
      boolean snapshot, CapturedOutput output) {
    int isolation =
        snapshot
            ? TransactionDefinition.ISOLATION_REPEATABLE_READ
            : TransactionDefinition.ISOLATION_READ_COMMITTED;

    for (int i = 0; i < 2; i++) {
      inTransaction(template -> template.setIsolationLevel(isolation), accounts::plain);
    }

    assertThat(output.getAll().lines().filter(line -> line.contains("move @Leased to the caller")))
        .hasSize(snapshot ? 1 : 0);
  }

  @Nested
  @SpringJUnitConfig(Setup.class)
  @DirtiesContext
  final class InATransactionalTest {
    @Test
    @Transactional
    void call_releasesItsLock_asItWouldInProduction() {
      assertThat(TransactionSynchronizationManager.isActualTransactionActive()).isTrue();

      accounts.book(1);

      assertThat(heldLocks()).isEmpty();
    }
  }
}
