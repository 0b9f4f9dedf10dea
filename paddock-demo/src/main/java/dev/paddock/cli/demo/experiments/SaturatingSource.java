/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.protocol.Instruction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A simulated database that divides its capacity among all running queries. If too many run
 * concurrently, all of them time out. Time passes only through {@link #advanceTo}.
 */
final class SaturatingSource {
  private final long workMicros;
  private final long timeoutMicros;
  private final long stalledUntilMicros;

  private final Map<Load, Long> workDoneMicrosByQuery = new LinkedHashMap<>();

  private long nowMicros;

  /**
   * Creates a source in which a query takes {@code workMicros} when it runs alone. No query makes
   * progress before {@code stalledUntilMicros}.
   */
  SaturatingSource(long workMicros, long timeoutMicros, long stalledUntilMicros) {
    this.workMicros = workMicros;
    this.timeoutMicros = timeoutMicros;
    this.stalledUntilMicros = stalledUntilMicros;
  }

  void startQuery(Load query) {
    workDoneMicrosByQuery.put(query, 0L);
  }

  /** Advances the simulated time, and returns the queries that have finished or timed out. */
  List<Instruction.EndLoad> advanceTo(long micros) {
    List<Instruction.EndLoad> ended = new ArrayList<>();
    int sharing = workDoneMicrosByQuery.size();
    for (Load query : List.copyOf(workDoneMicrosByQuery.keySet())) {
      long deadline = query.beganMicros() + timeoutMicros;
      long from = Math.max(Math.max(nowMicros, stalledUntilMicros), query.beganMicros());
      long share = Math.max(0, Math.min(micros, deadline) - from) / sharing;
      boolean done = workDoneMicrosByQuery.merge(query, share, Long::sum) >= workMicros;
      if (done || micros >= deadline) {
        workDoneMicrosByQuery.remove(query);
        ended.add(new Instruction.EndLoad(query.version(), !done));
      }
    }
    nowMicros = micros;
    return ended;
  }
}
