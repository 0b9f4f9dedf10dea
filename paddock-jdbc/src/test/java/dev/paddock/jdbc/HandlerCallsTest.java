/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spi.Environment;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class HandlerCallsTest {
  private final VirtualEnvironment time = new VirtualEnvironment(1);

  /** Each task stands for one busy thread. */
  private final Queue<Runnable> threads = new ArrayDeque<>();

  private final List<String> handled = new ArrayList<>();
  private final CustomHandlerExecutor calls =
      new CustomHandlerExecutor(
          (cache, payload) -> {
            handled.add(cache);
            if (cache.equals("broken")) {
              throw new IllegalStateException("broken");
            }
          },
          OneConnectionPool.replacing(
              Environment.class, time, "executor", () -> (Executor) threads::add));

  private CompletableFuture<Boolean> submit(String cache) {
    return calls.submit(cache, new byte[0]);
  }

  private void finishAll() {
    while (!threads.isEmpty()) {
      assertThat(threads).hasSizeLessThanOrEqualTo(CustomHandlerExecutor.MAX_RUNNING_CALLS);
      threads.remove().run();
    }
  }

  @Test
  void fiveHundredHandlerCalls_allCompleteEvenIfAnEarlierOneThrows() {
    CompletableFuture<Boolean> broken = submit("broken");
    var all = IntStream.range(0, 500).mapToObj(i -> submit("cache" + i)).toList();
    finishAll();
    assertThat(broken).isCompletedExceptionally();
    assertThat(all).allSatisfy(call -> assertThat(call).isCompletedWithValue(true));
  }

  @Test
  void identicalHandlerCalls_submittedAfterTheFirstStarted_areMergedIntoOneMoreRun() {
    CompletableFuture<Boolean> first = submit("a");
    var later = IntStream.range(0, 200).mapToObj(i -> submit("a")).toList();
    threads.remove().run();
    assertThat(first).isCompleted();
    assertThat(later).noneMatch(CompletableFuture::isDone);
    finishAll();
    assertThat(later).allSatisfy(call -> assertThat(call).isCompletedWithValue(true));
    assertThat(handled).hasSize(2);
  }

  @Test
  void stalledHandlerThreads_excessCallsFail_queuedCallsTimeOut_andLaterCallsStillRun() {
    var all = IntStream.range(0, 11_000).mapToObj(i -> submit("cache" + i)).toList();
    assertThat(all.get(9_000)).isNotDone();
    assertThat(all.get(10_999)).isCompletedExceptionally();
    time.advance(Duration.ofSeconds(61));
    assertThat(all).allMatch(CompletableFuture::isCompletedExceptionally);

    CompletableFuture<Boolean> later = submit("later");
    finishAll();
    assertThat(later).isCompletedWithValue(true);
    assertThat(handled).containsExactly("later");
  }
}
