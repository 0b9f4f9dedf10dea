/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

/**
 * The traffic and cache settings of one key. All times are in seconds.
 *
 * @param rate requests per second, spread evenly over all processes
 * @param p50 the median load time
 * @param p99 the 99th percentile of the load time
 * @param maxWait how long a caller waits for another caller's load
 * @param beta the early refresh factor, or 0 to have one recommended
 * @param floor the minimum lease duration
 * @param cap the maximum lease duration
 */
record Workload(
    double rate,
    double p50,
    double p99,
    double ttl,
    int processes,
    double maxWait,
    double beta,
    double floor,
    double cap) {
  Workload {
    positive("--requests-per-second", rate);
    positive("--load-p50", p50);
    positive("--load-p99", p99);
    positive("--ttl", ttl);
    positive("--max-wait", maxWait);
    positive("--lease-floor", floor);
    positive("--lease-cap", cap);
    if (p99 < p50) {
      throw new IllegalArgumentException(
          "--load-p99 must not be shorter than --load-p50: "
              + Spans.text(p99)
              + " is less than "
              + Spans.text(p50));
    }
    if (processes < 1) {
      throw new IllegalArgumentException("--processes must be at least 1, is " + processes);
    }
    if (!(beta >= 0 && beta <= 10)) {
      throw new IllegalArgumentException("--beta must be between 0 and 10, is " + beta);
    }
    if (cap < floor) {
      throw new IllegalArgumentException("--lease-cap must not be shorter than --lease-floor");
    }
  }

  /** The cap of a cache that sets none, as in {@link dev.paddock.CacheBuilder#leaseCap}. */
  static double defaultCap(double maxWait, double floor) {
    return maxWait > floor ? Math.min(Math.max(0.4 * maxWait, floor), 300) : 300;
  }

  private static void positive(String option, double value) {
    if (!(value > 0) || Double.isInfinite(value)) {
      throw new IllegalArgumentException(option + " must be greater than 0, is " + value);
    }
  }
}
