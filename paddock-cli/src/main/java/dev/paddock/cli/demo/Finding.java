/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one run of an experiment.
 *
 * @param staleAnswers the number of reads that returned an outdated value
 * @param redisCommands the number of commands that the workers sent, or null if unknown
 * @param longestStallMillis the longest time that a worker could not reach Redis or, where it
 *     matters, started its reads late
 * @param coldStart null except in cold-start experiments
 */
record Finding(
    int loads,
    int mostAtOnce,
    int staleAnswers,
    Waits waits,
    @Nullable Long redisCommands,
    long longestStallMillis,
    Verdict verdict,
    @Nullable ColdStartFigures coldStart) {

  static Finding of(
      List<Load> loads,
      Collection<Report.Answer> answers,
      int staleAnswers,
      @Nullable Long redisCommands,
      long longestStallMillis,
      Verdict verdict) {
    return new Finding(
        loads.size(),
        Measures.mostAtOnce(loads),
        staleAnswers,
        Waits.of(answers, loads),
        redisCommands,
        longestStallMillis,
        verdict,
        null);
  }

  /** Returns the failed result of an aborted run. */
  static Finding none(String why) {
    return new Finding(0, 0, 0, new Waits(0, 0, 0), null, 0, new Verdict(false, why), null);
  }

  /** Returns a copy with a remark appended to the verdict. */
  Finding with(String remark) {
    return new Finding(
        loads,
        mostAtOnce,
        staleAnswers,
        waits,
        redisCommands,
        longestStallMillis,
        new Verdict(verdict.met(), verdict.excusable(), verdict.observed() + " (" + remark + ")"),
        coldStart);
  }

  Finding with(ColdStartFigures figures) {
    return new Finding(
        loads,
        mostAtOnce,
        staleAnswers,
        waits,
        redisCommands,
        longestStallMillis,
        verdict,
        figures);
  }
}
