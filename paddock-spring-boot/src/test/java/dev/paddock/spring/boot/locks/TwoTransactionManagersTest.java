/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Tests which transactions keep the lock of a leased method that names its manager. */
final class TwoTransactionManagersTest {
  private final LeasedApplication application = new LeasedApplication(Managers.class, Audit.class);
  private final Audit audit = application.getBean(Audit.class);

  @EnableTransactionManagement
  static class Managers {
    @Bean
    PlatformTransactionManager other() {
      return newManager();
    }

    @Bean
    ReactiveTransactions joining() {
      return new ReactiveTransactions();
    }

    @Bean
    ReactiveTransactions separate() {
      return new ReactiveTransactions() {
        @Override
        protected boolean isExistingTransaction(Object transaction) {
          return false;
        }
      };
    }
  }

  static class Audit {
    @Leased(value = "audit", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional("other")
    public void write() {}

    @Leased(value = "audit", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional(
        transactionManager = "${audit.manager:other}",
        timeoutString = "${audit.timeout:5}")
    public void writeAsConfigured() {}

    @Leased(value = "audit", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional("joining")
    public Mono<String> writeJoined() {
      return Mono.just("saved");
    }

    @Leased(value = "audit", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional("separate")
    public Mono<String> writeSeparately() {
      return Mono.just("saved");
    }
  }

  private static PlatformTransactionManager newManager() {
    return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
  }

  @AfterEach
  void stop() {
    application.close();
  }

  private boolean isLocked() {
    return !application.getBean(LeaseLock.class).held().isEmpty();
  }

  private Boolean isLockedAfter(Runnable call, PlatformTransactionManager manager) {
    return new TransactionTemplate(manager)
        .execute(status -> {
          call.run();
          return isLocked();
        });
  }

  private void assertOnlyTheNamedManagerKeepsTheLock(Runnable call) {
    PlatformTransactionManager named =
        application.getBean("other", PlatformTransactionManager.class);
    assertThat(isLockedAfter(call, newManager())).isFalse();
    assertThat(isLockedAfter(call, named)).isTrue();
  }

  @Test
  void blockingMethod_leavesItsLockOnlyToATransactionThatItJoins() {
    assertOnlyTheNamedManagerKeepsTheLock(audit::write);
  }

  @Test
  void placeholders_areResolvedAsSpringDoes() {
    assertOnlyTheNamedManagerKeepsTheLock(audit::writeAsConfigured);
  }

  @Test
  void publisher_leavesItsLockToItsCallersTransaction_whicheverManagerItNames() {
    TransactionalOperator caller =
        TransactionalOperator.create(application.getBean("joining", ReactiveTransactions.class));

    for (Mono<String> call : List.of(audit.writeJoined(), audit.writeSeparately())) {
      assertThat(caller.transactional(call.map(saved -> isLocked())).block()).isTrue();
      assertThat(isLocked()).isFalse();
    }
  }
}
