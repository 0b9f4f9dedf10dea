/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Computes statistics from the messages of an experiment. */
final class Measures {
  private Measures() {}

  /**
   * Returns a cache's loads in order of their start. Unfinished loads end at {@code cutOffMicros}.
   */
  static List<Load> loads(List<Journal.Entry> entries, Cell cell, long cutOffMicros) {
    Map<Long, Load> loads = new LinkedHashMap<>();
    for (Journal.Entry entry : entries) {
      if (entry.report() instanceof Report.LoadBegan began && began.cell().equals(cell.name())) {
        loads.put(
            began.version(),
            new Load(
                entry.process(),
                began.version(),
                began.askedMicros(),
                began.atMicros(),
                Math.max(began.atMicros(), cutOffMicros),
                true));
      } else if (entry.report() instanceof Report.LoadEnded ended
          && ended.cell().equals(cell.name())) {
        loads.computeIfPresent(
            ended.version(),
            (version, load) ->
                new Load(
                    load.process(),
                    version,
                    load.askedMicros(),
                    load.beganMicros(),
                    ended.atMicros(),
                    ended.failed()));
      }
    }
    List<Load> sorted = new ArrayList<>(loads.values());
    sorted.sort(Comparator.comparingLong(Load::beganMicros));
    return sorted;
  }

  /**
   * Returns the peak number of concurrent loads. Back-to-back loads do not count as overlapping.
   */
  static int mostAtOnce(Collection<Load> loads) {
    long[] begins = sorted(loads, Load::beganMicros);
    long[] ends = sorted(loads, Load::endedMicros);
    int most = 0;
    int ended = 0;
    for (int begun = 1; begun <= begins.length; begun++) {
      while (ends[ended] <= begins[begun - 1] && ended < begun - 1) {
        ended++;
      }
      most = Math.max(most, begun - ended);
    }
    return most;
  }

  /** Returns the peak number of concurrent loads within any single process. */
  static int mostAtOnceInOneProcess(Collection<Load> loads) {
    return loads.stream().collect(Collectors.groupingBy(Load::process)).values().stream()
        .mapToInt(Measures::mostAtOnce)
        .max()
        .orElse(0);
  }

  private static long[] sorted(Collection<Load> loads, ToLongFunction<Load> instant) {
    return loads.stream().mapToLong(instant).sorted().toArray();
  }

  /** Returns the number of loads that the busiest process ran. */
  static int mostInOneProcess(Collection<Load> loads) {
    Map<Integer, Integer> counts = new HashMap<>();
    loads.forEach(load -> counts.merge(load.process(), 1, Integer::sum));
    return counts.values().stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  /** Counts the reads that returned a value whose load began before the given time. */
  static int loadedBefore(Collection<Report.Answer> answers, long micros) {
    return (int)
        answers.stream()
            .filter(answer -> answer.version() != 0 && answer.loadStartMicros() < micros)
            .count();
  }

  /**
   * Counts the reads that returned an invalidated value: its load began before an invalidation that
   * had completed when the read started.
   */
  static int outdated(
      Collection<Report.Answer> answers, Collection<Report.Invalidated> invalidations) {
    int outdated = 0;
    for (Report.Answer answer : answers) {
      long lastMicros =
          invalidations.stream()
              .filter(invalidation -> invalidation.returnedMicros() <= answer.askedMicros())
              .mapToLong(Report.Invalidated::beganMicros)
              .max()
              .orElse(Long.MIN_VALUE);
      if (answer.version() != 0 && answer.loadStartMicros() < lastMicros) {
        outdated++;
      }
    }
    return outdated;
  }

  /** Returns how long after the scheduled time the last caller started its read. */
  static long latenessMillis(Collection<Report.Answer> answers, long startAtMicros) {
    long last = answers.stream().mapToLong(Report.Answer::askedMicros).max().orElse(startAtMicros);
    return TimeUnit.MICROSECONDS.toMillis(Math.max(0, last - startAtMicros));
  }

  static int withValue(Collection<Report.Answer> answers) {
    return (int) answers.stream().filter(answer -> answer.version() != 0).count();
  }
}
