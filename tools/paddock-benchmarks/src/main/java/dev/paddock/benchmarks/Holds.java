/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** All acquisitions of one lock by all processes, sorted by time. */
final class Holds {
  private final List<Hold> inOrder;

  /**
   * Sorts the holds and verifies them, because the speed of an incorrect lock is meaningless.
   *
   * @throws BenchmarkException if two holds overlap, or a fencing token does not increase
   */
  Holds(List<Hold> holds) {
    inOrder =
        holds.stream()
            .sorted(
                Comparator.comparingLong(Hold::beganMicros).thenComparingLong(Hold::endedMicros))
            .toList();
    for (int i = 1; i < inOrder.size(); i++) {
      Hold before = inOrder.get(i - 1);
      Hold hold = inOrder.get(i);
      if (hold.beganMicros() < before.endedMicros()) {
        throw new BenchmarkException(
            "two threads held the lock at once: " + before + ", " + hold, null);
      }
      if (hold.token() != 0 && hold.token() <= before.token()) {
        throw new BenchmarkException(
            "a fencing token did not increase: " + before + ", " + hold, null);
      }
    }
  }

  int count() {
    return inOrder.size();
  }

  /** Returns the acquisitions per second, ignoring those after {@code endMicros}. */
  double perSecond(long startMicros, long endMicros) {
    long within = inOrder.stream().filter(hold -> hold.beganMicros() < endMicros).count();
    return within * 1e6 / (endMicros - startMicros);
  }

  /** Returns a quantile of the time from a release to the next acquisition, if a thread waited. */
  double handOverMicros(double part) {
    if (!hasHandOver()) {
      throw new BenchmarkException("no thread waited for the lock", null);
    }
    return Pairs.quantile(part, handOvers());
  }

  boolean hasHandOver() {
    return handOvers().length > 0;
  }

  private double[] handOvers() {
    // asked[i] is the earliest request time of hold i and all later holds.
    long[] asked = new long[inOrder.size()];
    long earliest = Long.MAX_VALUE;
    for (int i = inOrder.size() - 1; i >= 0; i--) {
      earliest = Math.min(earliest, inOrder.get(i).askedMicros());
      asked[i] = earliest;
    }
    double[] gaps = new double[Math.max(0, inOrder.size() - 1)];
    int count = 0;
    for (int i = 1; i < inOrder.size(); i++) {
      long freed = inOrder.get(i - 1).endedMicros();
      if (asked[i] < freed) {
        gaps[count++] = inOrder.get(i).beganMicros() - freed;
      }
    }
    return Arrays.copyOf(gaps, count);
  }

  double longestWaitMicros() {
    return inOrder.stream()
        .mapToLong(hold -> hold.beganMicros() - hold.askedMicros())
        .max()
        .orElseThrow(() -> new BenchmarkException("no thread acquired the lock", null));
  }
}
