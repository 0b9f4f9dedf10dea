/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What came of one run of an experiment.
 *
 * @param loads how many loads began
 * @param mostAtOnce how many of them ran at once at most
 * @param staleAnswers how many callers got a value that was no longer right
 * @param waits how long callers waited
 * @param redisCommands how many commands the processes sent to Redis; null if that is not known
 * @param longestStallMillis for how long a process was held up at worst: could not get through to
 *     Redis or, where that decides, had callers that asked late
 * @param verdict whether it is as expected
 * @param coldStart the figures of a cold start; null in other experiments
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

  /**
   * Puts a finding together.
   *
   * @param loads the loads
   * @param answers what callers got
   * @param staleAnswers how many callers got a value that was no longer right
   * @param redisCommands how many commands the processes sent; null if unknown
   * @param longestStallMillis for how long a process was held up at worst: could not get through to
   *     Redis or, where that decides, had callers that asked late
   * @param verdict whether it is as expected
   * @return the finding
   */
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

  /**
   * Makes the finding of a run that was given up.
   *
   * @param why what went wrong
   * @return a finding that is not as expected
   */
  static Finding none(String why) {
    return new Finding(0, 0, 0, new Waits(0, 0, 0), null, 0, new Verdict(false, why), null);
  }

  /**
   * Adds to what was seen.
   *
   * @param remark what there is to say about the run itself
   * @return the same, with that in the verdict
   */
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

  /** Adds the figures of a cold start. */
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
