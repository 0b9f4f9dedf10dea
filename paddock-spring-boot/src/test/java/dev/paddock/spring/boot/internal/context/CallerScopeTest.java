/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Library;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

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
              });

  private CompletableFuture<Integer> countDecorations() {
    return scope.resumeAsync(() -> completedFuture(decorations), executor::add);
  }

  @Test
  void callbackDuringTheCall_isNotDecorated() {
    assertThat(scope.call(this::countDecorations)).isCompletedWithValue(0);
  }

  /** A nested call starts on a pooled thread, which may later get that call's callback too. */
  @Test
  void laterCallbackOnTheCallersThread_isDecorated() {
    assertThat(countDecorations()).isCompletedWithValue(1);
  }

  @Test
  void nestedCallbacks_areDecoratedOnce() {
    var result = Library.later(() -> scope.resume(this::countDecorations)).join();

    assertThat(result).isCompletedWithValue(1);
  }

  @Test
  void callbackOnAnotherThreadOfTheApplication_movesToTheExecutor() {
    var result = Library.later(() -> scope.call(this::countDecorations)).join();
    assertThat(decorations).isZero();

    executor.forEach(Runnable::run);

    assertThat(result).isCompletedWithValue(1);
  }
}
