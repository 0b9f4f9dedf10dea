/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.run.Simulator;
import dev.paddock.simulation.traffic.Staleness.Count;
import dev.paddock.simulation.traffic.Staleness.Row;
import dev.paddock.simulation.traffic.Staleness.Totals;
import dev.paddock.simulation.traffic.TrafficShape.CacheKind;
import dev.paddock.simulation.traffic.WriteRounds.Outcome;
import dev.paddock.simulation.world.Violation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares old rows and lost updates with those of plain Spring. */
final class StalenessTest {
  @Tag("ci")
  @Test
  void fixedSeeds_leaveNoMoreOldRowsOrLostUpdatesThanPlainSpring() {
    TrafficReport report = assertNoStaler(80);

    Totals bulk = report.staleness().totals.get(new Row(CacheKind.ADOPTED, WriteKind.BULK_EDIT));
    assertThat(bulk.oldRows().paddock()).isZero();
    assertThat(report.lines())
        .contains(bulk.format("  %8d %8d %8d %8d %8d  adopted     ") + WriteKind.BULK_EDIT.text);
    assertThat(report.json().toString())
        .contains(
            bulk.format(
                "\"bulk_edit\",\"rounds\":%d,\"paddockOldRows\":%d,\"controlOldRows\":%d,"));
  }

  @Tag("full")
  @Test
  void moreFixedSeeds_leaveNoMoreOldRowsOrLostUpdatesThanPlainSpring() {
    assertNoStaler(1_000);
  }

  /** Allows nothing for chance, unlike a search, because the seeds are fixed. */
  private static TrafficReport assertNoStaler(int seeds) {
    Simulator simulator = new Simulator(List.of(WorldType.STALENESS));
    simulator.run(1, seeds, Runtime.getRuntime().availableProcessors(), () -> false);

    assertThat(simulator.failures()).isEmpty();
    Map<Row, Totals> totals = simulator.traffic().staleness().totals;
    for (CacheKind cache : CacheKind.values()) {
      for (WriteKind write : WriteKind.values()) {
        Row row = new Row(cache, write);
        if (write.appliesTo(cache) && !row.isAcceptedDifference()) {
          Count old = totals.get(row).oldRows();
          Count lost = totals.get(row).lostUpdates();
          assertThat(old.control()).as("old rows of the control in %s", row).isPositive();
          assertThat(old.paddock()).as("old rows in %s", row).isLessThanOrEqualTo(old.control());
          assertThat(lost.paddock())
              .as("lost updates in %s", row)
              .isLessThanOrEqualTo(lost.control());
        }
      }
    }
    return simulator.traffic();
  }

  @Test
  void search_withMoreOldRowsThanChanceExplains_violatesI50() {
    assertThat(check(WriteKind.EVICTION, 16, 0)).isNull();
    assertThat(check(WriteKind.EVICTION, 17, 0))
        .asString()
        .contains("I50", "17 old rows against 0");
    assertThat(check(WriteKind.EVICTION, 70, 30)).isNull();
    assertThat(check(WriteKind.EVICTION, 71, 29)).isNotNull();
  }

  @Test
  void search_withUnseenDeletesOfMissingKeys_acceptsTheDifference() {
    assertThat(check(WriteKind.UNSEEN_DELETE_OF_MISSING_KEY, 100, 0)).isNull();
  }

  private static Violation check(WriteKind write, int onlyPaddock, int onlyControl) {
    Staleness staleness = new Staleness();
    Map<Integer, Outcome> old = Map.of(0, new Outcome(CacheKind.ADOPTED, write, true, true, false));
    Map<Integer, Outcome> fresh =
        Map.of(0, new Outcome(CacheKind.ADOPTED, write, true, false, false));
    for (int i = 0; i < onlyPaddock + onlyControl; i++) {
      staleness.add(i < onlyPaddock ? old : fresh, i < onlyPaddock ? fresh : old);
    }
    return staleness.check(TrafficWorld.of(WorldType.STALENESS, 1, plan -> plan, false, false));
  }
}
