/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StatisticsTest {
  private static final CacheSpec CELL = new CacheSpec("cell", 150, 0, 0);

  private static Load load(long begin, long end) {
    return new Load(0, begin, begin, begin, end, false);
  }

  private static WorkerMessage.ReadResult answer(long asked, long loadStart) {
    return new WorkerMessage.ReadResult(asked, asked + 10, loadStart == 0 ? 0 : 7, loadStart, null);
  }

  @Test
  void latenessMillis_isTheLastCallersDelayAfterThePlannedStart() {
    List<WorkerMessage.ReadResult> readResults =
        List.of(answer(5000, 0), answer(92_000, 0), answer(7000, 0));
    assertThat(Statistics.latenessMillis(readResults, 5000)).isEqualTo(87);
    assertThat(Statistics.latenessMillis(List.of(), 5000)).isZero();
  }

  @Test
  void peakConcurrency_noLoads_isZero() {
    assertThat(Statistics.peakConcurrency(List.of())).isZero();
  }

  @Test
  void peakConcurrency_sequentialLoads_isOne() {
    assertThat(Statistics.peakConcurrency(List.of(load(0, 10), load(10, 20), load(25, 30))))
        .isEqualTo(1);
  }

  @Test
  void peakConcurrency_unsortedOverlappingLoads_findsThePeak() {
    List<Load> loads =
        List.of(load(100, 130), load(0, 50), load(20, 60), load(49, 110), load(55, 70));
    assertThat(Statistics.peakConcurrency(loads)).isEqualTo(3);
  }

  @Test
  void peakConcurrency_simultaneousLoads_countsAll() {
    assertThat(Statistics.peakConcurrency(List.of(load(5, 9), load(5, 9), load(5, 9))))
        .isEqualTo(3);
  }

  @Test
  void peakConcurrency_zeroLengthLoads_isOne() {
    assertThat(Statistics.peakConcurrency(List.of(load(5, 5), load(6, 6)))).isEqualTo(1);
  }

  @Test
  void peakConcurrencyPerProcess_ignoresOverlapBetweenProcesses() {
    Load elsewhere = new Load(1, 9, 5, 5, 25, false);
    assertThat(Statistics.peakConcurrencyPerProcess(List.of(load(0, 10), load(10, 20), elsewhere)))
        .isEqualTo(1);
    assertThat(Statistics.peakConcurrencyPerProcess(List.of(load(0, 11), load(10, 20), elsewhere)))
        .isEqualTo(2);
    assertThat(Statistics.peakConcurrencyPerProcess(List.of())).isZero();
  }

  @Test
  void loads_pairsEachLoadBeganMessageWithItsLoadEndedMessageInStartOrder() {
    List<Journal.Entry> entries =
        List.of(
            new Journal.Entry(1, new WorkerMessage.LoadBegan("cell", 11, 95, 100)),
            new Journal.Entry(0, new WorkerMessage.LoadBegan("cell", 22, 80, 80)),
            new Journal.Entry(0, new WorkerMessage.LoadBegan("other", 33, 1, 1)),
            new Journal.Entry(1, new WorkerMessage.LoadEnded("cell", 11, 300, true)),
            new Journal.Entry(0, new WorkerMessage.LoadEnded("cell", 22, 280, false)));
    assertThat(Statistics.loads(entries, CELL, 999))
        .containsExactly(new Load(0, 22, 80, 80, 280, false), new Load(1, 11, 95, 100, 300, true));
  }

  @Test
  void loads_withoutAnEndMessage_endAtTheCutoffTime() {
    List<Journal.Entry> entries =
        List.of(new Journal.Entry(2, new WorkerMessage.LoadBegan("cell", 11, 100, 100)));
    assertThat(Statistics.loads(entries, CELL, 250))
        .containsExactly(new Load(2, 11, 100, 100, 250, true));
  }

  @Test
  void maxLoadsPerProcess_isTheBusiestProcessesCount() {
    assertThat(
            Statistics.maxLoadsPerProcess(
                List.of(
                    new Load(0, 1, 0, 0, 1, false),
                    new Load(3, 2, 0, 0, 1, false),
                    new Load(3, 3, 0, 0, 1, false))))
        .isEqualTo(2);
    assertThat(Statistics.maxLoadsPerProcess(List.of())).isZero();
  }

  @Test
  void countOfValuesLoadedBeforeAGivenTime_excludesReadsThatReturnedNoValue() {
    assertThat(
            Statistics.countLoadedBefore(
                List.of(answer(50, 0), answer(50, 19), answer(50, 20)), 20))
        .isEqualTo(1);
  }

  @Test
  void countStale_expiredOrInvalidatedValues_countsEachReadOnce() {
    WorkerMessage.ReadResult expired = answer(50, 10);
    WorkerMessage.ReadResult invalidated = answer(120, 30);
    WorkerMessage.ReadResult both = answer(120, 10);
    WorkerMessage.ReadResult fresh = answer(50, 30);
    assertThat(
            Statistics.countStale(
                List.of(expired, invalidated, both, fresh),
                20,
                List.of(new WorkerMessage.Invalidated("cell", 100, 110))))
        .isEqualTo(3);
  }

  @Test
  void countOutdated_valueLoadedBeforeACompletedInvalidation_counts() {
    List<WorkerMessage.Invalidated> invalidations =
        List.of(new WorkerMessage.Invalidated("cell", 100, 110));
    assertThat(Statistics.countOutdated(List.of(answer(110, 99)), invalidations)).isEqualTo(1);
  }

  @Test
  void readOfAValueWhoseLoadBeganDuringAnInvalidation_isNotCountedAsOutdated() {
    List<WorkerMessage.Invalidated> invalidations =
        List.of(new WorkerMessage.Invalidated("cell", 100, 110));
    assertThat(Statistics.countOutdated(List.of(answer(110, 100)), invalidations)).isZero();
  }

  @Test
  void countOutdated_readBeganBeforeTheInvalidationReturned_doesNotCount() {
    List<WorkerMessage.Invalidated> invalidations =
        List.of(new WorkerMessage.Invalidated("cell", 100, 110));
    assertThat(Statistics.countOutdated(List.of(answer(109, 50)), invalidations)).isZero();
  }

  @Test
  void countOutdated_severalInvalidations_comparesWithTheLastCompletedOne() {
    List<WorkerMessage.Invalidated> invalidations =
        List.of(
            new WorkerMessage.Invalidated("cell", 200, 215),
            new WorkerMessage.Invalidated("cell", 100, 110),
            new WorkerMessage.Invalidated("cell", 300, 310));
    assertThat(
            Statistics.countOutdated(
                List.of(answer(220, 150), answer(220, 201), answer(214, 150), answer(400, 0)),
                invalidations))
        .isEqualTo(1);
  }
}
