/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static java.util.Objects.requireNonNull;

import dev.paddock.simulation.traffic.TrafficShape.CacheKind;
import dev.paddock.simulation.traffic.WriteRounds.Outcome;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Checks that a cache is no staler than plain Spring's (I50), for each kind of cache and of write.
 *
 * <p>In a single round, either side can be lucky, because its loads run at other times. So this
 * class compares the rounds in which only Paddock went wrong with those in which only the control
 * did (McNemar's test). The first may exceed the second only by as much as chance explains.
 *
 * <p>One difference is accepted, and only reported. With default settings, Paddock cannot know that
 * another process has deleted a key that was not cached.
 */
public final class Staleness {
  /** If both sides are equally stale, about one search in a thousand ever strays this far. */
  private static final double STANDARD_DEVIATIONS = 4;

  record Row(CacheKind cache, WriteKind write) {
    boolean isAcceptedDifference() {
      return cache == CacheKind.ADOPTED && write.deletesMissingKey();
    }
  }

  /** Counts the rounds that went wrong on both sides, or on only one. */
  record Count(long both, long onlyPaddock, long onlyControl) {
    static Count of(boolean paddock, boolean control) {
      return new Count(
          paddock && control ? 1 : 0, paddock && !control ? 1 : 0, !paddock && control ? 1 : 0);
    }

    Count plus(Count other) {
      return new Count(
          both + other.both, onlyPaddock + other.onlyPaddock, onlyControl + other.onlyControl);
    }

    long paddock() {
      return both + onlyPaddock;
    }

    long control() {
      return both + onlyControl;
    }

    boolean isWorseBeyondChance() {
      return (double) (onlyPaddock - onlyControl)
          > STANDARD_DEVIATIONS * Math.sqrt((double) (onlyPaddock + onlyControl));
    }
  }

  record Totals(long rounds, Count oldRows, Count lostUpdates) {
    Totals plus(Totals other) {
      return new Totals(
          rounds + other.rounds, oldRows.plus(other.oldRows), lostUpdates.plus(other.lostUpdates));
    }

    String format(String pattern) {
      return String.format(
          Locale.ROOT,
          pattern,
          rounds,
          oldRows.paddock(),
          oldRows.control(),
          lostUpdates.paddock(),
          lostUpdates.control());
    }
  }

  private static final Comparator<Row> ORDER =
      Comparator.comparing(Row::cache).thenComparing(Row::write);

  final Map<Row, Totals> totals = new TreeMap<>(ORDER);

  /**
   * Judged separately, or Paddock's lead on cold keys, whose loads it revokes, would hide a loss.
   */
  private final Map<Row, Totals> totalsOfCachedKeys = new TreeMap<>(ORDER);

  void add(Map<Integer, Outcome> paddock, Map<Integer, Outcome> control) {
    paddock.forEach((number, with) -> {
      Outcome without = requireNonNull(control.get(number));
      Row row = new Row(with.cache(), with.write());
      Totals round =
          new Totals(
              1,
              Count.of(with.oldRow(), without.oldRow()),
              Count.of(with.lostUpdate(), without.lostUpdate()));
      totals.merge(row, round, Totals::plus);
      if (with.wasCached()) {
        totalsOfCachedKeys.merge(row, round, Totals::plus);
      }
    });
  }

  /** Returns a violation if Paddock is staler in the totals so far, which include the given run. */
  public @Nullable Violation check(TrafficWorld run) {
    Violation overall = check(totals, "", run);
    return overall != null ? overall : check(totalsOfCachedKeys, ", cached keys", run);
  }

  private static @Nullable Violation check(Map<Row, Totals> rows, String keys, TrafficWorld run) {
    for (Map.Entry<Row, Totals> each : rows.entrySet()) {
      Row row = each.getKey();
      Totals sum = each.getValue();
      if (!row.isAcceptedDifference()
          && (sum.oldRows.isWorseBeyondChance() || sum.lostUpdates.isWorseBeyondChance())) {
        String counts =
            sum.format("%d rounds left %d old rows against %d, and %d lost updates against %d");
        return new Violation(
            Invariant.I50,
            counts + " (" + label(row.cache) + " cache" + keys + "; " + row.write.text + ")",
            run.scheduler.now());
      }
    }
    return null;
  }

  boolean isEmpty() {
    return totals.isEmpty();
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("Writes under traffic:     old rows      lost updates");
    lines.add("    rounds  Paddock  control  Paddock  control  cache       write");
    totals.forEach((row, sum) ->
        lines.add(
            sum.format("  %,8d %,8d %,8d %,8d %,8d")
                + "  %-10s  %s".formatted(label(row.cache), row.write.text)));
    return lines;
  }

  ArrayNode json() {
    ArrayNode rows = JsonNodeFactory.instance.arrayNode();
    totals.forEach((row, sum) ->
        rows.addObject()
            .put("cache", label(row.cache))
            .put("write", label(row.write))
            .put("rounds", sum.rounds)
            .put("paddockOldRows", sum.oldRows.paddock())
            .put("controlOldRows", sum.oldRows.control())
            .put("paddockLostUpdates", sum.lostUpdates.paddock())
            .put("controlLostUpdates", sum.lostUpdates.control()));
    return rows;
  }

  private static String label(Enum<?> name) {
    return name.name().toLowerCase(Locale.ROOT);
  }
}
