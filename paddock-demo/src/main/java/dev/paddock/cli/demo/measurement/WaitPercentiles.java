/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Nearest-rank percentiles of the callers' waits, in milliseconds. A wait is the response time
 * minus its overlap with the load that produced the value. It is therefore about 0 both for a hit
 * and for a caller that waited only for the load.
 */
public record WaitPercentiles(long p50, long p99, long max) {

  /** Computes the percentiles, which are all 0 if there were no reads. */
  public static WaitPercentiles of(
      Collection<WorkerMessage.ReadResult> readResults, List<Load> loads) {
    Map<Long, Load> byVersion = new HashMap<>();
    loads.forEach(load -> byVersion.put(load.version(), load));
    long[] micros =
        readResults.stream()
            .mapToLong(answer -> waitMicros(answer, byVersion.get(answer.version())))
            .sorted()
            .toArray();
    return new WaitPercentiles(
        percentile(micros, 50), percentile(micros, 99), percentile(micros, 100));
  }

  private static long waitMicros(WorkerMessage.ReadResult answer, @Nullable Load load) {
    long whole = answer.answeredMicros() - answer.requestedMicros();
    if (load == null) {
      return Math.max(0, whole);
    }
    long from = Math.max(answer.requestedMicros(), load.beganMicros());
    long to = Math.min(answer.answeredMicros(), load.endedMicros());
    return Math.max(0, whole - Math.max(0, to - from));
  }

  private static long percentile(long[] sortedMicros, int percent) {
    if (sortedMicros.length == 0) {
      return 0;
    }
    int rank = (int) Math.ceil(sortedMicros.length * (percent / 100.0));
    return Math.round(
        sortedMicros[Math.max(1, rank) - 1] / (double) TimeUnit.MILLISECONDS.toMicros(1));
  }
}
