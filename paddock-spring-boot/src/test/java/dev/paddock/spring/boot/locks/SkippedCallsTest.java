/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.time.Duration;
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
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.connection.Message;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.messaging.handler.annotation.MessageMapping;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Tests that a skipped {@code @Leased} call logs a warning only if it probably drops work. */
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
final class SkippedCallsTest {
  private static final String WARNING = "skipped a call";
  private static final String RETRY_ADVICE = "retry inside the method";

  private final LeasedApplication application = new LeasedApplication(Jobs.class, Listeners.class);
  private final Jobs jobs = application.getBean(Jobs.class);

  static class Jobs {
    @Leased(value = "job", atLeastFor = "1h")
    public void blocking(Runnable work) {
      work.run();
    }

    @Leased(value = "job", atLeastFor = "1h")
    public CompletableFuture<Void> stage() {
      return CompletableFuture.failedFuture(new IllegalStateException("down"));
    }

    @Leased(value = "job", atLeastFor = "1h")
    public Future<Void> future() {
      FutureTask<Void> task = new FutureTask<>(SkippedCallsTest::fail, null);
      task.run();
      return task;
    }

    @Leased(value = "job", atLeastFor = "1h")
    public Mono<Void> publisher(Mono<Void> work) {
      return work;
    }

    @Leased(value = "job", atLeastFor = "1h")
    public Flux<String> rows(Flux<String> work) {
      return work;
    }

    @Leased(value = "job", key = "#p0", atLeastFor = "1h")
    public void keyed(int id, Runnable work) {
      work.run();
    }

    @Leased(value = "job", atLeastFor = "1h")
    public void succeeding() {}

    @Leased("job")
    public void failingWithoutHold() {
      fail();
    }

    @Leased(value = "job", key = "'north'")
    public void withOnlyAKey() {}

    @Leased(value = "job", waitTime = "1ms")
    public void withOnlyAWaitTime() {}

    @Leased(value = "job", key = "#p0", atLeastFor = "1h", whenHeld = Leased.WhenHeld.SKIP)
    public void quiet(int id) {
      fail();
    }

    @EventListener
    @Leased("job")
    public void onEvent(Duration event) {}
  }

  static class Listeners {
    @MessageMapping("orders")
    @Leased("job")
    public void annotated(String order) {}
  }

  static class ImplementedListener implements MessageListener {
    @Override
    @Leased("job")
    public void onMessage(Message message, byte[] pattern) {}
  }

  private static void fail() {
    throw new IllegalStateException("down");
  }

  private static void takeLock(LeasedApplication application, String name) {
    LeaseOptions options = LeaseOptions.defaults().renewUntilReleased();
    assertThat(application.getBean(LeaseLock.class).tryAcquire(name, options)).isPresent();
  }

  @AfterEach
  void stop() {
    application.close();
  }

  static Stream<Named<Consumer<Jobs>>> failingCalls() {
    return Stream.of(
        Named.of("blocking", jobs -> jobs.blocking(SkippedCallsTest::fail)),
        Named.of("keyed", jobs -> jobs.keyed(7, SkippedCallsTest::fail)),
        Named.of("stage", jobs -> jobs.stage().join()),
        Named.of("future", jobs -> ((CompletableFuture<?>) jobs.future()).join()),
        Named.of("publisher", jobs -> jobs.publisher(Mono.fromRunnable(() -> fail())).block()));
  }

  @ParameterizedTest
  @MethodSource("failingCalls")
  void retryDuringTheFailedRunsHold_isSkippedWithAWarning(
      Consumer<Jobs> call, CapturedOutput output) {
    assertThatThrownBy(() -> call.accept(jobs)).hasMessageContaining("down");
    assertThat(output).doesNotContain(WARNING);

    call.accept(jobs);

    assertThat(output).containsOnlyOnce(WARNING).contains(RETRY_ADVICE);
  }

