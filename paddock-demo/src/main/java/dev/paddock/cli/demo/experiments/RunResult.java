/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.measurement.WaitPercentiles;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one run of an experiment.
 *
 * @param staleAnswers the number of reads that returned an outdated value
 * @param redisCommands the number of commands that the workers sent, or null if unknown
 * @param longestStallMillis the longest time that a worker could not reach Redis or was otherwise
 *     delayed, by a late start or a slot migration
 * @param coldStart null except in cold-start experiments
 * @param handWritten null unless the experiment also ran a hand-written cache
 */
public record RunResult(
    int loads,
    int peakConcurrency,
    int staleAnswers,
    WaitPercentiles waits,
    @Nullable Long redisCommands,
    long longestStallMillis,
    Verdict verdict,
    @Nullable ColdStartStats coldStart,
    @Nullable HandWrittenFigures handWritten) {

  static RunResult of(
      List<Load> loads,
      Collection<WorkerMessage.ReadResult> readResults,
      int staleAnswers,
      @Nullable Long redisCommands,
      long longestStallMillis,
      Verdict verdict) {
    return new RunResult(
        loads.size(),
        Statistics.peakConcurrency(loads),
        staleAnswers,
        WaitPercentiles.of(readResults, loads),
        redisCommands,
        longestStallMillis,
        verdict,
        null,
        null);
  }

  public static RunResult aborted(String why) {
    return new RunResult(
        0, 0, 0, new WaitPercentiles(0, 0, 0), null, 0, new Verdict(false, why), null, null);
  }

  public RunResult with(String remark) {
    return new RunResult(
        loads,
        peakConcurrency,
        staleAnswers,
        waits,
        redisCommands,
        longestStallMillis,
        new Verdict(
            verdict.met(), verdict.explainedByStall(), verdict.observed() + " (" + remark + ")"),
        coldStart,
        handWritten);
  }

  RunResult with(ColdStartStats stats) {
    return new RunResult(
        loads,
        peakConcurrency,
        staleAnswers,
        waits,
        redisCommands,
        longestStallMillis,
        verdict,
        stats,
        handWritten);
  }

  RunResult with(HandWrittenFigures figures) {
    return new RunResult(
        loads,
        peakConcurrency,
        staleAnswers,
        waits,
        redisCommands,
        longestStallMillis,
        verdict,
        coldStart,
        figures);
  }
}
