/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

/**
 * The name and settings of the cache that an experiment reads.
 *
 * @param name the cache name, unique to each run of each experiment
 * @param leaseMillis the duration of the lease or lock
 * @param staleMillis how long an expired value may still be served
 * @param coolDownMillis the backoff after a failed load
 */
record CacheSpec(String name, long leaseMillis, long staleMillis, long coolDownMillis) {
  /** The cache key that callers read, except in cold-start experiments. */
  static final String KEY = "world";

  /** The default TTL, long enough that values do not expire during an experiment. */
  static final long TIME_TO_LIVE_MILLIS = 600_000;
}
