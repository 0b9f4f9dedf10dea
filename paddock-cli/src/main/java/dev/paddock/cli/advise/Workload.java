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
 * @param leaseFloor the minimum lease duration
 * @param leaseCap the maximum lease duration
 */
record Workload(
    double rate,
    double p50,
    double p99,
    double ttl,
    int processes,
    double maxWait,
    double beta,
    double leaseFloor,
    double leaseCap) {
  Workload {
    requirePositive("--requests-per-second", rate);
    requirePositive("--load-p50", p50);
    requirePositive("--load-p99", p99);
    requirePositive("--ttl", ttl);
    requirePositive("--max-wait", maxWait);
    requirePositive("--lease-floor", leaseFloor);
    requirePositive("--lease-cap", leaseCap);
    if (p99 < p50) {
      throw new IllegalArgumentException(
          "--load-p99 must not be shorter than --load-p50: "
              + Seconds.format(p99)
              + " is less than "
              + Seconds.format(p50));
    }
    if (processes < 1) {
      throw new IllegalArgumentException("--processes must be at least 1, is " + processes);
    }
    if (!(beta >= 0 && beta <= 10)) {
      throw new IllegalArgumentException("--beta must be between 0 and 10, is " + beta);
    }
    if (leaseCap < leaseFloor) {
      throw new IllegalArgumentException("--lease-cap must not be shorter than --lease-floor");
    }
  }

  private static void requirePositive(String option, double value) {
    if (!(value > 0) || Double.isInfinite(value)) {
      throw new IllegalArgumentException(option + " must be greater than 0, is " + value);
    }
  }
}
