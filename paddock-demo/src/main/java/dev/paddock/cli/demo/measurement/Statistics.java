/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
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

public final class Statistics {
  private Statistics() {}

  /**
   * Returns a cache's loads in order of their start. Unfinished loads end at {@code cutOffMicros}.
   */
  public static List<Load> loads(List<Journal.Entry> entries, CacheSpec spec, long cutOffMicros) {
    Map<Long, Load> loads = new LinkedHashMap<>();
    for (Journal.Entry entry : entries) {
      if (entry.message() instanceof WorkerMessage.LoadBegan began
          && began.cacheName().equals(spec.name())) {
        loads.put(
            began.version(),
            new Load(
                entry.process(),
                began.version(),
                began.requestedMicros(),
                began.atMicros(),
                Math.max(began.atMicros(), cutOffMicros),
                true));
      } else if (entry.message() instanceof WorkerMessage.LoadEnded ended
          && ended.cacheName().equals(spec.name())) {
        loads.computeIfPresent(
            ended.version(),
            (version, load) ->
                new Load(
                    load.process(),
                    version,
                    load.requestedMicros(),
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
  public static int peakConcurrency(Collection<Load> loads) {
    long[] begins = sortedTimes(loads, Load::beganMicros);
    long[] ends = sortedTimes(loads, Load::endedMicros);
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

  public static int peakConcurrencyPerProcess(Collection<Load> loads) {
    return loads.stream().collect(Collectors.groupingBy(Load::process)).values().stream()
        .mapToInt(Statistics::peakConcurrency)
        .max()
        .orElse(0);
  }

  private static long[] sortedTimes(Collection<Load> loads, ToLongFunction<Load> instant) {
    return loads.stream().mapToLong(instant).sorted().toArray();
  }

  public static int maxLoadsPerProcess(Collection<Load> loads) {
    Map<Integer, Integer> counts = new HashMap<>();
    loads.forEach(load -> counts.merge(load.process(), 1, Integer::sum));
    return counts.values().stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  public static int countLoadedBefore(
      Collection<WorkerMessage.ReadResult> readResults, long micros) {
    return countStale(readResults, micros, List.of());
  }

  /** Counts the reads whose value was loaded before {@code expiryMicros}, or was invalidated. */
  public static int countStale(
      Collection<WorkerMessage.ReadResult> readResults,
      long expiryMicros,
      Collection<WorkerMessage.Invalidated> invalidations) {
    int stale = 0;
    for (WorkerMessage.ReadResult answer : readResults) {
      long freshFromMicros =
          invalidations.stream()
              .filter(invalidation -> invalidation.returnedMicros() <= answer.requestedMicros())
              .mapToLong(WorkerMessage.Invalidated::beganMicros)
              .reduce(expiryMicros, Math::max);
      if (answer.version() != 0 && answer.loadStartMicros() < freshFromMicros) {
        stale++;
      }
    }
    return stale;
  }

  /**
   * Counts the reads that returned an invalidated value. A read counts if it started after an
   * invalidation had completed, but returned a value whose load began before that invalidation.
   */
  public static int countOutdated(
      Collection<WorkerMessage.ReadResult> readResults,
      Collection<WorkerMessage.Invalidated> invalidations) {
    return countStale(readResults, Long.MIN_VALUE, invalidations);
  }

  /** Returns how long after the scheduled time the last caller started its read. */
  public static long latenessMillis(
      Collection<WorkerMessage.ReadResult> readResults, long startAtMicros) {
    long last =
        readResults.stream()
            .mapToLong(WorkerMessage.ReadResult::requestedMicros)
            .max()
            .orElse(startAtMicros);
    return TimeUnit.MICROSECONDS.toMillis(Math.max(0, last - startAtMicros));
  }

  public static int countWithValue(Collection<WorkerMessage.ReadResult> readResults) {
    return (int) readResults.stream().filter(answer -> answer.version() != 0).count();
  }
}
