/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.LeaseLock;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.context.FatalErrors;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Subscription;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Tests that a fatal error reaches its caller, and that a leased publisher frees its lock. */
final class FatalErrorsTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final VirtualEnvironment env = new VirtualEnvironment(1);
  private static AnnotationConfigApplicationContext context;

  private final Accounts accounts = context.getBean(Accounts.class);

  @EnableTransactionManagement
  static class Setup {}

  static class Accounts {
    @Leased(value = "account", waitTime = "10s")
    public Mono<String> withoutTransaction(Mono<String> work) {
      return work;
    }

    @Leased(value = "account", waitTime = "10s")
    public Flux<String> withoutTransaction(Flux<String> work) {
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
    context.register(Setup.class, Accounts.class, ReactiveTransactions.class);
    context.register(PaddockProperties.class, LeasedConfiguration.class);
    context.refresh();
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  private static boolean isLocked() {
    env.run();
    return !context.getBean(LeaseLock.class).held().isEmpty();
  }

  private static String fail(Error fatal) {
    throw fatal;
  }

  /** Reactor throws a {@code LinkageError} from {@code subscribe}, instead of signalling it. */
  @ParameterizedTest
  @ValueSource(strings = {"callable", "defer", "map", "method"})
  void thrownFatalError_reachesTheSubscriberAndFreesTheLock(String thrower) {
    Error fatal = new NoClassDefFoundError("Report");
    Supplier<String> fail = () -> fail(fatal);
    Mono<String> work =
        switch (thrower) {
          case "callable" -> Mono.fromSupplier(fail);
          case "defer" -> Mono.defer(() -> Mono.just(fail.get()));
          default -> Mono.just("row").map(row -> fail.get());
        };
    Mono<String> call =
        thrower.equals("method") ? accounts.eagerly(fail) : accounts.withoutTransaction(work);

    // Add doOnError, as WebFlux does. With it, a fatal error reaches the subscriber only if it is
    // wrapped.
    CompletableFuture<String> result = call.doOnError(error -> {}).toFuture();

    assertThat(isLocked()).isFalse();
    assertThat(result).isCompletedExceptionally();
    assertThatThrownBy(result::join).rootCause().isSameAs(fatal);
  }

  @ParameterizedTest
  @ValueSource(strings = {"mono", "flux", "completion"})
  void fatalErrorDownstream_reachesTheSubscriberAndFreesTheLock(String source) {
    Error fatal = new NoClassDefFoundError("Report");
    Flux<String> call =
        switch (source) {
          case "mono" ->
              accounts.withoutTransaction(Mono.just("row")).doOnNext(row -> fail(fatal)).flux();
          case "flux" ->
              accounts.withoutTransaction(Flux.just("row", "row")).doOnNext(row -> fail(fatal));
          default ->
              accounts
                  .withoutTransaction(Flux.just("row"))
                  .concatWith(Mono.fromSupplier(() -> fail(fatal)));
        };

    CompletableFuture<?> result = call.doOnError(error -> {}).collectList().toFuture();

    assertThat(isLocked()).isFalse();
    assertThat(result).isCompletedExceptionally();
    assertThatThrownBy(result::join).rootCause().isSameAs(fatal);
  }

  @Test
  void fatalErrorAtAnElementRequestedLater_reachesTheSubscriberAndFreesTheLock() {
    Error fatal = new NoClassDefFoundError("Report");
    Flux<String> rows = Flux.just("good", "bad").map(row -> row.equals("bad") ? fail(fatal) : row);
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    BaseSubscriber<String> subscriber =
        new BaseSubscriber<>() {
          @Override
          protected void hookOnSubscribe(Subscription subscription) {
            request(1);
          }
        };
    accounts.withoutTransaction(rows).doOnError(failure::complete).subscribe(subscriber);
    assertThat(isLocked()).isTrue();

    subscriber.request(1);

    assertThat(isLocked()).isFalse();
    assertThat(failure.getNow(null)).rootCause().isSameAs(fatal);
  }

  @Test
  void fatalErrorDownstreamOfANestedCall_isThrownToItsCaller() {
    Error fatal = new NoClassDefFoundError("Report");
    Mono<String> nested =
        accounts.withoutTransaction(Flux.just("row")).next().flatMap(row -> Mono.just(fail(fatal)));

    CompletableFuture<String> result =
        accounts.eagerly(() -> String.valueOf(catchThrowable(nested::subscribe))).toFuture();

    assertThat(isLocked()).isFalse();
    assertThat(result).isCompletedWithValue(fatal.toString());
  }

  /** Debug mode makes operators expect fusion from their source. */
  @Test
  void call_inDebugMode_deliversItsElements() {
    Hooks.onOperatorDebug();
    try {
      CompletableFuture<Integer> mono =
          accounts.withoutTransaction(Mono.just("row")).map(String::length).toFuture();
      assertThat(isLocked()).isFalse();
      CompletableFuture<Integer> flux =
          accounts.withoutTransaction(Flux.just("row")).map(String::length).single().toFuture();
      assertThat(isLocked()).isFalse();

      assertThat(mono).isCompletedWithValue(3);
      assertThat(flux).isCompletedWithValue(3);
    } finally {
      Hooks.resetOnOperatorDebug();
    }
  }

  /** This operator accepts no error once it has its element, so only the log can show it. */
  @Test
  void fatalErrorInADownstreamFlatMap_isReportedAsDropped() {
    Error fatal = new NoClassDefFoundError("Report");
    CompletableFuture<Throwable> dropped = new CompletableFuture<>();
    Hooks.onErrorDropped(dropped::complete);
    try {
      accounts
          .withoutTransaction(Mono.just("row"))
          .flatMap(row -> Mono.just(fail(fatal)))
          .subscribe(row -> {}, error -> {});

      assertThat(isLocked()).isFalse();
      assertThat(dropped.getNow(null)).rootCause().isSameAs(fatal);
    } finally {
      Hooks.resetOnErrorDropped();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void signalledFatalError_reachesTheSubscriberAndFreesTheLock(boolean transactional) {
    Error fatal = new StackOverflowError();
    Sinks.One<String> work = Sinks.one();

    CompletableFuture<String> result =
        (transactional ? accounts.mono(work.asMono()) : accounts.withoutTransaction(work.asMono()))
            .toFuture();
    assertThat(isLocked()).isTrue();

    work.tryEmitError(fatal).orThrow();

    assertThat(isLocked()).isFalse();
    assertThat(result).isCompletedExceptionally();
    assertThatThrownBy(result::join)
        .hasCauseInstanceOf(IllegalStateException.class)
        .rootCause()
        .isSameAs(fatal);
  }

  @Test
  void failureOfACachedMethod_staysWrappedOnlyIfFatal() {
    Error ordinary = new AssertionError();

    assertThat(FatalErrors.keepWrapped(ordinary)).isSameAs(ordinary);
    assertThat(FatalErrors.keepWrapped(new LinkageError())).isInstanceOf(ThrowableWrapper.class);
    assertThat(FatalErrors.keepWrapped(new InternalError())).isInstanceOf(ThrowableWrapper.class);
  }
}
