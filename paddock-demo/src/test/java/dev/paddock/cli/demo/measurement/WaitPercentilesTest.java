/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WaitPercentilesTest {
  private static final Load LOAD = new Load(0, 7, 10_000, 10_000, 210_000, false);

  private static WaitPercentiles waitOf(long requestedMicros, long answeredMicros, long version) {
    return WaitPercentiles.of(
        List.of(new WorkerMessage.ReadResult(requestedMicros, answeredMicros, version, 1, null)),
        List.of(LOAD));
  }

  @Test
  void waitTime_excludesTheDurationOfTheAwaitedLoad() {
    assertThat(waitOf(0, 215_000, 7)).isEqualTo(new WaitPercentiles(15, 15, 15));
  }

  @Test
  void waitTime_requestDuringTheLoad_countsOnlyTheTimeAfterTheLoad() {
    assertThat(waitOf(110_000, 213_000, 7)).isEqualTo(new WaitPercentiles(3, 3, 3));
  }

  @Test
  void waitTime_valueFromAnUnrecordedLoad_isTheWholeRequestDuration() {
    assertThat(waitOf(0, 215_000, 8)).isEqualTo(new WaitPercentiles(215, 215, 215));
  }

  @Test
  void waitTime_readThatReturnedNoValue_isTheWholeRequestDuration() {
    assertThat(waitOf(0, 40_000, 0)).isEqualTo(new WaitPercentiles(40, 40, 40));
  }

  @Test
  void waitTime_requestAfterTheLoad_isTheFullLatency() {
    assertThat(waitOf(300_000, 302_000, 7)).isEqualTo(new WaitPercentiles(2, 2, 2));
  }

  @Test
  void wait_clockWentBack_isZero() {
    assertThat(waitOf(300_000, 290_000, 7)).isEqualTo(new WaitPercentiles(0, 0, 0));
  }

  @Test
  void waitsOfOneToAHundredMillis_giveMedian50P99Of99AndMax100() {
    List<WorkerMessage.ReadResult> readResults =
        IntStream.rangeClosed(1, 100)
            .mapToObj(i -> new WorkerMessage.ReadResult(0, i * 1000L, 0, 0, null))
            .toList();
    assertThat(WaitPercentiles.of(readResults, List.of()))
        .isEqualTo(new WaitPercentiles(50, 99, 100));
  }

  @Test
  void percentiles_oneAnswer_areAllTheSame() {
    assertThat(
            WaitPercentiles.of(
                List.of(new WorkerMessage.ReadResult(0, 1600, 0, 0, null)), List.of()))
        .isEqualTo(new WaitPercentiles(2, 2, 2));
  }

  @Test
  void percentiles_noAnswers_areZero() {
    assertThat(WaitPercentiles.of(List.of(), List.of())).isEqualTo(new WaitPercentiles(0, 0, 0));
  }
}
