/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.spi.FillOutcome;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class TimelineEventsTest {
  private static final long AT = 1_700_000_000_000_000L;

  @Test
  void cacheWriteEvent_becomesATimelineEventWithItsOutcomeNameOrUnknown() {
    assertThat(
            TimelineEvents.of(new CacheEvent.FillEnded("cell", "key", FillOutcome.SUPERSEDED), AT))
        .isEqualTo(new WorkerMessage.TimelineEvent("cell", "FillEnded", AT, 0, 0, "SUPERSEDED"));
    assertThat(TimelineEvents.of(new CacheEvent.FillEnded("cell", "key", null), AT))
        .isEqualTo(new WorkerMessage.TimelineEvent("cell", "FillEnded", AT, 0, 0, "UNKNOWN"));
  }

  @Test
  void eventWithADuration_includesItsStartTime() {
    CacheEvent event =
        new CacheEvent.LeaseEnded(
            "cell", "key", Duration.ofMillis(150), Duration.ofMillis(40), Duration.ZERO);
    assertThat(TimelineEvents.of(event, AT))
        .isEqualTo(
            new WorkerMessage.TimelineEvent(
                "cell", "LeaseEnded", AT, AT - 40_000, 0, "no longer valid"));
  }

  @Test
  void cacheHit_producesNoTimelineEvent() {
    assertThat(TimelineEvents.of(new CacheEvent.Hit("cell", "key", false), AT)).isNull();
  }
}
