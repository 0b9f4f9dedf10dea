/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.DemoException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JournalTest {
  private final Journal journal = new Journal();

  @Test
  void await_timeout_namesThePhaseAndSuggestsAFix() {
    journal.reset("the warm-up", Duration.ZERO);
    assertThatExceptionOfType(DemoException.class)
        .isThrownBy(() -> journal.await("answer for each caller", entries -> null))
        .withMessage(
            "the warm-up timed out after 0 s: still no answer for each caller; try fewer"
                + " processes or callers");
  }

  @Test
  void startPhase_keepsEarlierWorkerMessages() throws InterruptedException {
    journal.reset("the start", Duration.ZERO);
    journal.add(0, new WorkerMessage.Ready());
    journal.startPhase("the warm-up", Duration.ZERO);
    int count = journal.await("report", entries -> entries.isEmpty() ? null : entries.size());
    assertThat(count).isEqualTo(1);
  }

  @Test
  void timelineEvents_reachTheListenerButAreNotStored() {
    List<Journal.Entry> seen = new ArrayList<>();
    Journal watched = new Journal(seen::add);

    watched.addToTimeline(1, "", "Killed", "SIGKILL");
    watched.add(0, new WorkerMessage.Ready());
    journal.addToTimeline(1, "", "Killed", "SIGKILL");

    assertThat(seen).hasSize(2);
    assertThat(seen.get(0).message())
        .isInstanceOfSatisfying(
            WorkerMessage.TimelineEvent.class, mark -> assertThat(mark.kind()).isEqualTo("Killed"));
    assertThat(watched.entries()).containsExactly(new Journal.Entry(0, new WorkerMessage.Ready()));
    assertThat(journal.entries()).isEmpty();
  }

  @Test
  void reset_discardsEarlierWorkerMessages() {
    journal.add(0, new WorkerMessage.Ready());
    journal.reset("paddock-wait", Duration.ZERO);
    assertThat(journal.entries()).isEmpty();
  }
}
