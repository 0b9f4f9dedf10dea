/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class LiveDemoIT {
  @Test
  void run_stoppedWhileRedisStarts_doesNotBeginEvenIfTheInterruptIsLost() {
    LivePlan plan =
        new LivePlan("paddock-wait", "standalone", 2, 5, 200, 150, null, null, null, null, null);
    List<LiveEvent> told = new CopyOnWriteArrayList<>();
    try (LiveDemo demo = new LiveDemo()) {
      assertThatExceptionOfType(InterruptedException.class)
          .isThrownBy(() -> demo.run(plan, told::add, () -> !told.isEmpty()));
    }
    assertThat(told.toString()).contains("Starting Redis.").doesNotContain("begun");
  }

  @Test
  void run_withoutWorkers_reportsThatItStartsThemAfterRedis() {
    LivePlan plan =
        new LivePlan("paddock-wait", "standalone", 2, 5, 200, 150, null, null, null, null, null);
    List<LiveEvent> told = new CopyOnWriteArrayList<>();
    Thread runner = Thread.currentThread();
    Consumer<LiveEvent> stopAtTheSecondEvent =
        event -> {
          told.add(event);
          if (told.size() == 2) {
            runner.interrupt();
          }
        };
    try (LiveDemo demo = new LiveDemo()) {
      assertThatExceptionOfType(InterruptedException.class)
          .isThrownBy(() -> demo.run(plan, stopAtTheSecondEvent, () -> false));
    }
    assertThat(told)
        .startsWith(
            new LiveEvent.Message("progress", "Starting Redis."),
            new LiveEvent.Message("progress", "Starting the processes."));
  }
}