  @Test
  void retryOfAPublisherThatTimedOut_isSkippedWithAWarning(CapturedOutput output) {
    Sinks.Empty<Void> started = Sinks.empty();
    Mono<Void> work = Mono.<Void>never().doOnRequest(any -> started.tryEmitEmpty().orThrow());
    assertThatThrownBy(() -> jobs.publisher(work).timeout(started.asMono()).block())
        .hasMessageContaining("TimeoutException");

    jobs.publisher(work).block();

    assertThat(output).contains(RETRY_ADVICE);
  }

  @Test
  void retryOfAFluxThatTimedOutAfterAnElement_isSkippedWithAWarning(CapturedOutput output) {
    Sinks.Empty<Void> stalled = Sinks.empty();
    Flux<String> work =
        Flux.just("row")
            .concatWith(Mono.<String>never().doOnRequest(any -> stalled.tryEmitEmpty().orThrow()));
    Flux<String> call = jobs.rows(work).timeout(Mono.never(), row -> stalled.asMono());
    assertThatThrownBy(call::blockLast).hasMessageContaining("TimeoutException");

    call.blockLast();

    assertThat(output).contains(RETRY_ADVICE);
  }

  static Stream<Named<Function<Flux<String>, String>>> firstElements() {
    return Stream.of(
        Named.of("blockFirst", Flux::blockFirst),
        Named.of("next", rows -> rows.next().block()),
        Named.of("take", rows -> rows.take(1).blockLast()));
  }

  @ParameterizedTest
  @MethodSource("firstElements")
  void fluxWhoseCallerHasEnough_isNoFailedRun(
      Function<Flux<String>, String> first, CapturedOutput output) {
    Flux<String> call = jobs.rows(Flux.just("first", "second"));
    assertThat(first.apply(call)).isEqualTo("first");

    assertThat(first.apply(call)).isNull();

    assertThat(output).doesNotContain(RETRY_ADVICE);
  }

  @Test
  void skipAfterASuccess_isSilent(CapturedOutput output) {
    jobs.succeeding();
    jobs.failingWithoutHold();
    jobs.succeeding();

    assertThat(output).doesNotContain(WARNING);
  }

  @Test
  void skipAfterAFailureThatLeftNoHold_isSilent(CapturedOutput output) {
    assertThatThrownBy(jobs::failingWithoutHold).hasMessage("down");
    takeLock(application, "job");
    jobs.failingWithoutHold();

    assertThat(output).doesNotContain(WARNING);
  }

  @Test
  void skipOfAnAnnotatedListener_warns(CapturedOutput output) {
    takeLock(application, "job");
    application.getBean(Listeners.class).annotated("order 1");

    assertThat(output).contains("annotated(): " + WARNING, "whenHeld = FAIL");
  }

  @Test
  void skipOfAListenerInterface_warns(CapturedOutput output) {
    try (LeasedApplication other = new LeasedApplication(ImplementedListener.class)) {
      takeLock(other, "job");
      other.getBean(MessageListener.class).onMessage(null, null);
    }

    assertThat(output).contains("onMessage(): " + WARNING, "whenHeld = FAIL");
  }

  @Test
  void skipOfAMethodWithParametersAKeyOrAWaitTime_warns(CapturedOutput output) {
    takeLock(application, "job");
    takeLock(application, "job:north");
    application.publishEvent(Duration.ZERO);
    jobs.withOnlyAKey();
    jobs.withOnlyAWaitTime();

    assertThat(output)
        .contains("onEvent(): " + WARNING, "warnOnSkip = false")
        .contains("withOnlyAKey(): " + WARNING, "withOnlyAWaitTime(): " + WARNING);
  }

  @Test
  void intendedSkips_areSilent(CapturedOutput output) {
    assertThatThrownBy(() -> jobs.quiet(7)).hasMessage("down");
    jobs.quiet(7);
    jobs.quiet(7);

    assertThat(output).doesNotContain(WARNING);
  }
}
