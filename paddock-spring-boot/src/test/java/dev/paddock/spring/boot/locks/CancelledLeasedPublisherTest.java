/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.LeaseLock;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.internal.lock.LeasedInterceptor;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import io.micrometer.context.ContextRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;

/** Tests when a cancelled publisher releases its lock. */
final class CancelledLeasedPublisherTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final VirtualEnvironment env = new VirtualEnvironment(1);
  private static final ReactiveTransactions transactions = new ReactiveTransactions();
  private static AnnotationConfigApplicationContext context;

  private final Accounts accounts = context.getBean(Accounts.class);
  private final Sinks.Empty<Void> commit = Sinks.empty();

  @EnableTransactionManagement
  static class Setup {}

  static class Accounts {
    @Leased(value = "account", waitTime = "10s")
    public Mono<String> withoutTransaction(Mono<String> work) {
      return work;
    }

    @Leased(value = "account", waitTime = "10s")
    public Mono<String> eagerly(Supplier<String> work) {
      return Mono.just(work.get());
    }

    @Leased(value = "account", waitTime = "10s")
    @Transactional
    public Mono<String> mono(Mono<String> work) {
      return work;
    }

    @Leased(value = "account", waitTime = "10s")
    @Transactional
    public Flux<String> flux(Flux<String> work) {
      return work;
    }

    @Leased(value = "account", leaseTime = "50ms", whenHeld = Leased.WhenHeld.SKIP)
    @Transactional
    public Mono<String> withShortLease() {
      return Mono.just("saved");
    }
  }

  static class Ledger {
    @Transactional
    public Mono<Void> deposit(long id, long amount) {
      return Mono.empty();
    }
  }

  /** The example from the guide to locks. */
  static class Deposits {
    private final Ledger ledger;

    Deposits(Ledger ledger) {
      this.ledger = ledger;
    }

    @Leased(value = "account", key = "#id", waitTime = "10s")
    public CompletableFuture<Void> deposit(long id, long amount) {
      return ledger.deposit(id, amount).toFuture();
    }
  }

  @BeforeAll
  static void start() {
    LeaseStore store =
        env.await(
            RedisLeaseStore.openAsync(
                new InMemoryRedis(env).connect("here", env), env, new StoreOptions(LIMIT, LIMIT)),
            LIMIT);
    context = new AnnotationConfigApplicationContext();
    context.registerBean(
        LeaseLock.class,
        () ->
            LeaseLock.newBuilder().store((environment, options) -> store).environment(env).build());
    context.registerBean(ReactiveTransactions.class, () -> transactions);
    context.register(Setup.class, Accounts.class, Ledger.class, Deposits.class);
    context.register(Contexts.autoConfigurations());
    context.refresh();
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @BeforeEach
  void holdCommitsAndRollbacks() {
    transactions.begin = Mono.empty();
    transactions.commit = commit.asMono();
    transactions.rollback = Mono.never();
  }

  private static boolean isLocked() {
    env.run();
    return !context.getBean(LeaseLock.class).held().isEmpty();
  }

  private static void startAndCancel(Publisher<?> call) {
    Disposable subscription = Flux.from(call).subscribe(value -> {}, error -> {});
    assertThat(isLocked()).isTrue();
    subscription.dispose();
  }

  private void assertLockedUntilTheCommitEnds() {
    assertThat(isLocked()).isTrue();
    assertThat(commit.currentSubscriberCount()).isOne();
    commit.tryEmitEmpty().orThrow();
    assertThat(isLocked()).isFalse();
  }

  @Test
  void nestedCall_underAutomaticPropagation_seesItsCallersThreadLocals() {
    ThreadLocal<String> tenant = new ThreadLocal<>();
    ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", tenant);
    Hooks.enableAutomaticContextPropagation();
    try {
      CompletableFuture<String> seen = new CompletableFuture<>();
      Supplier<String> outer =
          () -> {
            tenant.set("north");
            accounts.eagerly(() -> String.valueOf(tenant.get())).subscribe(seen::complete);
            return "done";
          };
      accounts.eagerly(outer).subscribe();

      assertThat(isLocked()).isFalse();
      assertThat(seen).isCompletedWithValue("north");
    } finally {
      Hooks.disableAutomaticContextPropagation();
      ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cancel_duringTheCommit_keepsTheLockUntilItEnds(boolean flux) {
    startAndCancel(flux ? accounts.flux(Flux.just("saved")) : accounts.mono(Mono.just("saved")));
    assertLockedUntilTheCommitEnds();
  }

  @Test
  void cancel_duringTheCommitOfANestedCall_keepsTheLockUntilItEnds() {
    startAndCancel(accounts.withoutTransaction(accounts.mono(Mono.just("saved"))));
    assertLockedUntilTheCommitEnds();
  }

  @Test
  void cancel_tooLateToStopSynchronousWork_keepsTheLockUntilTheCommitEnds() {
    accounts.flux(Flux.just("first", "second")).takeUntil("first"::equals).subscribe();
    assertLockedUntilTheCommitEnds();
  }

  @Test
  void cancel_duringACommitThatFails_freesTheLockAfterTheFailure() {
    transactions.rollback = Mono.empty();
    startAndCancel(accounts.mono(Mono.just("saved")));
    assertThat(isLocked()).isTrue();
    commit.tryEmitError(new IllegalStateException("conflict")).orThrow();
    assertThat(isLocked()).isFalse();
  }

  @Test
  void cancel_duringACommitThatHangs_freesTheLockAfterTheLeaseTime() {
    startAndCancel(accounts.withShortLease());
    await().pollInSameThread().atMost(LIMIT).until(() -> !isLocked());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cancel_duringTheWork_stopsItAndFreesTheLockBeforeTheRollback(boolean flux) {
    AtomicBoolean stopped = new AtomicBoolean();
    Mono<String> work = Mono.<String>never().doOnCancel(() -> stopped.set(true));
    startAndCancel(flux ? accounts.flux(work.flux()) : accounts.mono(work));
    assertThat(stopped).isTrue();
    assertThat(isLocked()).isFalse();
  }

  /** The manager abandons the cancelled rollback, and never reports the transaction's end. */
  @Test
  void cancel_duringTheRollbackOfFailedWork_freesTheLock() {
    startAndCancel(accounts.mono(Mono.error(new IllegalStateException("overdrawn"))));
    assertThat(isLocked()).isFalse();
  }

  @Test
  void cancel_duringTheCommitAfterACheckedException_keepsTheLockUntilItEnds() {
    startAndCancel(accounts.mono(Mono.error(new Exception("no receipt"))));
    assertLockedUntilTheCommitEnds();
  }

  @Test
  void cancel_thatMissesABeginningTransaction_keepsTheWorkFromRunningUnlocked() {
    Sinks.Empty<Void> begin = Sinks.empty();
    transactions.begin = begin.asMono();
    AtomicBoolean ran = new AtomicBoolean();
    // Simulate a race in which the cancellation has not yet reached Spring's transaction.
    MethodInterceptor dropsCancel = call -> ((Mono<?>) call.proceed()).cache();
    Advised proxy = (Advised) accounts;
    Advisor leased = context.getBean(LeasedInterceptor.ADVISOR_NAME, Advisor.class);
    proxy.addAdvice(proxy.indexOf(leased) + 1, dropsCancel);
    Mono<String> call = accounts.mono(Mono.fromRunnable(() -> ran.set(true)));
    proxy.removeAdvice(dropsCancel);

    startAndCancel(call);
    assertThat(isLocked()).isFalse();
    begin.tryEmitEmpty().orThrow();
    assertThat(ran).isFalse();
    assertThat(commit.currentSubscriberCount()).isZero();
  }

  @Test
  void cancel_duringTheCommitOfTheCallersTransaction_keepsTheLockUntilItEnds() {
    startAndCancel(
        TransactionalOperator.create(transactions)
            .transactional(accounts.mono(Mono.just("saved"))));
    assertLockedUntilTheCommitEnds();
  }

  @Test
  void cancel_asTheCallBeginsUnderAnOperatorHook_freesTheLock() {
    Hooks.onEachOperator("tracing", Operators.lift((operator, subscriber) -> subscriber));
    try {
      Mono<String> nested = accounts.withoutTransaction(Mono.just("saved"));
      accounts.withoutTransaction(nested.takeUntilOther(Mono.just("closed"))).subscribe();
      assertThat(isLocked()).isFalse();
    } finally {
      Hooks.resetOnEachOperator("tracing");
    }
  }

  @Test
  void cancel_ofAMethodThatReturnsAFuture_letsTheWorkFinishUnderTheLock() {
    startAndCancel(Mono.fromFuture(() -> context.getBean(Deposits.class).deposit(7, 100)));
    assertLockedUntilTheCommitEnds();
  }
}
