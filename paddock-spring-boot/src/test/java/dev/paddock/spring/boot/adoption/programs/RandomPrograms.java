/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption.programs;

import dev.paddock.spring.boot.adoption.programs.Program.Step;
import java.util.List;
import java.util.Random;

/**
 * Runs random {@link Program}s with and without Paddock, and compares what each step did. {@code
 * DifferentialIT} calls this class, and {@code .ci/consumer} runs it on older versions of Spring
 * Boot.
 */
public final class RandomPrograms {
  private static final int PROGRAMS = 100;

  private RandomPrograms() {}

  /** Throws an {@link AssertionError} at the first difference that the manual does not allow. */
  public static void compare(int redisPort, CacheSetup setup, long seed) {
    Random random = new Random(seed);
    try (Application plain = new Application(redisPort, setup, false);
        Application paddock = new Application(redisPort, setup, true)) {
      for (int number = 0; number < PROGRAMS; number++) {
        Program program = Program.draw(random, setup, number);
        for (Step step : program.steps()) {
          List<String> expected = plain.run(step, program.keys());
          List<String> actual = paddock.run(step, program.keys());
          if (actual.equals(expected)) {
            continue;
          }
          if (step.mayStoreLess(setup) && showsASkippedValue(step, expected, actual)) {
            // The caches differ from here on, so the remaining steps cannot be compared.
            break;
          }
          throw new AssertionError(
              "%s, seed %d%nprogram: %s%nstep: %s%nplain Spring: %s%nwith Paddock: %s"
                  .formatted(setup, seed, program.steps(), step, expected, actual));
        }
      }
      paddock.requireAdoptedCache();
    }
  }

  /** Returns whether, at the first difference, Paddock has no value or that of the step's put. */
  private static boolean showsASkippedValue(Step step, List<String> expected, List<String> actual) {
    int index = 0;
    while (expected.get(index).equals(actual.get(index))) {
      index++;
    }
    String event = actual.get(index);
    return event.startsWith(Application.LOADED)
        || event.startsWith(Application.MISSING)
        || step.allCalls().anyMatch(call -> call.action().puts() && event.endsWith(call.text()));
  }
}
