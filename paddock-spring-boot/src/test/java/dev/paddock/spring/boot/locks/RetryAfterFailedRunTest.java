/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Tests that a call which meets the minimum hold of its own failed run fails with advice. */
@Timeout(60)
final class RetryAfterFailedRunTest {
  private static final String RETRY_ADVICE = "retry inside the method";

  private final LeasedApplication application = new LeasedApplication(Jobs.class);
  private final Jobs jobs = application.getBean(Jobs.class);

  static class Jobs {
    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public void blocking(Runnable work) {
      work.run();
    }

    @Leased(value = "job", atLeastFor = "1h")
    public CompletableFuture<Void> stage() {
      return CompletableFuture.failedFuture(new IllegalStateException("down"));
    }

    @Leased(value = "job", atLeastFor = "1h")
    public Future<Void> future() {
      FutureTask<Void> task = new FutureTask<>(RetryAfterFailedRunTest::fail, null);
      task.run();
      return task;
    }

    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public Mono<Void> publisher(Mono<Void> work) {
      return work;
    }

    @Leased(value = "job", atLeastFor = "1h", waitTime = "0s")
    public Flux<String> rows(Flux<String> work) {
      return work;
    }

    @Leased(value = "job", key = "#p0", atLeastFor = "1h", waitTime = "0s")
    public void keyed(int id, Runnable work) {
      work.run();
    }

    @Leased(value = "job", atLeastFor = "1h")
    public void succeeding() {}

    @Scheduled(fixedDelay = 1)
    @Leased("job")
    public void failingWithoutHold() {
      fail();
    }

    @Leased(value = "job", key = "#p0", atLeastFor = "1h", whenHeld = Leased.WhenHeld.SKIP)
    public void quiet(int id) {
      fail();
    }
  }

  private static void fail() {
    throw new IllegalStateException("down");
  }

  @AfterEach
  void stop() {
    application.close();
  }

  static Stream<Named<Consumer<Jobs>>> failingCalls() {
    return Stream.of(
        Named.of("blocking", jobs -> jobs.blocking(RetryAfterFailedRunTest::fail)),
        Named.of("keyed", jobs -> jobs.keyed(7, RetryAfterFailedRunTest::fail)),
        Named.of("stage", jobs -> jobs.stage().join()),
        Named.of("future", jobs -> ((CompletableFuture<?>) jobs.future()).join()),
        Named.of("publisher", jobs -> jobs.publisher(Mono.fromRunnable(() -> fail())).block()));
  }

  @ParameterizedTest
  @MethodSource("failingCalls")
  void retryDuringTheFailedRunsHold_fails(Consumer<Jobs> call) {
    assertThatThrownBy(() -> call.accept(jobs)).hasMessageContaining("down");

    assertThatThrownBy(() -> call.accept(jobs)).hasMessageContaining(RETRY_ADVICE);
  }

  @Test
  void retryOfAPublisherThatTimedOut_fails() {
    Sinks.Empty<Void> started = Sinks.empty();
    Mono<Void> work = Mono.<Void>never().doOnRequest(any -> started.tryEmitEmpty().orThrow());
    assertThatThrownBy(() -> jobs.publisher(work).timeout(started.asMono()).block())
        .hasMessageContaining("TimeoutException");

    assertThatThrownBy(jobs.publisher(work)::block).hasMessageContaining(RETRY_ADVICE);
  }

  @Test
  void retryOfAFluxThatTimedOutAfterAnElement_fails() {
    Sinks.Empty<Void> stalled = Sinks.empty();
    Flux<String> work =
        Flux.just("row")
            .concatWith(Mono.<String>never().doOnRequest(any -> stalled.tryEmitEmpty().orThrow()));
    Flux<String> call = jobs.rows(work).timeout(Mono.never(), row -> stalled.asMono());
    assertThatThrownBy(call::blockLast).hasMessageContaining("TimeoutException");

    assertThatThrownBy(call::blockLast).hasMessageContaining(RETRY_ADVICE);
  }

  static Stream<Named<Function<Flux<String>, String>>> firstElements() {
    return Stream.of(
        Named.of("blockFirst", Flux::blockFirst),
        Named.of("next", rows -> rows.next().block()),
        Named.of("take", rows -> rows.take(1).blockLast()));
  }

  @ParameterizedTest
  @MethodSource("firstElements")
  void fluxWhoseCallerHasEnough_isNoFailedRun(Function<Flux<String>, String> first) {
    Flux<String> call = jobs.rows(Flux.just("first", "second"));
    assertThat(first.apply(call)).isEqualTo("first");

    assertThatThrownBy(() -> first.apply(call))
        .isInstanceOf(LeaseTimeoutException.class)
        .hasMessageNotContaining(RETRY_ADVICE);
  }

  @Test
  void job_afterASuccess_isSkipped() {
    jobs.succeeding();

    assertThatNoException().isThrownBy(jobs::failingWithoutHold);
    assertThatNoException().isThrownBy(jobs::succeeding);
  }

  @Test
  void job_afterAFailureThatLeftNoHold_isSkipped() {
    assertThatThrownBy(jobs::failingWithoutHold).hasMessage("down");
    LeaseLock lock = application.getBean(LeaseLock.class);
    assertThat(lock.tryAcquire("job", LeaseOptions.defaults())).isPresent();

    assertThatNoException().isThrownBy(jobs::failingWithoutHold);
  }

  @Test
  void retryOfAMethodThatChoseToSkip_isSkipped() {
    assertThatThrownBy(() -> jobs.quiet(7)).hasMessage("down");

    assertThatNoException().isThrownBy(() -> jobs.quiet(7));
  }
}
