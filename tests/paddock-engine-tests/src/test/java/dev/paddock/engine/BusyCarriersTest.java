/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.internal.async.TaskThreads;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the default executor with threads that run only when the test lets them. */
final class BusyCarriersTest {
  private final VirtualEnvironment clock = new VirtualEnvironment(1);
  private final Threads virtual = new Threads();
  private final Threads platform = new Threads();
  private final TaskThreads executor = new TaskThreads(clock, virtual, platform);
  private final List<Integer> ran = new ArrayList<>();

  private static final class Threads implements ThreadFactory {
    final Queue<Runnable> started = new ArrayDeque<>();
    boolean exhausted;

    @Override
    public Thread newThread(Runnable body) {
      return new Thread() {
        @Override
        public void start() {
          if (exhausted) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          started.add(body);
        }
      };
    }

    void runAll() {
      while (!started.isEmpty()) {
        started.remove().run();
      }
    }
  }

  private void submit(int... ids) {
    IntStream.of(ids).forEach(id -> executor.execute(() -> ran.add(id)));
  }

  private void starve() {
    submit(0);
    clock.advance(Duration.ofMillis(50));
    platform.runAll();
    assertThat(ran).containsExactly(0);
    ran.clear();
  }

  @Test
  void longQueue_thatKeepsMoving_startsNoPlatformThread() {
    submit(1, 2, 3, 4);
    while (!virtual.started.isEmpty()) {
      virtual.started.remove().run();
      clock.advance(Duration.ofMillis(50));
    }
    clock.advance(Duration.ofSeconds(1));

    assertThat(ran).containsExactly(1, 2, 3, 4);
    assertThat(platform.started).isEmpty();
  }

  @Test
  void tasks_withoutACarrier_runOnceOnPlatformThreads() {
    submit(1, 2, 3);
    clock.advance(Duration.ofMillis(50));
    platform.runAll();
    assertThat(ran).containsExactly(1, 2, 3);

    virtual.runAll();
    assertThat(ran).containsExactly(1, 2, 3);
  }

  @Test
  void laterTasks_doNotWait_untilACarrierIsFreeAgain() {
    starve();
    int stuck = virtual.started.size();
    submit(1);
    platform.runAll();
    assertThat(ran).containsExactly(1);
    assertThat(virtual.started).hasSize(stuck);

    virtual.runAll();
    submit(2);
    assertThat(platform.started).isEmpty();
    virtual.runAll();
    assertThat(ran).containsExactly(1, 2);
  }

  @Test
  void task_thatBlocks_holdsUpNoOther() {
    executor.execute(platform::runAll);
    submit(1);
    clock.advance(Duration.ofMillis(50));

    platform.started.remove().run();

    assertThat(ran).containsExactly(1);
  }

  @Test
  void platformThreads_areBounded_andStillRunEveryTask() {
    starve();
    submit(IntStream.range(0, 1_000).toArray());
    assertThat(platform.started).hasSize(256);

    platform.runAll();
    assertThat(ran).hasSize(1_000).doesNotHaveDuplicates();
  }

  @Test
  void limitOnThreads_losesNoTask() {
    starve();
    submit(1);
    platform.exhausted = true;
    submit(IntStream.range(2, 300).toArray());
    platform.runAll();
    assertThat(ran).containsExactly(1);

    platform.exhausted = false;
    clock.advance(Duration.ofMillis(50));
    platform.runAll();
    assertThat(ran).hasSize(299).doesNotHaveDuplicates();
  }

  @Test
  void close_rejectsOnlyLaterTasks() {
    submit(1);
    executor.close();

    assertThatThrownBy(() -> submit(2)).isInstanceOf(RejectedExecutionException.class);
    virtual.runAll();
    assertThat(ran).containsExactly(1);
  }
}
