/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the saturating source and the steady-traffic verdicts in virtual time. */
final class SteadyTrafficTest {
  private static final List<Load> THREE = List.of(load(1, 100), load(2, 200), load(3, 300));

  private static Load load(long version, long began) {
    return new Load(0, version, began, began, began + 10, false);
  }

  private static WorkerMessage.ReadResult value(long asked) {
    return new WorkerMessage.ReadResult(asked, asked + 1, 1, 0, null);
  }

  private static WorkerMessage.ReadResult failure(long asked) {
    return new WorkerMessage.ReadResult(asked, asked + 1, 0, 0, "timeout");
  }

  @Test
  void simulatedDatabase_twoConcurrentQueriesAfterAStall_eachRunAtHalfSpeed() {
    SaturatingSource database = new SaturatingSource(200, 1000, 500);
    database.startQuery(load(1, 0));
    database.startQuery(load(2, 0));

    assertThat(database.advanceTo(898)).isEmpty();
    assertThat(database.advanceTo(900))
        .containsExactly(new Instruction.EndLoad(1, false), new Instruction.EndLoad(2, false));
  }

  @Test
  void simulatedDatabase_clockJumpsPastAQuerysTimeout_timesTheQueryOut() {
    SaturatingSource database = new SaturatingSource(200, 1000, 900);
    database.startQuery(load(1, 0));

    assertThat(database.advanceTo(5000)).containsExactly(new Instruction.EndLoad(1, true));
  }

  @Test
  void simulatedDatabase_afterAStall_staysOverloadedUnderNormalTraffic() {
    assertThat(serve(0)).anyMatch(end -> !end.timedOut());
    assertThat(serve(2000)).hasSizeGreaterThan(100).allMatch(Instruction.EndLoad::timedOut);
  }

  /** Starts a query every 100 ms for 20 s. */
  private static List<Instruction.EndLoad> serve(long stallMillis) {
    SaturatingSource database = new SaturatingSource(200_000, 1_000_000, stallMillis * 1000);
    List<Instruction.EndLoad> ends = new ArrayList<>();
    for (long now = 0; now < 20_000_000; now += 10_000) {
      ends.addAll(database.advanceTo(now));
      if (now % 100_000 == 0) {
        database.startQuery(load(now, now));
      }
    }
    return ends;
  }

  @Test
  void earlyRefreshExperiment_passesOnlyIfNoReadWaitsAcrossSeveralExpiries() {
    EarlyRefresh early = new EarlyRefresh(false);
    List<WorkerMessage.ReadResult> readResults = List.of(value(0));
    List<Load> overlapping = List.of(load(1, 100), load(2, 105), load(3, 300));

    assertThat(early.evaluate(THREE, readResults, 0).met()).isTrue();
    assertThat(early.evaluate(THREE, readResults, 1).met()).isFalse();
    assertThat(early.evaluate(THREE.subList(0, 2), readResults, 0).met()).isFalse();
    assertThat(early.evaluate(overlapping, readResults, 0).met()).isFalse();
    assertThat(early.evaluate(THREE, List.of(failure(0)), 0).met()).isFalse();
    assertThat(new EarlyRefresh(true).evaluate(THREE, readResults, 3).met()).isTrue();
    assertThat(new EarlyRefresh(true).evaluate(THREE, readResults, 0).met()).isFalse();
  }

  @Test
  void overloadExperiment_passesOnlyIfTheDatabaseRecoversAndStaysUp() {
    assertThat(isMet(false, failure(150), value(160), value(170))).isTrue();
    assertThat(isMet(false, value(160), failure(170))).isFalse();
    assertThat(isMet(false, failure(150), value(200))).isFalse();
    assertThat(isMet(true, failure(150), value(200))).isTrue();
    assertThat(isMet(true, failure(150), value(160))).isFalse();
  }

  private static boolean isMet(boolean control, WorkerMessage.ReadResult... readResults) {
    return new Overload(control).evaluate(THREE, List.of(readResults), 100, 200).met();
  }
}
