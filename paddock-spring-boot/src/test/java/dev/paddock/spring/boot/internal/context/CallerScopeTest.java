/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.internal.async.CallerContext;
import dev.paddock.spring.boot.fixture.Library;
import io.micrometer.context.ContextRegistry;
import io.micrometer.context.ContextSnapshotFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.support.ContextPropagatingTaskDecorator;
import reactor.core.publisher.Hooks;
import reactor.util.context.Context;

@SuppressWarnings("FutureReturnValueIgnored") // The tests check the nested futures.
final class CallerScopeTest {
  private final List<Runnable> executor = new ArrayList<>();
  private int decorations;
  private final CallerScope scope =
      CallerScope.capture(
          task ->
              () -> {
                decorations++;
                task.run();
              },
          CallerContext::rethrow);

  private CompletableFuture<Integer> countDecorations() {
    return scope.resumeAsync(() -> completedFuture(decorations), executor::add);
  }

  @Test
  void callbackDuringTheCall_isNotDecorated() {
    assertThat(scope.call(this::countDecorations)).isCompletedWithValue(0);
  }

  /**
   * A nested call can start on a pooled thread that later runs its callback too. That callback
   * still needs the decorator.
   */
  @Test
  void laterCallbackOnTheCallersThread_isDecorated() {
    assertThat(countDecorations()).isCompletedWithValue(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failingDecorator_isReported_andTheTaskRunsOnce(boolean failsAfterTheTask) {
    RuntimeException failure = new IllegalStateException("no tenant");
    List<Throwable> reported = new ArrayList<>();
    AtomicInteger runs = new AtomicInteger();
    TaskDecorator failing =
        task ->
            () -> {
              if (failsAfterTheTask) {
                task.run();
              }
              throw failure;
            };

    assertThat(CallerScope.capture(failing, reported::add).resume(runs::incrementAndGet)).isOne();
    assertThat(reported).containsExactly(failure);
  }

  @Test
  void failingTask_isNotBlamedOnTheDecorator() {
    Error failure = new AssertionError("the method failed");
    List<Throwable> reported = new ArrayList<>();
    CallerScope decorated = CallerScope.capture(task -> task, reported::add);

    assertThatThrownBy(() ->
            decorated.resume(() -> {
              throw failure;
            }))
        .isSameAs(failure);
    assertThat(reported).isEmpty();
  }

  @Test
  void nestedCallbacks_areDecoratedOnce() {
    var result = Library.later(() -> scope.resume(this::countDecorations)).join();

    assertThat(result).isCompletedWithValue(1);
  }

  @Test
  void springsDecorator_runsOnTheSubscribersThread_andRestoresItsValues() {
    ThreadLocal<String> trace = new ThreadLocal<>();
    ContextRegistry registry = new ContextRegistry().registerThreadLocalAccessor("trace", trace);
    var decorator =
        new ContextPropagatingTaskDecorator(
            ContextSnapshotFactory.builder().contextRegistry(registry).build());
    CallerScope traced =
        Library.later(
                () -> {
                  trace.set("caller");
                  return CallerScope.capture(decorator, CallerContext::rethrow);
                })
            .join();
    trace.set("subscriber");

    var result =
        traced.call(() -> traced.resumeAsync(() -> completedFuture(trace.get()), executor::add));

    assertThat(result).isCompletedWithValue("caller");
    assertThat(trace.get()).isEqualTo("subscriber");
  }

  @Test
  void subscribersContext_isAppliedOnlyUnderAutomaticPropagation() {
    ThreadLocal<String> tenant = new ThreadLocal<>();
    Context subscriber = Context.of("tenant", "north");
    ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", tenant);
    try {
      assertThat(scope.withSubscriber(subscriber).call(tenant::get)).isNull();
      Hooks.enableAutomaticContextPropagation();
      assertThat(scope.withSubscriber(subscriber).call(tenant::get)).isEqualTo("north");
      assertThat(tenant.get()).isNull();
    } finally {
      Hooks.disableAutomaticContextPropagation();
      ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
    }
  }

  @Test
  void callbackOnAnotherThreadOfTheApplication_movesToTheExecutor() {
    var result = Library.later(() -> scope.call(this::countDecorations)).join();
    assertThat(decorations).isZero();

    executor.forEach(Runnable::run);

    assertThat(result).isCompletedWithValue(1);
  }
}
